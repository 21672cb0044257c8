package io.grapevine.libp2p.gossip.config;

import java.time.Duration;

/**
 * Limits of the threads and queues around the router.
 *
 * @param maxMailboxRpcs the maximum number of received RPCs queued for the router. Stream readers
 *     block when it is reached
 * @param maxMailboxBytes the maximum total size of the RPCs queued for the router, in bytes
 * @param maxOutgoingMessages the maximum number of messages queued for one peer. The oldest is
 *     dropped when it is exceeded
 * @param maxOutgoingBytes the maximum total size of the messages queued for one peer, in bytes
 * @param maxOutgoingControls the maximum number of control RPCs queued for one peer. When it is
 *     exceeded, the stream is reopened, since a lost GRAFT or PRUNE would leave the two sides with
 *     different meshes
 * @param validators the maximum number of messages validated at the same time
 * @param writeWait how long one write to a peer may block before its stream is reset
 * @param openWait how long opening a stream may take
 * @param reopenFirst the initial backoff before a stream is reopened; doubles with each failure
 * @param maxReopen the maximum backoff before a stream is reopened
 * @param callWait how long a caller waits for the router
 * @param copyPace the minimum interval between writes to one peer that contain only forwarded
 *     messages. The first message is sent immediately; later ones are sent as a batch, or not at
 *     all if the peer turns out to have them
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

  /** Sized for a few hundred peers. */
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
