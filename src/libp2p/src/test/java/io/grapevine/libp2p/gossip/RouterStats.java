package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.gossip.config.GossipLimits;
import io.grapevine.libp2p.gossip.config.ScoreConfig;

/**
 * How much a router remembers. The host limits the number of peers, {@link GossipLimits} and {@link
 * ScoreConfig} all other numbers.
 *
 * @param peers connected peers
 * @param scores scores of connected peers, and bad ones of disconnected peers
 * @param seen known message ids
 * @param messages messages kept for IWANT
 * @param messageBytes their encoded bytes
 * @param validations messages under validation
 * @param backoffs back-offs that last
 * @param promises unanswered IWANTs that are watched
 */
public record RouterStats(
    int peers,
    int scores,
    int seen,
    int messages,
    long messageBytes,
    int validations,
    int backoffs,
    int promises) {

  /** What a router remembers now. */
  public static RouterStats of(GossipRouter router) {
    RouterState state = router.state;
    return new RouterStats(
        state.peers.size(),
        state.scores.size(),
        state.seen.size(),
        state.cache.size(),
        state.cache.bytes(),
        state.validations.size(),
        state.backoffs.size(),
        state.promises.size());
  }
}
