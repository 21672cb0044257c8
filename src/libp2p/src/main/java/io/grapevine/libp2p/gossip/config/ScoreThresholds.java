package io.grapevine.libp2p.gossip.config;

/**
 * The score thresholds below which a peer is restricted.
 *
 * @param gossip the score below which no IHAVE or IWANT is exchanged; not positive
 * @param publish the score below which the peer does not receive the messages that we publish; not
 *     above {@code gossip}
 * @param graylist the score below which everything but subscriptions is ignored; not above {@code
 *     publish}
 * @param opportunisticGraft the median score of a mesh below which better peers are grafted; not
 *     negative
 */
public record ScoreThresholds(
    double gossip, double publish, double graylist, double opportunisticGraft) {

  /**
   * The default thresholds. With the default weights, a peer without first deliveries falls below
   * the gossip, publish and graylist thresholds after 4, 5 and 7 invalid messages in quick
   * succession, respectively. Opportunistic grafting starts below about two or three first
   * deliveries per minute.
   */
  public static final ScoreThresholds DEFAULT = new ScoreThresholds(-10, -20, -40, 1);
}
