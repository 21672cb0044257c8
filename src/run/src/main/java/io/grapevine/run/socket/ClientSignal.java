package io.grapevine.run.socket;

/** What can happen to the client's process. The peer decides what follows from it. */
public enum ClientSignal {
  /** The terminal was closed. */
  HUP(1),
  INT(2),
  QUIT(3),
  TERM(15),
  /** The reader of the output has ended, as {@code head} does. */
  PIPE(13),
  /** The output cannot be written for another reason, such as a full disk. */
  FULL(0);

  private final int number;

  ClientSignal(int number) {
    this.number = number;
  }

  /** The exit code by which a shell reports a process that this signal has ended. */
  public int exitCode() {
    return 128 + number;
  }
}
