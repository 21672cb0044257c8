package io.grapevine.libp2p.resources;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bytes shared out among peers by {@link FairShare}. Each connection, or queue, has a {@link
 * ByteAccount}; the accounts of one peer add up.
 */
public final class ByteBudget {
  /** Eighths of the budget above which the largest holder has to release memory. */
  private static final int CRITICAL_EIGHTHS = 7;

  private final long max;
  private final long maxPeer;
  private final AtomicLong used = new AtomicLong();
  private final ConcurrentMap<PeerId, PeerBytes> peers = new ConcurrentHashMap<>();

  /** What the accounts of one peer hold. */
  final class PeerBytes {
    private final PeerId peer;
    private final AtomicLong held = new AtomicLong();

    /** Changed only while the map holds its bin. */
    private int accounts;

    private PeerBytes(PeerId peer) {
      this.peer = peer;
    }

    void add(long bytes) {
      held.addAndGet(bytes);
      used.addAndGet(bytes);
    }

    long room() {
      return FairShare.room(held.get(), maxPeer, max - used.get());
    }

    boolean pressed() {
      return FairShare.pressed(held.get(), maxPeer, max - used.get());
    }

    void leave() {
      peers.computeIfPresent(
          peer, (_, bytes) -> --bytes.accounts == 0 && bytes == this ? null : bytes);
    }
  }

  /**
   * A budget without holders.
   *
   * @param max the limit in bytes for all peers together
   * @param maxPeer the limit in bytes for one peer
   */
  public ByteBudget(long max, long maxPeer) {
    this.max = max;
    this.maxPeer = maxPeer;
  }

  /** A new account of the peer; to be closed. */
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

  /** The peer that holds the most; empty unless the budget is nearly used up. */
  public Optional<PeerId> largestHolderIfCritical() {
    if (used.get() <= max / 8 * CRITICAL_EIGHTHS) {
      return Optional.empty();
    }
    return peers.values().stream()
        .max(Comparator.comparingLong(bytes -> bytes.held.get()))
        .map(bytes -> bytes.peer);
  }

  /** Bytes that all accounts hold, in steps of {@value ByteAccount#STEP_BYTES} per account. */
  public long used() {
    return used.get();
  }

  int peers() {
    return peers.size();
  }
}
