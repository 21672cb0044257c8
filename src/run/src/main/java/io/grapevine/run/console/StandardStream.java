package io.grapevine.run.console;

/** One of the two outputs of a command. */
public enum StandardStream {
  STDOUT("stdout", 1),
  STDERR("stderr", 2);

  private final String fileName;
  private final int descriptor;

  StandardStream(String fileName, int descriptor) {
    this.fileName = fileName;
    this.descriptor = descriptor;
  }

  /** Its name in the folder of an attempt, in the tree of a result, and in the HTTP API. */
  public String fileName() {
    return fileName;
  }

  int descriptor() {
    return descriptor;
  }

  StandardStream other() {
    return this == STDOUT ? STDERR : STDOUT;
  }
}
