package io.grapevine.coordination;

/** Why a store does not work, in words for clients: without paths and addresses. */
public enum StoreFault {
  /** There is no room left. */
  FULL("The disk of this peer's store is full."),
  /** The disk reports errors, or what it has is damaged. */
  FAILING("The disk of this peer's store fails."),
  /** Writes neither succeed nor fail in time. */
  SLOW("The disk of this peer's store is too slow or does not answer."),
  /** Files cannot be stored, while jobs without files go on. */
  BUCKET("The bucket for this peer's files does not work at the moment."),

  /** Anything else, such as a database server that cannot be reached. */
  UNAVAILABLE("The store of this peer does not work at the moment.");

  private final String sentence;

  StoreFault(String sentence) {
    this.sentence = sentence;
  }

  /** The fault as a full sentence. */
  public String sentence() {
    return sentence;
  }
}
