package io.grapevine.libp2p.resources;

/**
 * The limits of a host.
 *
 * @param streams the stream limits across all connections; each connection has limits of its own in
 *     {@code YamuxConfig}
 */
public record ResourceLimits(Connections connections, Streams streams, Memory memory) {
  /** The default limits, with memory scaled to this JVM's maximum heap. */
  public static final ResourceLimits DEFAULT =
      new ResourceLimits(
          Connections.DEFAULT, Streams.DEFAULT, Memory.ofHeap(Runtime.getRuntime().maxMemory()));

  /**
   * Connection limits, which must all be positive. Defaults are given in parentheses.
   *
   * @param total the maximum number of connections in both directions together (512)
   * @param inbound the maximum number of connections dialled by others (448), below the total so
   *     that this host can still dial
   * @param outbound the maximum number of connections dialled by this host (512)
   * @param perPeer the maximum number of connections with one peer (8); there is briefly more than
   *     one if both sides dial at the same time
   * @param perSource the maximum number of inbound connections from one {@link SourceAddress} (256)
   * @param handshakes the maximum number of inbound connections whose handshake is not finished
   *     (256)
   * @param handshakesPerSource the maximum number of unfinished inbound handshakes from one {@link
   *     SourceAddress} (64), further capped by the number of free handshake slots
   * @param dials the maximum number of concurrent dials (64)
   * @param waitingDials the maximum number of queued dials (448)
   */
  public record Connections(
      int total,
      int inbound,
      int outbound,
      int perPeer,
      int perSource,
      int handshakes,
      int handshakesPerSource,
      int dials,
      int waitingDials) {
    /** The default limits, for 512 connections in total. */
    public static final Connections DEFAULT = of(512);

    /** Returns the default limits, scaled to the given total number of connections. */
    public static Connections of(int total) {
      return new Connections(
          total,
          Math.max(1, total - total / 8),
          total,
          8,
          Math.max(1, total / 2),
          256,
          64,
          64,
          448);
    }
  }

  /**
   * Stream limits, which must all be positive. Defaults are given in parentheses.
   *
   * @param inbound the maximum number of streams opened by others (16384)
   * @param outbound the maximum number of streams opened by this host (16384)
   * @param inboundPerPeer the maximum number of streams opened by one peer (1024)
   * @param outboundPerPeer the maximum number of streams opened to one peer (1024)
   * @param perProtocol the maximum number of inbound streams of one protocol (8192); the protocol's
   *     binding sets the limit for one peer
   */
  public record Streams(
      int inbound, int outbound, int inboundPerPeer, int outboundPerPeer, int perProtocol) {
    /** The default stream limits. */
    public static final Streams DEFAULT = new Streams(16_384, 16_384, 1024, 1024, 8192);
  }

  /**
   * Memory limits in bytes, which must all be positive. Defaults are given in parentheses.
   *
   * @param buffered the maximum number of unread and unsent bytes buffered for streams across all
   *     connections (an eighth of the heap, between 16 MiB and 1 GiB)
   * @param bufferedPerPeer the maximum number of buffered bytes for one peer (32 MiB), further
   *     capped by the unused part of the budget
   * @param gossip the maximum number of bytes in queued outbound messages, counted once per
   *     subscriber, and in partially received RPCs (a sixteenth of the heap, between 8 MiB and 512
   *     MiB)
   */
  public record Memory(long buffered, long bufferedPerPeer, long gossip) {
    private static final long MIB = 1L << 20;

    /** Returns the default limits for the given maximum heap size. */
    public static Memory ofHeap(long heapBytes) {
      return new Memory(
          Math.clamp(heapBytes / 8, 16 * MIB, 1024 * MIB),
          32 * MIB,
          Math.clamp(heapBytes / 16, 8 * MIB, 512 * MIB));
    }
  }
}
