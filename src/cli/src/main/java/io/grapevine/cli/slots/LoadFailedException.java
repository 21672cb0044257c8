package io.grapevine.cli.slots;

import java.io.IOException;

/**
 * Thrown if slots cannot load their tasks. Other peers see the message, so it has no text of the
 * tasks' own exception. That has been written to the worker's output.
 */
public final class LoadFailedException extends IOException {
  /** What would help. */
  public enum Remedy {
    FIX_TASKS,
    FIX_INTERPRETER,
    /** The tasks have loaded, but differ from those that the peer has registered. */
    RESTART
  }

  private final Remedy remedy;

  LoadFailedException(String message, Remedy remedy) {
    super(message);
    this.remedy = remedy;
  }

  public Remedy remedy() {
    return remedy;
  }
}
