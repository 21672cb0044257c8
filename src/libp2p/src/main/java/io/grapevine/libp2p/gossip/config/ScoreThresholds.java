package io.grapevine.libp2p.gossip.config;

/**
 * What a peer with a low score no longer gets.
 *
 * @param gossip the score below which no IHAVE or IWANT is exchanged; not positive
 * @param publish the score below which the peer gets no own messages; not above {@code gossip}
 * @param graylist the score below which everything but subscriptions is ignored; not above {@code
 *     publish}
 * @param opportunisticGraft the median score of a mesh below which better peers are grafted; not
 *     negative
 */
public record ScoreThresholds(
    double gossip, double publish, double graylist, double opportunisticGraft) {

  /**
   * With the default weights: 4, 5 and 7 invalid messages in a short time, by a peer that has
   * delivered nothing; and fewer than two or three first deliveries within a minute.
   */
  public static final ScoreThresholds DEFAULT = new ScoreThresholds(-10, -20, -40, 1);
}
