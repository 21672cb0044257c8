package io.grapevine.libp2p.gossip.config;

import java.time.Duration;

/**
 * Weights of the peer score (specification 1.1, "Peer Scoring"):
 *
 * <pre>
 * score = min(topicScoreCap, sum over topics of w2 P2 + w4 P4) + w7 P7
 * </pre>
 *
 * <p>The other parts of the specification's score are left out. P3 punishes honest peers on topics
 * with few messages. P6 punishes peers that share a host or a network address.
 *
 * @param topicScoreCap the upper bound of the topics' sum
 * @param firstDeliveriesWeight w2, the weight of first deliveries
 * @param firstDeliveriesDecay the factor by which the count of first deliveries decays in each
 *     interval
 * @param firstDeliveriesCap the upper bound of P2
 * @param invalidWeight w4, the weight of the squared count of invalid messages; not positive
 * @param invalidDecay the factor by which the count of invalid messages decays in each interval
 * @param behaviourWeight w7, the weight of the behaviour penalty; not positive
 * @param behaviourThreshold the number of misbehaviours that are tolerated without a penalty
 * @param behaviourDecay the factor by which the count of misbehaviours decays in each interval
 * @param decayInterval how often counters decay; in effect a multiple of the heartbeat
 * @param decayToZero the value below which a decaying counter becomes 0
 * @param retainFor how long a bad score outlives the connection
 * @param maxRetain the maximum number of scores retained for disconnected peers; the oldest is
 *     dropped first
 * @param thresholds the scores below which a peer is restricted
 */
public record ScoreConfig(
    double topicScoreCap,
    double firstDeliveriesWeight,
    double firstDeliveriesDecay,
    double firstDeliveriesCap,
    double invalidWeight,
    double invalidDecay,
    double behaviourWeight,
    double behaviourThreshold,
    double behaviourDecay,
    Duration decayInterval,
    double decayToZero,
    Duration retainFor,
    int maxRetain,
    ScoreThresholds thresholds) {

  /**
   * The default weights. P4 (invalid messages) and P7 (GRAFT during a backoff, broken promises)
   * only penalise actual misbehaviour. P2 (first deliveries) is a small bonus that favours mesh
   * members that forward messages over silent ones. It is capped at 3 per topic and has a half-life
   * of 35 intervals. Two invalid messages outweigh it; their count has a half-life of 23 intervals.
   */
  public static final ScoreConfig DEFAULT =
      new ScoreConfig(
          5,
          0.5,
          0.98,
          6,
          -1,
          0.97,
          -1,
          6,
          0.97,
          Duration.ofSeconds(1),
          0.01,
          Duration.ofMinutes(10),
          1024,
          ScoreThresholds.DEFAULT);
}
