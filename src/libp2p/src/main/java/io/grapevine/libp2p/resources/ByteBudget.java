package io.grapevine.libp2p.resources;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A memory budget that is divided among peers by {@link FairShare}. Each connection or queue has a
 * {@link ByteAccount}, and all accounts of a peer count towards that peer's share.
 */
public final class ByteBudget {
  /** Usage, in eighths of the budget, above which the largest holder must release memory. */
  private static final int CRITICAL_EIGHTHS = 7;

  private final long max;
  private final long maxPeer;
  private final AtomicLong used = new AtomicLong();
  private final ConcurrentMap<PeerId, PeerBytes> peers = new ConcurrentHashMap<>();

  /** The combined usage of one peer's accounts. */
  final class PeerBytes {
    private final PeerId peer;
    private final AtomicLong held = new AtomicLong();

    /** Number of open accounts. Modified only inside the map's atomic compute methods. */
    private int accounts;

    private PeerBytes(PeerId peer) {
      this.peer = peer;
    }

    void add(long bytes) {
      held.addAndGet(bytes);
      used.addAndGet(bytes);
    }

    long remaining() {
      return FairShare.remaining(held.get(), maxPeer, max - used.get());
    }

    boolean isUnderPressure() {
      return FairShare.isUnderPressure(held.get(), maxPeer, max - used.get());
    }

    void leave() {
      peers.computeIfPresent(
          peer, (_, bytes) -> --bytes.accounts == 0 && bytes == this ? null : bytes);
    }
  }

  /**
   * Creates an unused budget.
   *
   * @param max the limit in bytes for all peers together
   * @param maxPeer the limit in bytes for one peer
   */
  public ByteBudget(long max, long maxPeer) {
    this.max = max;
    this.maxPeer = maxPeer;
  }

  /** Opens an account for the peer. The caller must close it. */
  public ByteAccount open(PeerId peer) {
    PeerBytes bytes =
        peers.compute(
            peer,
            (_, known) -> {
              PeerBytes entry = known == null ? new PeerBytes(peer) : known;
              entry.accounts++;
              return entry;
            });
    return new ByteAccount(bytes);
  }

  /**
   * Returns the peer that uses the most memory if the budget is nearly exhausted, and empty
   * otherwise.
   */
  public Optional<PeerId> largestHolderIfCritical() {
    if (used.get() <= max / 8 * CRITICAL_EIGHTHS) {
      return Optional.empty();
    }
    return peers.values().stream()
        .max(Comparator.comparingLong(bytes -> bytes.held.get()))
        .map(bytes -> bytes.peer);
  }

  /**
   * Returns the total bytes in use, with each account rounded down to a multiple of {@value
   * ByteAccount#STEP_BYTES}.
   */
  public long used() {
    return used.get();
  }

  int peers() {
    return peers.size();
  }
}
