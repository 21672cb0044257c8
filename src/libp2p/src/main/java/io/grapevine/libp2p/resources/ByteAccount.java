package io.grapevine.libp2p.resources;

/**
 * Tracks the bytes that one connection or queue holds. It is guarded by its owner's lock. The
 * counters that all accounts share are updated only in steps of {@value #STEP_BYTES} bytes.
 */
public final class ByteAccount implements AutoCloseable {
  /** Accounting granularity in bytes. Smaller amounts are not charged to the shared budget. */
  public static final int STEP_BYTES = 8192;

  private final ByteBudget.PeerBytes peer;
  private long counted;
  private boolean closed;

  ByteAccount(ByteBudget.PeerBytes peer) {
    this.peer = peer;
  }

  /** Records how many bytes the owner currently holds, even if that exceeds the budget. */
  public void setHeld(long held) {
    long steps = held - held % STEP_BYTES;
    if (steps != counted && !closed) {
      peer.add(steps - counted);
      counted = steps;
    }
  }

  /** Whether the owner may hold {@code held} bytes; always true for bytes that it already holds. */
  public boolean allows(long held) {
    return held - counted < STEP_BYTES || held - counted <= peer.remaining();
  }

  /** Whether the peer uses more than half of its allowance and should be slowed down. */
  public boolean isUnderPressure() {
    return peer.isUnderPressure();
  }

  /** Releases all bytes charged to this account. */
  @Override
  public void close() {
    if (!closed) {
      setHeld(0);
      closed = true;
      peer.leave();
    }
  }
}
