package io.grapevine.membership;

/** The network cannot be changed from here; the message says why and what to do. */
public final class MembershipException extends Exception {
  private static final long serialVersionUID = 1L;

  public MembershipException(String message) {
    super(message);
  }
}
