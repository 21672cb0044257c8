package io.grapevine.membership;

/**
 * Thrown when this peer cannot make a membership change. The message explains why, and what to do.
 */
public final class MembershipException extends Exception {
  private static final long serialVersionUID = 1L;

  public MembershipException(String message) {
    super(message);
  }
}
