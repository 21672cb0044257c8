package io.grapevine.run.system;

/** The signals that a peer sends to commands, with the numbers that POSIX gives them. */
public enum Signal {
  HUP(1),
  INT(2),
  QUIT(3),
  KILL(9),
  TERM(15);

  private final int number;

  Signal(int number) {
    this.number = number;
  }

  /** Sends this signal to a process. Returns false if there is no such process. */
  public boolean sendTo(int process) {
    return process > 1 && Posix.call("kill", process, number) == 0;
  }

  /** Sends this signal to a process group. Returns false if there is no such group. */
  public boolean sendToGroup(int group) {
    // The group 1 would become -1, which means all processes of the user.
    return group > 1 && Posix.call("kill", -group, number) == 0;
  }
}
