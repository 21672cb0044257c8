package io.grapevine.libp2p.resources;

/**
 * Counts the bytes that one connection or queue holds. The lock of its owner guards it. The
 * counters that all accounts share change only in steps of {@value #STEP_BYTES} bytes.
 */
public final class ByteAccount implements AutoCloseable {
  /** What one account may hold uncounted. */
  public static final int STEP_BYTES = 8192;

  private final ByteBudget.PeerBytes peer;
  private long counted;
  private boolean closed;

  ByteAccount(ByteBudget.PeerBytes peer) {
    this.peer = peer;
  }

  /** Records how many bytes the owner holds now, whether there is room for them or not. */
  public void settle(long held) {
    long steps = held - held % STEP_BYTES;
    if (steps != counted && !closed) {
      peer.add(steps - counted);
      counted = steps;
    }
  }

  /** Whether the owner may hold {@code held} bytes; always true for bytes that it holds already. */
  public boolean allows(long held) {
    return held - counted < STEP_BYTES || held - counted <= peer.room();
  }

  /** Whether the peer has more than half of what it may have, and should be slowed down. */
  public boolean pressed() {
    return peer.pressed();
  }

  /** Gives everything back. */
  @Override
  public void close() {
    if (!closed) {
      settle(0);
      closed = true;
      peer.leave();
    }
  }
}
