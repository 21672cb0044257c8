package io.grapevine.coordination;

/** Jobs were not handed over. The message says why and what to do. */
public sealed class HandOverException extends Exception permits FilesArrivingException {
  public HandOverException(String message) {
    super(message);
  }

  static HandOverException alone() {
    return new HandOverException("This peer has no private network. Join one first.");
  }
}
