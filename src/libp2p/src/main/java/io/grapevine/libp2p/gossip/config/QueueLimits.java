package io.grapevine.libp2p.gossip.config;

import java.time.Duration;

/**
 * Limits of the threads and queues around the router.
 *
 * @param maxMailboxRpcs the maximum number of received RPCs that wait for the router. Readers of
 *     streams wait above it
 * @param maxMailboxBytes the maximum total size of the RPCs that wait for the router, in bytes
 * @param maxOutgoingMessages the maximum number of messages that wait for one peer. The oldest is
 *     dropped above it
 * @param maxOutgoingBytes the maximum total size of the messages that wait for one peer, in bytes
 * @param maxOutgoingControls the maximum number of control RPCs that wait for one peer. Above it
 *     the stream is reopened, since a lost GRAFT or PRUNE would leave the two sides with different
 *     meshes
 * @param validators the maximum number of messages validated at the same time
 * @param writeWait how long one write to a peer may block before its stream is reset
 * @param openWait how long opening a stream may take
 * @param reopenFirst the pause before a stream is reopened; doubles with each failure
 * @param maxReopen the longest pause before a stream is reopened
 * @param callWait how long a caller waits for the router
 * @param copyPace the shortest time between two writes to one peer that hold only copies of others'
 *     messages. A single copy is sent at once; later ones are sent together, or not at all if the
 *     peer turns out to have them
 */
public record QueueLimits(
    int maxMailboxRpcs,
    int maxMailboxBytes,
    int maxOutgoingMessages,
    int maxOutgoingBytes,
    int maxOutgoingControls,
    int validators,
    Duration writeWait,
    Duration openWait,
    Duration reopenFirst,
    Duration maxReopen,
    Duration callWait,
    Duration copyPace) {

  private static final int MIB = 1024 * 1024;

  /** Sized for some hundred peers. */
  public static final QueueLimits DEFAULT =
      new QueueLimits(
          1024,
          16 * MIB,
          256,
          4 * MIB,
          256,
          8,
          Duration.ofSeconds(10),
          Duration.ofSeconds(10),
          Duration.ofMillis(100),
          Duration.ofSeconds(30),
          Duration.ofSeconds(5),
          Duration.ofMillis(10));
}
