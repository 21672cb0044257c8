package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The router's state for one connected peer. */
final class PeerState {

  final PeerId id;

  /** Whether we dialled the peer. */
  final boolean outbound;

  /**
   * The peer's subscriptions, excluding those rejected by the topic filter or the per-peer limit.
   */
  final Set<String> topics = new LinkedHashSet<>();

  /** The topics whose meshes contained the peer when our stream to it broke. */
  final Set<String> formerMeshes = new LinkedHashSet<>();

  /**
   * Ids that the peer has sent in IDONTWANT, each mapped to the number of heartbeats until it
   * expires.
   */
  final Map<MessageId, Integer> unwanted = new LinkedHashMap<>();

  /** The protocol of our stream to the peer; null while there is none. */
  @Nullable ProtocolVersion version;

  /** Whether the peer has opened a stream to us before. */
  boolean hasOpenedStream;

  /** Whether the peer's next RPC is the first of a stream, which contains all its subscriptions. */
  boolean isHelloDue;

  /** Whether messages for the peer were dropped from a full queue since the last heartbeat. */
  boolean isSlow;

  /** Incremented on each heartbeat in which the peer was slow, and decremented on all others. */
  int slowBeats;

  private final Map<Quota, Long> used = new EnumMap<>(Quota.class);

  /** The resources that are limited per peer and heartbeat. */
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

  /** Whether our stream to the peer is open and uses at least the given protocol version. */
  boolean speaks(ProtocolVersion least) {
    return version != null && version.compareTo(least) >= 0;
  }

  /** Returns how much of a quota remains until the next heartbeat. */
  long left(Quota quota, long limit) {
    return limit - used.getOrDefault(quota, 0L);
  }

  /** Consumes up to {@code wanted} units of a quota, and returns the amount granted. */
  int use(Quota quota, int wanted, long limit) {
    int granted = Math.clamp(left(quota, limit), 0, wanted);
    used.merge(quota, (long) granted, Long::sum);
    return granted;
  }

  /** Resets the quotas and ages the counters. Called on each heartbeat. */
  void beat() {
    used.clear();
    slowBeats = isSlow ? slowBeats + 1 : Math.max(0, slowBeats - 1);
    isSlow = false;
    unwanted.replaceAll((message, beats) -> beats - 1);
    unwanted.values().removeIf(beats -> beats <= 0);
  }
}
