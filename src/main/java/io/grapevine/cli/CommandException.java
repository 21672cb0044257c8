package io.grapevine.cli;

import java.io.IOException;

/** A command failed; the message says what happened and what to do. */
class CommandException extends IOException {
  private static final long serialVersionUID = 1L;

  CommandException(String message) {
    super(message);
  }
}
