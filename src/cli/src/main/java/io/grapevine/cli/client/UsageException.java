package io.grapevine.cli.client;

/** The arguments are wrong; the message says how. */
public final class UsageException extends CommandException {
  private static final long serialVersionUID = 1L;

  public UsageException(String message) {
    super(message);
  }
}
