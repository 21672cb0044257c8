package io.grapevine.libp2p.host;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A host's periodic housekeeping. It closes connections that have timed out, are redundant, or
 * belong to a peer that was removed from the network, and it sends Identify pushes. It runs four
 * times per second while connections are busy or changing, and once per second otherwise.
 */
final class Maintenance implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Maintenance.class);
  private static final long INTERVAL_MILLIS = 250;
  private static final long IDLE_INTERVAL_MILLIS = 1_000;

  /**
   * The host counts as idle if fewer bytes than this were transferred between two runs. Such light
   * traffic, typically pings and gossip, cannot fill a stream's window.
   */
  private static final long MAX_IDLE_BYTES = 128 << 10;

  /** Number of consecutive idle runs after which the longer interval is used. */
  private static final int RUNS_UNTIL_IDLE = 8;

  /**
   * Multiplier for the drain timeout of a relayed connection. Keeping the connection open longer
   * costs less than interrupting a transfer.
   */
  private static final int RELAYED_DRAIN_FACTOR = 20;

  /** How long the remote may take to answer a probe after an address change. */
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

  /** Maximum number of streams that one run resets to free memory. */
  private static final int MAX_RESETS = 1024;

  private final HostContext host;
  private final PrivateNetwork network;
  private final Identify identify;
  private final Trimmer trimmer;
  private final List<LongConsumer> tasks = new CopyOnWriteArrayList<>();
  private final CountDownLatch closed = new CountDownLatch(1);
  private long bytesMoved;
  private int idleRuns;

  Maintenance(HostContext host, PrivateNetwork network, Identify identify, Trimmer trimmer) {
    this.host = host;
    this.network = network;
    this.identify = identify;
    this.trimmer = trimmer;
  }

  /** Adds a short task to every run. The task receives the monotonic time in nanoseconds. */
  void add(LongConsumer task) {
    tasks.add(task);
  }

  void start() {
    // Use a platform thread, because each timed wait of a virtual thread would wake three threads.
    Thread.ofPlatform().daemon().name("libp2p-maintenance").start(this::run);
  }

  private void run() {
    try {
      while (!closed.await(nextDelayMillis(), TimeUnit.MILLISECONDS)) {
        try {
          once(System.nanoTime());
        } catch (RuntimeException e) {
          LOG.warn("Connection maintenance failed. Retrying in {} ms.", INTERVAL_MILLIS, e);
        }
      }
    } catch (InterruptedException e) {
      LOG.debug("maintenance was interrupted");
    }
  }

  private long nextDelayMillis() {
    List<PeerLink> links = host.table().all();
    long before = bytesMoved;
    bytesMoved = links.stream().mapToLong(link -> link.connection().bytesMoved()).sum();
    boolean isIdle =
        Math.abs(bytesMoved - before) < MAX_IDLE_BYTES
            && links.size() == host.table().peers().size()
            && links.stream().allMatch(Maintenance::isSettled);
    idleRuns = isIdle ? Math.min(idleRuns + 1, RUNS_UNTIL_IDLE) : 0;
    // Run often enough to send a ping well before a connection counts as unresponsive.
    long idle =
        Math.clamp(host.times().keepAlive().toMillis() / 10, INTERVAL_MILLIS, IDLE_INTERVAL_MILLIS);
    return idleRuns == RUNS_UNTIL_IDLE ? idle : INTERVAL_MILLIS;
  }

  private static boolean isSettled(PeerLink link) {
    return link.connection().usable() && link.connection().unansweredProbeAge().isZero();
  }

  private void once(long now) {
    for (PeerLink link : host.table().all()) {
      if (!link.isAdmittedBy(network)
          || link.connection().unansweredProbeAge().compareTo(PROBE_TIMEOUT) > 0) {
        link.connection().abort();
      }
      link.connection().tick(now);
      closeUnusable(link);
    }
    host.table().peers().forEach(peer -> replaceSurplus(host.table().links(peer)));
    tasks.forEach(task -> task.accept(now));
    identify.tick(now);
    freeMemory();
    host.refusals().tick(now);
    trimmer.trim(host.table().all());
  }

  /**
   * Closes a connection that has no streams and cannot open any (after a GoAway, or when its stream
   * ids are exhausted). Also closes a draining connection whose drain timeout has expired.
   */
  private void closeUnusable(PeerLink link) {
    boolean empty = !link.connection().usable() && link.connection().streamCount() == 0;
    Duration limit =
        host.times().surplusLimit().multipliedBy(link.isRelayed() ? RELAYED_DRAIN_FACTOR : 1);
    if (empty || link.drainsLongerThan(limit)) {
      Thread.ofVirtual().name("libp2p-close").start(link.connection()::close);
    }
  }

  /**
   * Closes all connections to a peer except the preferred one, on which both ends agree.
   * Connections that have been silent since the peer reconnected are dealt with first: they are
   * pinged, and aborted if they do not respond.
   */
  private void replaceSurplus(List<PeerLink> links) {
    List<PeerLink> silent = PeerLink.silentSinceTheLatest(links);
    for (PeerLink link : silent) {
      if (mayHaveMoved(link, links)) {
        link.connection().probe();
      } else {
        link.connection().ping();
      }
      if (isOlder(links, host.times().identify())) {
        link.connection().abort();
      }
    }
    boolean settled = silent.isEmpty() && isOlder(links, host.times().surplusGrace());
    for (PeerLink link : links.subList(Math.min(1, links.size()), links.size())) {
      if (settled && survivesGoAway(link)) {
        link.drain();
      }
    }
  }

  /**
   * Whether an address change could explain why the connection is silent. This is not the case on
   * loopback, or when a direct connection replaces a relayed one that may just be busy.
   */
  private static boolean mayHaveMoved(PeerLink silent, List<PeerLink> links) {
    return !silent.connection().remote().getAddress().isLoopbackAddress()
        && (!silent.isRelayed() || links.getFirst().isRelayed());
  }

  /** Whether all connections are older than {@code time}. */
  private static boolean isOlder(List<PeerLink> links, Duration time) {
    return links.stream().allMatch(link -> link.connection().age().compareTo(time) > 0);
  }

  /**
   * Whether a GoAway can be sent without losing data. By the specification, open streams survive a
   * GoAway, but js-libp2p (at least 3.3) silently drops them. A connection to js-libp2p is
   * therefore drained only when it has no streams.
   */
  private boolean survivesGoAway(PeerLink link) {
    return link.connection().streamCount() == 0 || !host.store().isJs(link.peer());
  }

  /**
   * While the buffer budget is nearly exhausted, resets streams of the peer that uses the most
   * memory.
   */
  private void freeMemory() {
    for (int resets = 0; resets < MAX_RESETS; resets++) {
      Optional<PeerId> largest = host.resources().buffers().largestHolderIfCritical();
      if (largest.isEmpty()
          || host.table().links(largest.get()).stream()
              .noneMatch(link -> link.connection().resetLargest())) {
        return;
      }
    }
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
