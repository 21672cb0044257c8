package io.grapevine.libp2p.gossip.config;

import java.time.Duration;

/**
 * Intervals and lifetimes.
 *
 * @param heartbeat the time between two heartbeats
 * @param heartbeatFirst the time from the start to the first heartbeat
 * @param seenFor how long a message id is remembered, in order to detect duplicates
 * @param pruneBackoff how long two peers must wait after a PRUNE before sending each other a GRAFT
 * @param unsubscribeBackoff how long two peers must wait before a GRAFT after one of them has left
 *     the topic
 * @param maxBackoff the longest backoff that a peer may announce; longer values are capped
 * @param graftFloodWindow the time after a PRUNE within which a GRAFT counts twice as misbehaviour
 * @param promiseFor the time after which an unanswered IWANT counts as a broken promise
 * @param ownReplay the maximum age of locally published messages that are sent to new subscribers.
 *     This covers the gap between connecting and exchanging subscriptions; zero disables it
 */
public record GossipTimes(
    Duration heartbeat,
    Duration heartbeatFirst,
    Duration seenFor,
    Duration pruneBackoff,
    Duration unsubscribeBackoff,
    Duration maxBackoff,
    Duration graftFloodWindow,
    Duration promiseFor,
    Duration ownReplay) {

  /** The specification's values. */
  public static final GossipTimes DEFAULT =
      new GossipTimes(
          Duration.ofSeconds(1),
          Duration.ofMillis(100),
          Duration.ofSeconds(120),
          Duration.ofSeconds(60),
          Duration.ofSeconds(10),
          Duration.ofHours(1),
          Duration.ofSeconds(10),
          Duration.ofSeconds(3),
          Duration.ofSeconds(1));
}
