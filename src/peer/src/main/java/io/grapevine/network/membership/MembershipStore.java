package io.grapevine.network.membership;

import java.io.IOException;

/** Storage for the encoded network state: either a peer's file or an application's database. */
public interface MembershipStore {
  /** Reads the state. On failure, the exception message tells the user what to do. */
  byte[] read() throws IOException;

  /**
   * Replaces the state atomically. A shared store fails if another peer has changed it since the
   * last read.
   */
  void write(byte[] state) throws IOException;
}
