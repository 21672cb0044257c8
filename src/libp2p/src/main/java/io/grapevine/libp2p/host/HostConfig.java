package io.grapevine.libp2p.host;

import io.grapevine.libp2p.resources.ResourceLimits;
import io.grapevine.libp2p.transport.ConnectionTimes;
import java.time.Duration;

/**
 * The limits and timeouts of a host. The defaults suit a coordinating peer with a few hundred
 * connections.
 *
 * @param limits the limits on the resources that other peers can consume
 * @param trimming the watermarks for closing surplus connections
 * @param knownPeers the maximum number of peers whose addresses and protocols are kept; connected
 *     ones are never dropped
 */
public record HostConfig(ResourceLimits limits, Trimming trimming, int knownPeers, Times times) {

  /** The default settings, with memory limits scaled to this JVM's maximum heap. */
  public static final HostConfig DEFAULT =
      new HostConfig(
          ResourceLimits.DEFAULT,
          Trimming.below(ResourceLimits.DEFAULT.connections().total()),
          2048,
          Times.DEFAULT);

  /**
   * Watermarks for connection trimming. When there are more than {@code above} connections, the
   * least useful ones are closed until {@code downTo} remain. New connections and those of
   * protected peers are exempt.
   *
   * @param above the number of connections above which trimming starts
   * @param downTo the number of connections that remain after trimming; at most {@code above}
   * @param grace the age below which a connection is not closed; may be zero
   */
  public record Trimming(int above, int downTo, Duration grace) {

    /**
     * Returns watermarks at three quarters (high) and five eighths (low) of the connection limit.
     */
    public static Trimming below(int connections) {
      return new Trimming(
          Math.max(1, connections - connections / 4),
          Math.max(1, connections - connections / 4 - connections / 8),
          Duration.ofSeconds(30));
    }
  }

  /**
   * The timeouts and intervals of a host.
   *
   * @param connect the timeout for a TCP connect to one address
   * @param handshake the combined timeout for negotiation and the Noise handshake on a connected
   *     socket
   * @param dial the overall timeout for dialling a peer, across all its addresses
   * @param addressStagger the delay before the next address is dialled in parallel
   * @param negotiation the timeout for protocol negotiation on a stream
   * @param identify the timeout for one Identify exchange
   * @param pushDelay the delay before a change to our protocols or addresses is pushed to peers
   * @param surplusGrace the age at which a second connection to a peer starts to drain
   * @param surplusLimit the time that the streams of a draining connection are given to finish
   * @param keepAlive the idle time after which a peer is pinged
   * @param unresponsive the time without received data after which a connection is closed; longer
   *     than {@code keepAlive}
   * @param streamClose how long the remote may take to close its side of a stream that we have
   *     closed
   * @param goodbye the timeout for sending queued data when a connection is closed
   * @param addressLife how long an address advertised by a peer is kept after its last connection;
   *     should cover a machine or network outage
   */
  public record Times(
      Duration connect,
      Duration handshake,
      Duration dial,
      Duration addressStagger,
      Duration negotiation,
      Duration identify,
      Duration pushDelay,
      Duration surplusGrace,
      Duration surplusLimit,
      Duration keepAlive,
      Duration unresponsive,
      Duration streamClose,
      Duration goodbye,
      Duration addressLife) {

    /** The defaults, which tolerate a slow link but still detect a dead peer quickly. */
    public static final Times DEFAULT =
        new Times(
            Duration.ofSeconds(5),
            Duration.ofSeconds(10),
            Duration.ofSeconds(15),
            Duration.ofMillis(250),
            Duration.ofSeconds(10),
            Duration.ofSeconds(10),
            Duration.ofSeconds(1),
            Duration.ofSeconds(5),
            Duration.ofSeconds(30),
            Duration.ofSeconds(15),
            Duration.ofSeconds(45),
            Duration.ofSeconds(10),
            Duration.ofSeconds(1),
            Duration.ofDays(1));

    /** Returns the timeouts that apply to each connection. */
    ConnectionTimes ofConnections() {
      return new ConnectionTimes(keepAlive, unresponsive, streamClose, goodbye);
    }
  }
}
