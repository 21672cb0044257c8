package io.grapevine.libp2p.resources;

import java.util.concurrent.atomic.AtomicBoolean;

/** A reserved connection, handshake, dial or stream. Closing it releases it once. */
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
