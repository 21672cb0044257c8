package io.grapevine.libp2p.discovery;

import io.grapevine.libp2p.host.DialException;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.UptimeClock;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps a host connected until it is closed: one thread dials, one resolves names, one follows the
 * local network. Failures are expected and repeated with back-off; only the first one in a row is
 * logged.
 */
public final class Discovery implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Discovery.class);
  private static final Duration LINKS_INTERVAL = Duration.ofMinutes(1);
  private static final Duration CLOSE_WAIT = Duration.ofSeconds(3);

  /** Longest pause between two evaluations of the table. */
  private static final Duration TURN_MAX = Duration.ofSeconds(5);

  /** Shortest pause, so that many candidates cannot keep a core busy. */
  private static final Duration TURN_MIN = Duration.ofMillis(20);

  /** Longest wait for another look at the addresses that failed. */
  private static final Duration UNREACHED_WAIT = Duration.ofSeconds(4);

  private final DiscoveryConfig config;
  private final LocalPeer local;
  private final DnsResolver resolver;
  private final InstantSource clock;
  private final Optional<Mdns> mdns;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Set<Thread> dials = ConcurrentHashMap.newKeySet();

  /** The latest failures of configured addresses. */
  private final Map<Target, Failure> unreached = new ConcurrentHashMap<>();

  private record Failure(DialCandidate candidate, String why) {
    String places() {
      return candidate.addresses().stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
  }

  /** Guards the table and the two fields behind it. */
  private final ReentrantLock lock = new ReentrantLock();

  private final Condition changed = lock.newCondition();
  private final DialTable table;
  private boolean dirty;
  private boolean loggedForeign;

  private Discovery(
      DiscoveryConfig config, LocalPeer local, DnsResolver resolver, InstantSource clock) {
    SecureRandom random = new SecureRandom();
    this.config = config;
    this.local = local;
    this.resolver = resolver;
    this.clock = clock;
    this.table = new DialTable(config, local.id(), random);
    this.mdns =
        config.mdns()
            ? Optional.of(new Mdns(local, Mdns::multicastLinks, this::offer, random))
            : Optional.empty();
  }

  /**
   * Begins to look for peers.
   *
   * @param host a started host; the caller closes it after this
   */
  public static Discovery start(Host host, DiscoveryConfig config) {
    return start(config, new HostAdapter(host), new SystemResolver(), new UptimeClock());
  }

  static Discovery start(
      DiscoveryConfig config, LocalPeer local, DnsResolver resolver, InstantSource clock) {
    Discovery discovery = new Discovery(config, local, resolver, clock);
    local.onDisconnected(
        peer -> discovery.change(() -> discovery.table.disconnected(peer, clock.instant())));
    Thread.ofVirtual().name("discovery-dial").start(discovery::dialLoop);
    // A look-up blocks in native code, which would occupy the carrier of a virtual thread.
    Thread.ofPlatform().daemon().name("discovery-names").start(discovery::resolveLoop);
    discovery.mdns.ifPresent(
        _ -> Thread.ofVirtual().name("discovery-links").start(discovery::linkLoop));
    return discovery;
  }

  /**
   * The configured addresses at which no peer of this network answers, and why. Those that failed
   * are dialled again first, since their next regular dial may be a minute away. Waits some seconds
   * at most.
   */
  public Map<String, String> unreached() {
    List<Thread> again =
        unreached.values().stream().map(failure -> start(failure.candidate())).toList();
    long deadline = System.nanoTime() + UNREACHED_WAIT.toNanos();
    try {
      for (Thread dial : again) {
        dial.join(Duration.ofNanos(deadline - System.nanoTime()));
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
    return unreached.values().stream()
        .collect(Collectors.toMap(Failure::places, Failure::why, (one, _) -> one, TreeMap::new));
  }

  /** Stops discovery; connections stay. Waits some seconds at most. */
  @Override
  public void close() {
    closed.countDown();
    change(() -> dials.forEach(Thread::interrupt));
    Thread goodbye =
        Thread.ofVirtual().name("discovery-goodbye").start(() -> mdns.ifPresent(Mdns::close));
    try {
      goodbye.join(CLOSE_WAIT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for a pause; false if discovery was closed meanwhile. */
  private boolean pause(Duration time) {
    try {
      return !closed.await(time.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void linkLoop() {
    do {
      mdns.ifPresent(Mdns::refresh);
    } while (pause(LINKS_INTERVAL));
  }

  /** Resolves the configured addresses repeatedly, more often while no peer is connected. */
  private void resolveLoop() {
    Set<Multiaddr> failing = new HashSet<>();
    do {
      for (Multiaddr address : config.bootstrap()) {
        try {
          new BootstrapAddress(address).candidates(resolver).forEach(this::offer);
          if (failing.remove(address)) {
            LOG.info("The bootstrap address {} resolves again", address);
          }
        } catch (IOException e) {
          if (failing.add(address)) {
            LOG.warn(
                "The bootstrap address {} does not resolve: {}. It is tried again.",
                address,
                e.toString());
          }
        }
      }
    } while (pause(
        local.connected().peers().isEmpty()
            ? config.resolveIntervalAlone()
            : config.resolveInterval()));
  }

  private void offer(DialCandidate candidate) {
    change(() -> table.offer(candidate, clock.instant()));
  }

  private void change(Runnable change) {
    lock.lock();
    try {
      change.run();
      dirty = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private void dialLoop() {
    try {
      do {
        dialDue();
      } while (pause(TURN_MIN));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Starts the dials that are due, then waits for a change or the next due time. */
  private void dialDue() throws InterruptedException {
    LocalPeer.Connected connected = local.connected();
    List<DialCandidate> known =
        connected.peers().size() < config.connectionsTarget() ? local.known() : List.of();
    lock.lockInterruptibly();
    try {
      dirty = false;
      Instant now = clock.instant();
      known.forEach(candidate -> table.offer(candidate, now));
      table.due(connected, now).forEach(this::start);
      Duration pause =
          table.nextDue(connected, now).map(due -> Duration.between(now, due)).orElse(TURN_MAX);
      long nanos = Math.min(pause.toNanos(), TURN_MAX.toNanos());
      while (!dirty && closed.getCount() > 0 && nanos > 0) {
        nanos = changed.awaitNanos(nanos);
      }
    } finally {
      lock.unlock();
    }
  }

  private Thread start(DialCandidate candidate) {
    Thread thread = Thread.ofVirtual().name("discovery-dial-one").unstarted(() -> dial(candidate));
    dials.add(thread);
    thread.start();
    return thread;
  }

  private void dial(DialCandidate candidate) {
    Target target = candidate.target();
    try {
      PeerId answered = local.dial(candidate, config.dialLimit());
      if (!answered.equals(local.id())) {
        LOG.debug("Reached peer {} at {}", answered, candidate.addresses());
      }
      unreached.remove(target);
      change(() -> table.succeeded(target, answered, clock.instant()));
    } catch (IOException e) {
      change(() -> failed(candidate, e));
    } catch (RuntimeException e) {
      LOG.error("The dial of {} failed unexpectedly", candidate.addresses(), e);
      change(() -> table.failed(target, clock.instant()));
    } finally {
      dials.remove(Thread.currentThread());
    }
  }

  private void failed(DialCandidate candidate, IOException cause) {
    Target target = candidate.target();
    boolean isConfigured = candidate.source() == Source.BOOTSTRAP;
    if (isConfigured) {
      unreached.put(target, new Failure(candidate, "" + cause.getMessage()));
    }
    if (cause instanceof DialException refused
        && refused.reason() == DialException.Reason.FOREIGN_NETWORK) {
      table.foreign(target, clock.instant());
      LOG.atLevel(loggedForeign ? Level.DEBUG : Level.WARN)
          .log(
              "{} belongs to another network. To bring both together, run"
                  + " `java -jar grapevine.jar invite` on one machine and join on the other.",
              describe(candidate));
      loggedForeign = true;
      return;
    }
    int failures = table.failed(target, clock.instant());
    if (failures == 1 && isConfigured) {
      LOG.info(
          "{} was not reached and will be tried again: {}",
          describe(candidate),
          cause.getMessage());
    } else {
      LOG.debug("{} was not reached at attempt {}", describe(candidate), failures, cause);
    }
  }

  private static String describe(DialCandidate candidate) {
    return switch (candidate.target()) {
      case Target.ToAddress(Multiaddr address) -> "Address " + address;
      case Target.ToPeer(PeerId peer) -> "Peer " + peer + " at " + candidate.addresses();
    };
  }
}
