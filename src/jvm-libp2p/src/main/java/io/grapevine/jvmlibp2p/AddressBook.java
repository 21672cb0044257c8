package io.grapevine.jvmlibp2p;

import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * Stores the addresses from other peers' signed records. The library's address book is not used,
 * because it has no size limit or expiry.
 */
final class AddressBook {
  private static final int MAX_PEERS = 1_024;

  private final SequencedMap<PeerId, Known> known = new LinkedHashMap<>();

  private record Known(PeerRecord origin, long expiry) {}

  /** Stores a record's addresses, unless the stored record is at least as recent. */
  synchronized void remember(PeerRecord origin, Duration life) {
    Known earlier = known.remove(origin.peerId());
    boolean newer = earlier == null || origin.sequence() > earlier.origin().sequence();
    known.putLast(
        origin.peerId(), newer ? new Known(origin, System.nanoTime() + life.toNanos()) : earlier);
    if (known.size() > MAX_PEERS) {
      known.pollFirstEntry();
    }
  }

  synchronized List<Multiaddr> addresses(PeerId peer) {
    Known found = known.get(peer);
    return found != null && found.expiry() - System.nanoTime() > 0
        ? found.origin().addresses()
        : List.of();
  }
}
