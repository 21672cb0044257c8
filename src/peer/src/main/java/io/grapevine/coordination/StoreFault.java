package io.grapevine.coordination;

/**
 * The reason why a store is unavailable. The messages are shown to clients, so they contain no
 * paths or addresses.
 */
public enum StoreFault {
  /** The disk is full, or a file cannot be written for a reason that Java does not tell apart. */
  FULL("The disk of this peer's store is full or cannot be written to."),
  /** The disk reports I/O errors, or the stored data is corrupt. */
  FAILING("The disk of this peer's store is failing."),
  /** Writes are timing out. */
  SLOW("The disk of this peer's store is too slow or is not responding."),
  /** The storage bucket is unavailable. Jobs without files are not affected. */
  BUCKET("The storage bucket for this peer's files is currently unavailable."),

  /** Anything else, such as a database server that cannot be reached. */
  UNAVAILABLE("This peer's store is currently unavailable.");

  private final String sentence;

  StoreFault(String sentence) {
    this.sentence = sentence;
  }

  /** The fault as a full sentence. */
  public String sentence() {
    return sentence;
  }
}
