package io.grapevine.cli;

/** The arguments are wrong; the message says how. */
final class UsageException extends CommandException {
  private static final long serialVersionUID = 1L;

  UsageException(String message) {
    super(message);
  }
}
