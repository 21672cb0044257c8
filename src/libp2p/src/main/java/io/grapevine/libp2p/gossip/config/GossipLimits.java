package io.grapevine.libp2p.gossip.config;

/**
 * Limits for lazy gossip and for the router's caches. When a cache is full, its oldest entry is
 * evicted.
 *
 * @param minGossipPeers D_lazy, the minimum number of peers outside the mesh that get IHAVE in each
 *     heartbeat
 * @param gossipFactor the share of the peers outside the mesh that get IHAVE, if that is more than
 *     {@code minGossipPeers}
 * @param historyWindows the number of heartbeats for which a message can be requested
 * @param historyAdvertised the number of heartbeats for which a message is advertised
 * @param maxHistoryBytes the maximum number of bytes of the messages kept for requests
 * @param maxSeen the maximum number of message ids remembered
 * @param maxIhaveMessages the maximum number of IHAVE entries accepted from a peer per heartbeat
 * @param maxIhaveIds the maximum number of ids requested from a peer per heartbeat, and also the
 *     maximum number of ids in one IHAVE
 * @param maxIwantServed the maximum number of times that one message is sent to one peer on request
 * @param maxIwantBytes the maximum number of bytes sent to a peer on request per heartbeat
 * @param maxPromises the maximum number of unanswered IWANTs that are tracked
 * @param minIdontwantBytes the minimum encoded size of a message for which IDONTWANT is sent
 * @param maxIdontwantIds the maximum number of ids accepted from a peer's IDONTWANT per heartbeat
 * @param idontwantBeats the number of heartbeats for which these ids are remembered
 * @param opportunisticGraftBeats the number of heartbeats between rounds of opportunistic grafting
 * @param maxTopicsPerPeer the maximum number of subscriptions remembered per peer
 * @param maxBackoffs the maximum number of backoffs remembered
 * @param maxValidations the maximum number of messages under validation; additional messages are
 *     dropped without being marked as seen
 * @param maxValidationBytes the maximum total size of the messages under validation, in bytes
 * @param maxAuthors the maximum number of authors whose sequence numbers are remembered
 * @param maxSlowBeats the number of heartbeats with dropped messages after which a slow peer is
 *     disconnected
 */
public record GossipLimits(
    int minGossipPeers,
    double gossipFactor,
    int historyWindows,
    int historyAdvertised,
    long maxHistoryBytes,
    int maxSeen,
    int maxIhaveMessages,
    int maxIhaveIds,
    int maxIwantServed,
    long maxIwantBytes,
    int maxPromises,
    int minIdontwantBytes,
    int maxIdontwantIds,
    int idontwantBeats,
    int opportunisticGraftBeats,
    int maxTopicsPerPeer,
    int maxBackoffs,
    int maxValidations,
    long maxValidationBytes,
    int maxAuthors,
    int maxSlowBeats) {

  private static final long MIB = 1024 * 1024;

  /**
   * The specification's values, with our own choices for the byte limits and most cache sizes,
   * which it does not define.
   */
  public static final GossipLimits DEFAULT =
      new GossipLimits(
          6, 0.25, 5, 3, 32 * MIB, 131_072, 10, 5000, 3, 4 * MIB, 8192, 4096, 512, 3, 60, 300,
          16_384, 1024, 16 * MIB, 16_384, 10);
}
