package io.grapevine.libp2p.yamux;

/**
 * Limits of one session. A receive window starts at {@link #WINDOW_BYTES}, which the specification
 * prescribes.
 *
 * @param maxInboundStreams the maximum number of streams that the remote may have open; a further
 *     SYN is answered with RST
 * @param maxOutboundStreams the maximum number of streams that this side may have open
 * @param maxUnacknowledged the maximum number of unacknowledged streams in each direction (the
 *     specification's backlog)
 * @param maxFrameBody the largest data frame sent, in bytes; small enough that several streams can
 *     share one encrypted message
 * @param maxPendingPerStream the maximum number of bytes that a stream may buffer for sending
 * @param maxPendingPerSession the maximum number of bytes that all streams together may buffer for
 *     sending; once this is reached, each stream still gets {@code minPendingPerStream}
 * @param minPendingPerStream the send buffer size in bytes that each stream is guaranteed, even if
 *     the session's limit is reached
 * @param maxReceiveWindow the size to which the window of a stream may grow, in bytes: with a round
 *     trip of 50 ms, 4 MiB allow 80 MiB/s
 * @param maxUnreadPerSession the maximum number of received bytes that all streams together may
 *     hold unread; the stream that exceeds it is reset
 * @param maxQueuedResets the maximum number of RST frames waiting to be sent; a remote that causes
 *     more without reading them violates the protocol
 */
public record YamuxConfig(
    int maxInboundStreams,
    int maxOutboundStreams,
    int maxUnacknowledged,
    int maxFrameBody,
    int maxPendingPerStream,
    int maxPendingPerSession,
    int minPendingPerStream,
    int maxReceiveWindow,
    int maxUnreadPerSession,
    int maxQueuedResets) {
  /**
   * The initial window: the number of bytes that each side may send on a new stream before the
   * first window update.
   */
  public static final int WINDOW_BYTES = 256 * 1024;

  /** Limits for a coordinating peer: many short streams, few bulk transfers. */
  public static final YamuxConfig DEFAULT =
      new YamuxConfig(
          1024, 1024, 256, 16 * 1024, 64 * 1024, 4 << 20, 4 * 1024, 4 << 20, 16 << 20, 4096);
}
