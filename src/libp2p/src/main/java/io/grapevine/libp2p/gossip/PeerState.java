package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What the router knows of one connected peer. */
final class PeerState {

  final PeerId id;

  /** Whether we dialled the peer. */
  final boolean outbound;

  /** Topics that the peer has subscribed to, as far as the filter and the limit allow. */
  final Set<String> topics = new LinkedHashSet<>();

  /** Topics in whose mesh the peer was when our stream to it broke. */
  final Set<String> formerMeshes = new LinkedHashSet<>();

  /** Ids that the peer has announced by IDONTWANT, each with the heartbeats that are left. */
  final Map<MessageId, Integer> unwanted = new LinkedHashMap<>();

  /** The protocol of our stream to the peer; null while there is none. */
  @Nullable ProtocolVersion version;

  /** Whether the peer has opened a stream to us before. */
  boolean hasSpoken;

  /** Whether the peer's next RPC is the first of a stream, which holds all its subscriptions. */
  boolean isHelloDue;

  /** Whether a queue has lost messages for the peer since the last heartbeat. */
  boolean isSlow;

  /** Grows by one in each slow heartbeat and falls by one in each other. */
  int slowBeats;

  private final Map<Quota, Long> used = new EnumMap<>(Quota.class);

  /** What a peer can use up to a limit in one heartbeat. */
  enum Quota {
    IHAVE_ENTRIES,
    REQUESTED_IDS,
    SERVED_BYTES,
    UNWANTED_IDS
  }

  PeerState(PeerId id, boolean outbound) {
    this.id = id;
    this.outbound = outbound;
  }

  /** Whether our stream to the peer is open. */
  boolean isWritable() {
    return version != null;
  }

  /** Whether our stream to the peer is open and has this protocol or a later one. */
  boolean speaks(ProtocolVersion least) {
    return version != null && version.compareTo(least) >= 0;
  }

  /** What is left of a quota until the next heartbeat. */
  long left(Quota quota, long limit) {
    return limit - used.getOrDefault(quota, 0L);
  }

  /** Uses up to {@code wanted} of a quota; returns how much was left for it. */
  int use(Quota quota, int wanted, long limit) {
    int granted = Math.clamp(left(quota, limit), 0, wanted);
    used.merge(quota, (long) granted, Long::sum);
    return granted;
  }

  /** Starts a new heartbeat. */
  void beat() {
    used.clear();
    slowBeats = isSlow ? slowBeats + 1 : Math.max(0, slowBeats - 1);
    isSlow = false;
    unwanted.replaceAll((message, beats) -> beats - 1);
    unwanted.values().removeIf(beats -> beats <= 0);
  }
}
