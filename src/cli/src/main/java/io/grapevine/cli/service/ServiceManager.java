package io.grapevine.cli.service;

import java.io.IOException;

/** A way to keep one peer running without a terminal. It needs no administrator. */
interface ServiceManager {
  /** The name under which the choice is stored, and which {@code status --json} prints. */
  String id();

  /** Whether it works in this user's session. It may prepare the session for that. */
  boolean isAvailable();

  /**
   * Registers the peer and starts it, without waiting until it is ready.
   *
   * @return a text that tells the user for how long the peer will run
   * @throws IOException if the manager refuses
   */
  String start() throws IOException;

  /** Whether the peer that {@link #start} has started has ended already. */
  boolean hasEnded();

  /**
   * Removes the registration, so that nothing starts the peer again. The peer may still run
   * afterwards, since a manager can be out of reach.
   */
  void remove() throws IOException;
}
