package io.grapevine.libp2p.host;

import io.grapevine.libp2p.resources.ResourceLimits;
import io.grapevine.libp2p.transport.ConnectionTimes;
import java.time.Duration;

/**
 * Limits and times of a host. The defaults fit a coordinating peer with some hundred connections.
 *
 * @param limits what other peers can make the host hold
 * @param trimming when connections are closed to make room for others
 * @param knownPeers the maximum number of peers whose addresses and protocols are kept; connected
 *     ones are never dropped
 */
public record HostConfig(ResourceLimits limits, Trimming trimming, int knownPeers, Times times) {

  /** Fits the heap of this process. */
  public static final HostConfig DEFAULT =
      new HostConfig(
          ResourceLimits.DEFAULT,
          Trimming.below(ResourceLimits.DEFAULT.connections().total()),
          2048,
          Times.DEFAULT);

  /**
   * When connections are closed to make room for others: from more than {@code above} down to
   * {@code downTo}. The least useful go first; protected peers and young connections stay.
   *
   * @param above the number of connections that are tolerated
   * @param downTo the number of connections that are left by trimming, not more than {@code above}
   * @param grace the age below which a connection is not closed; may be zero
   */
  public record Trimming(int above, int downTo, Duration grace) {

    /** Begins at three quarters of a limit of connections and ends at five eighths. */
    public static Trimming below(int connections) {
      return new Trimming(
          Math.max(1, connections - connections / 4),
          Math.max(1, connections - connections / 4 - connections / 8),
          Duration.ofSeconds(30));
    }
  }

  /**
   * How long each step may take.
   *
   * @param connect the timeout for a TCP connect to one address
   * @param handshake the timeout for negotiation and Noise on a connected socket, all together
   * @param dial the timeout for one dial with all its addresses
   * @param addressStagger the head start of an address before the next one is tried too
   * @param negotiation the timeout for protocol negotiation on a stream
   * @param identify the timeout for one Identify exchange
   * @param pushDelay the time from a change of our protocols or addresses to its push
   * @param surplusGrace the age at which a second connection to a peer starts to drain
   * @param surplusLimit the time that the streams of a draining connection have to end
   * @param keepAlive the silence after which a peer is pinged
   * @param unresponsive the silence after which a connection is closed; longer than {@code
   *     keepAlive}
   * @param streamClose the time the remote has to end its direction of a stream closed by us
   * @param goodbye the time for sending what is queued when a connection is closed
   * @param addressLife how long an address stated by a peer is kept after its last connection: as
   *     long as a machine or a line may be down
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

    /** Patient enough for a slow link, and short enough that a dead peer is soon noticed. */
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

    /** Those of each connection. */
    ConnectionTimes ofConnections() {
      return new ConnectionTimes(keepAlive, unresponsive, streamClose, goodbye);
    }
  }
}
