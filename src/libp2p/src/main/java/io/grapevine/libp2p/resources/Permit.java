package io.grapevine.libp2p.resources;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A reservation for a connection, handshake, dial or stream. Closing it releases the reservation,
 * and is idempotent.
 */
public final class Permit implements AutoCloseable {
  private final AtomicBoolean closed = new AtomicBoolean();
  private final Runnable giveBack;

  Permit(Runnable giveBack) {
    this.giveBack = giveBack;
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      giveBack.run();
    }
  }
}
