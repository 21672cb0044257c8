package io.grapevine.libp2p.gossip.config;

/**
 * Limits of lazy gossip and of what the router remembers. Where something is remembered up to a
 * number, the oldest entry is dropped first.
 *
 * @param gossipPeersMin D_lazy, peers outside the mesh that get IHAVE in each heartbeat
 * @param gossipFactor share of the peers outside the mesh that get IHAVE, if that is more
 * @param historyWindows heartbeats for which a message can be requested
 * @param historyAdvertised heartbeats for which a message is advertised
 * @param historyBytesMax bytes of the messages kept for requests
 * @param seenMax message ids remembered
 * @param ihaveMessagesMax IHAVE entries accepted from a peer per heartbeat
 * @param ihaveIdsMax ids requested from a peer per heartbeat, and ids in one IHAVE
 * @param iwantServedMax times that one message is sent to one peer on request
 * @param iwantBytesMax bytes sent to a peer on request per heartbeat
 * @param promisesMax unanswered IWANTs that are watched
 * @param idontwantBytesMin encoded size from which a message is announced by IDONTWANT
 * @param idontwantIdsMax ids accepted from a peer's IDONTWANT per heartbeat
 * @param idontwantBeats heartbeats for which these ids are remembered
 * @param opportunisticGraftBeats heartbeats between two searches for better mesh members
 * @param topicsPerPeerMax subscriptions remembered per peer
 * @param backoffsMax back-offs remembered
 * @param validationsMax messages under validation; a further one is dropped and not marked seen
 * @param validationBytesMax bytes of these messages
 * @param authorsMax authors whose sequence numbers are remembered
 * @param slowBeatsMax heartbeats with dropped messages after which a slow peer is disconnected
 */
public record GossipLimits(
    int gossipPeersMin,
    double gossipFactor,
    int historyWindows,
    int historyAdvertised,
    long historyBytesMax,
    int seenMax,
    int ihaveMessagesMax,
    int ihaveIdsMax,
    int iwantServedMax,
    long iwantBytesMax,
    int promisesMax,
    int idontwantBytesMin,
    int idontwantIdsMax,
    int idontwantBeats,
    int opportunisticGraftBeats,
    int topicsPerPeerMax,
    int backoffsMax,
    int validationsMax,
    long validationBytesMax,
    int authorsMax,
    int slowBeatsMax) {

  private static final long MIB = 1024 * 1024;

  /** The specification's values. It leaves bytes and most sizes open; these are ours. */
  public static final GossipLimits DEFAULT =
      new GossipLimits(
          6, 0.25, 5, 3, 32 * MIB, 131_072, 10, 5000, 3, 4 * MIB, 8192, 4096, 512, 3, 60, 100,
          16_384, 1024, 16 * MIB, 16_384, 10);
}
