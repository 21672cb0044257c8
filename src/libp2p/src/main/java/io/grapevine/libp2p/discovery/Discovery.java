package io.grapevine.libp2p.discovery;

import io.grapevine.libp2p.host.ConnectionPath;
import io.grapevine.libp2p.host.ConnectionSnapshot;
import io.grapevine.libp2p.host.DialException;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.PeerListener;
import io.grapevine.libp2p.host.PeerStore;
import io.grapevine.libp2p.host.UptimeClock;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.AddressScope;
import java.io.IOException;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps a host connected to other peers. One thread dials, one resolves DNS names, and one keeps
 * mDNS running on the current network interfaces. Failed dials are expected and are retried with
 * backoff; only the first of consecutive failures is logged.
 */
public final class Discovery implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Discovery.class);
  private static final Duration LINKS_INTERVAL = Duration.ofMinutes(1);
  private static final Duration CLOSE_WAIT = Duration.ofSeconds(3);

  /** Maximum interval between two evaluations of the dial table after a change. */
  private static final Duration MAX_INTERVAL = Duration.ofSeconds(5);

  /** Upper bound of the evaluation interval, which doubles while nothing changes. */
  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(40);

  /** Minimum interval between evaluations, so that a flood of candidates cannot saturate a core. */
  private static final Duration MIN_INTERVAL = Duration.ofMillis(100);

  private static final Duration DIAL_LIMIT = Duration.ofSeconds(10);

  /** The longest time between two dials of a bootstrap address. */
  public static final Duration MAX_DIAL_INTERVAL = DIAL_LIMIT.plus(Source.MAX_BACKOFF);

  private static final Duration RESOLVE_INTERVAL = Duration.ofSeconds(30);
  private static final Duration RESOLVE_INTERVAL_ALONE = Duration.ofSeconds(3);

  /** How long an announced address stays in the peer store. */
  private static final Duration ADDRESS_LIFE = Duration.ofMinutes(10);

  private static final Duration RECENT_TOPIC_LIFE = Duration.ofMinutes(2);
  private static final int MAX_RECENT_TOPICS = 64;

  /**
   * Maximum number of previously connected peers used as candidates, most recently updated first.
   */
  private static final int MAX_KNOWN = 128;

  private static final String PROTECTED_AS = "bootstrap";

  private final DiscoveryConfig config;
  private final Host host;
  private final Function<String, Set<PeerId>> subscribers;
  private final InstantSource clock = new UptimeClock();
  private final Set<String> topics = ConcurrentHashMap.newKeySet();
  private final Map<String, Instant> recentTopics = new ConcurrentHashMap<>();

  /**
   * JmDNS is an optional dependency. Do not use method references on this field, because they would
   * load it even if mDNS is disabled.
   */
  private final Optional<Mdns> mdns;

  private final CountDownLatch closed = new CountDownLatch(1);
  private final Set<Thread> dials = ConcurrentHashMap.newKeySet();

  /** The configured addresses whose latest dial failed. */
  private final Set<Target> unreached = ConcurrentHashMap.newKeySet();

  /** Released to wake the dial loop after a change that may require a dial. */
  private final Semaphore changes = new Semaphore(0);

  private final Semaphore linksChanged = new Semaphore(0);
  private volatile Consumer<Boolean> observer = _ -> {};
  private volatile Supplier<List<Multiaddr>> addressBook = List::of;

  // The fields below are guarded by this.
  private final DialTable table;
  private final SequencedSet<PeerId> protectedPeers = new LinkedHashSet<>();
  private boolean loggedForeign;

  /**
   * Creates an instance that collects candidates but does not dial until {@link #start} is called.
   *
   * @param host a started host; the caller must close it after closing this instance
   * @param subscribers a function that returns the connected subscribers of a topic
   */
  public Discovery(Host host, Function<String, Set<PeerId>> subscribers, DiscoveryConfig config) {
    SecureRandom random = new SecureRandom();
    this.host = host;
    this.subscribers = subscribers;
    this.config = config;
    this.table = new DialTable(host.peerId(), config.maxPeers(), random);
    this.mdns =
        config.mdns()
            ? Optional.of(
                new Mdns(host.peerId(), host::addresses, Mdns::multicastLinks, this::offer, random))
            : Optional.empty();
  }

  /**
   * Starts dialling.
   *
   * @param dialled a callback that is told whether each dial succeeded; must not block
   */
  public void start(Consumer<Boolean> dialled) {
    observer = dialled;
    host.addListener(
        new PeerListener() {
          @Override
          public void peerDisconnected(PeerId peer) {
            changes.release();
          }

          @Override
          public void addressesChanged() {
            resume();
          }
        });
    Thread.ofVirtual().name("discovery-dial").start(this::dialLoop);
    if (!config.bootstrap().isEmpty()) {
      // Use a platform thread, because a DNS lookup blocks in native code and would pin the carrier
      // of a virtual thread.
      Thread.ofPlatform().daemon().name("discovery-names").start(this::resolveLoop);
    }
    mdns.ifPresent(_ -> Thread.ofVirtual().name("discovery-links").start(this::linkLoop));
  }

  /**
   * Adds a peer that announced itself. Addresses outside the {@link AddressScope} are ignored.
   *
   * @param signed the peer's record, with its signature already verified
   * @param subscribed the topics that the peer subscribes to
   */
  public void announced(PeerRecord signed, Set<String> subscribed) {
    List<Multiaddr> addresses = AddressScope.of(host.addresses()).admitted(signed.addresses());
    if (addresses.isEmpty()) {
      return;
    }
    PeerRecord admitted = new PeerRecord(signed.peerId(), signed.sequence(), addresses);
    if (!host.isConnected(signed.peerId())) {
      host.remember(admitted, ADDRESS_LIFE);
    }
    offer(DialCandidate.announced(admitted, subscribed));
  }

  /** Adds a peer that a trusted source has reported. It is forgotten if it stays unreachable. */
  public void introduce(PeerId peer, List<Multiaddr> addresses) {
    List<Multiaddr> elsewhere = new ArrayList<>(addresses);
    elsewhere.removeAll(host.addresses());
    offer(DialCandidate.ofPeer(peer, elsewhere, Source.KNOWN));
  }

  /**
   * Dials the peers in the application's address book while the host has few peers. The host itself
   * forgets a peer's addresses soon after the last connection to it closes. The entries are
   * trusted, so they may be outside the {@link AddressScope}.
   *
   * @param addresses a function that returns the current entries, each ending in a peer id; must
   *     not block
   */
  public void useAddressBook(Supplier<List<Multiaddr>> addresses) {
    addressBook = addresses;
    changes.release();
  }

  /** Starts maintaining connections to some of the topic's subscribers. */
  public void want(String topic) {
    topics.add(topic);
    changes.release();
  }

  /**
   * Like {@link #want}, but expires after two minutes. Ignored if 64 other topics are already
   * wanted temporarily.
   */
  public void wantBriefly(String topic) {
    boolean fits = recentTopics.size() < MAX_RECENT_TOPICS || recentTopics.containsKey(topic);
    if (fits && recentTopics.put(topic, clock.instant()) == null) {
      changes.release();
    }
  }

  /** Stops discovery and leaves existing connections open. Blocks for a few seconds at most. */
  @Override
  public void close() {
    closed.countDown();
    changes.release();
    linksChanged.release();
    synchronized (this) {
      dials.forEach(Thread::interrupt);
    }
    Thread goodbye =
        Thread.ofVirtual()
            .name("discovery-goodbye")
            .start(
                () -> {
                  if (mdns.isPresent()) {
                    mdns.get().close();
                  }
                });
    try {
      goodbye.join(CLOSE_WAIT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Sleeps for the given time. Returns false if discovery was closed in the meantime. */
  private boolean sleep(Duration time) {
    try {
      return !closed.await(time.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Resets all backoffs after a network change, because unreachable peers may be reachable now. */
  private synchronized void resume() {
    table.resume();
    changes.release();
    linksChanged.release();
  }

  private void linkLoop() {
    do {
      if (mdns.isPresent()) {
        mdns.get().refresh();
      }
      try {
        boolean _ = linksChanged.tryAcquire(LINKS_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      linksChanged.drainPermits();
    } while (sleep(MIN_INTERVAL));
  }

  /** Resolves the configured addresses repeatedly, more often while no peer is connected. */
  private void resolveLoop() {
    Set<Multiaddr> failing = new HashSet<>();
    do {
      for (Multiaddr address : config.bootstrap()) {
        try {
          new BootstrapAddress(address).candidates(new SystemResolver()).forEach(this::offer);
          if (failing.remove(address)) {
            LOG.info("The bootstrap address {} resolves again", address);
          }
        } catch (IOException e) {
          if (failing.add(address)) {
            LOG.warn(
                "The bootstrap address {} does not resolve: {}. Retrying.", address, e.toString());
          }
        }
      }
    } while (sleep(host.connectedPeers().isEmpty() ? RESOLVE_INTERVAL_ALONE : RESOLVE_INTERVAL));
  }

  private synchronized void offer(DialCandidate candidate) {
    if (table.offer(candidate, clock.instant())) {
      changes.release();
    }
  }

  private void dialLoop() {
    long longest = MAX_INTERVAL.toNanos();
    try {
      do {
        changes.drainPermits();
        long nanos = Math.min(dialDue(wantedTopics()).toNanos(), longest);
        boolean hasChanged = changes.tryAcquire(nanos, TimeUnit.NANOSECONDS);
        longest =
            hasChanged ? MAX_INTERVAL.toNanos() : Math.min(2 * longest, IDLE_INTERVAL.toNanos());
      } while (sleep(MIN_INTERVAL));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Returns the wanted topics with their subscribers. Topics are omitted if the gossip router does
   * not respond.
   */
  private Map<String, Set<PeerId>> wantedTopics() {
    recentTopics.values().removeIf(clock.instant().minus(RECENT_TOPIC_LIFE)::isAfter);
    Map<String, Set<PeerId>> wanted = new TreeMap<>();
    try {
      topics.forEach(topic -> wanted.computeIfAbsent(topic, subscribers));
      recentTopics.keySet().forEach(topic -> wanted.computeIfAbsent(topic, subscribers));
    } catch (IllegalStateException busy) {
      LOG.debug("Cannot list the subscribers of a topic", busy);
    }
    return wanted;
  }

  /** Starts the dials that are due, and returns the time until the next one. */
  private synchronized Duration dialDue(Map<String, Set<PeerId>> wanted) {
    Instant now = clock.instant();
    DialTable.Connected connected = connected(wanted);
    if (connected.peers().size() < DialTable.PEERS_WANTED) {
      offerKnown(now);
    }
    if (closed.getCount() > 0) {
      table.due(connected, now).forEach(this::startDial);
    }
    return table.nextDue(now).map(now::until).orElse(IDLE_INTERVAL);
  }

  DialTable.Connected connected(Map<String, Set<PeerId>> wanted) {
    Map<PeerId, Boolean> peers = new HashMap<>();
    Set<Multiaddr> knownAddresses = new HashSet<>(host.addresses());
    for (ConnectionSnapshot connection : host.connections()) {
      peers.merge(connection.peer(), connection.outbound(), Boolean::logicalOr);
      Optional<InetAddress> from =
          connection.address().ip().filter(_ -> connection.path() != ConnectionPath.RELAYED);
      host.peerStore().addresses(connection.peer()).stream()
          .filter(claimed -> from.isPresent() && claimed.ip().equals(from))
          .forEach(knownAddresses::add);
    }
    return new DialTable.Connected(peers, knownAddresses, wanted);
  }

  /**
   * Adds candidates from the address book, and previously identified peers that are not connected
   * now.
   */
  private void offerKnown(Instant now) {
    addressBook
        .get()
        .reversed()
        .forEach(
            address -> table.offer(DialCandidate.ofAddress(address, Source.ADDRESS_BOOK), now));
    PeerStore store = host.peerStore();
    int offered = 0;
    for (PeerId peer : store.peers().reversed()) {
      if (offered < MAX_KNOWN && !store.protocols(peer).isEmpty() && !host.isConnected(peer)) {
        List<Multiaddr> addresses = new ArrayList<>(store.addresses(peer));
        // Skip this host's own addresses. A peer in a container may advertise a loopback address
        // that, when dialled from here, reaches this host.
        addresses.removeAll(host.addresses());
        table.offer(DialCandidate.ofPeer(peer, addresses, Source.KNOWN), now);
        offered += addresses.isEmpty() ? 0 : 1;
      }
    }
  }

  private void startDial(DialCandidate candidate) {
    Thread thread = Thread.ofVirtual().name("discovery-dial-one").unstarted(() -> dial(candidate));
    dials.add(thread);
    thread.start();
  }

  private void dial(DialCandidate candidate) {
    try {
      succeeded(candidate, connect(candidate));
    } catch (IOException e) {
      failed(candidate, e);
    } catch (RuntimeException e) {
      LOG.error("Dialling {} failed unexpectedly", candidate.addresses(), e);
      failed(candidate, e);
    } finally {
      dials.remove(Thread.currentThread());
      changes.release();
    }
  }

  /** Returns the peer that answered, which may be this host. */
  private PeerId connect(DialCandidate candidate) throws IOException {
    if (candidate.target() instanceof Target.ToPeer(PeerId peer)) {
      switch (candidate.source()) {
        // mDNS addresses count as trusted: a peer on the local network could connect to them
        // itself, so it gains nothing by making this host dial them.
        case BOOTSTRAP, ADDRESS_BOOK, DNS, MDNS ->
            host.connect(peer, candidate.addresses(), DIAL_LIMIT);
        case KNOWN, ANNOUNCED -> host.connectStated(peer, candidate.addresses(), DIAL_LIMIT);
      }
      return peer;
    }
    try {
      return host.connect(candidate.addresses().getFirst(), DIAL_LIMIT);
    } catch (DialException refused) {
      if (refused.reason() == DialException.Reason.SELF) {
        return host.peerId();
      }
      throw refused;
    }
  }

  private synchronized void succeeded(DialCandidate candidate, PeerId answered) {
    LOG.debug("Reached peer {} at {}", answered, candidate.addresses());
    observer.accept(true);
    unreached.remove(candidate.target());
    table.succeeded(candidate, answered, clock.instant());
    if (candidate.source() == Source.BOOTSTRAP) {
      protectedPeers.addLast(answered);
      host.protect(answered, PROTECTED_AS);
      if (protectedPeers.size() > DiscoveryConfig.MAX_BOOTSTRAP) {
        host.unprotect(protectedPeers.removeFirst(), PROTECTED_AS);
      }
    }
  }

  private synchronized void failed(DialCandidate candidate, Exception cause) {
    observer.accept(false);

    boolean isFirstFailure =
        candidate.source() == Source.BOOTSTRAP && unreached.add(candidate.target());
    // Do not warn about an announced peer, because its announcement may contain a false address.
    if (candidate.source() != Source.ANNOUNCED
        && cause instanceof DialException refused
        && refused.reason() == DialException.Reason.FOREIGN_NETWORK) {
      table.foreign(candidate, clock.instant());
      LOG.atLevel(loggedForeign ? Level.DEBUG : Level.WARN)
          .log(
              "{} belongs to another network: {}. Give both machines the same key file, or run"
                  + " `grapevine invite` with work types or --member on one machine, and use the"
                  + " invitation on the other.",
              describe(candidate),
              cause.getMessage());
      loggedForeign = true;
      return;
    }
    table.failed(candidate, clock.instant());
    LOG.atLevel(isFirstFailure ? Level.INFO : Level.DEBUG)
        .log(
            "{} could not be reached and will be retried: {}",
            describe(candidate),
            cause.getMessage());
  }

  private static String describe(DialCandidate candidate) {
    return switch (candidate.target()) {
      case Target.ToAddress(Multiaddr address) -> "Address " + address;
      case Target.ToPeer(PeerId peer) -> "Peer " + peer + " at " + candidate.addresses();
    };
  }
}
