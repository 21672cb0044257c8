package io.grapevine.network;

import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.UptimeClock;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.AddressScope;
import io.grapevine.network.peering.ConnectedPeers;
import io.grapevine.network.peering.PeerAddress;
import io.grapevine.network.peering.PeerCandidates;
import io.grapevine.network.peering.PeeringConfig;
import io.grapevine.network.wire.AnnouncementCodec;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects this peer with others that announced themselves. {@link PeerCandidates} decides which
 * ones; the dials run on threads of their own. Safe for use by many threads.
 */
final class PeerConnector {
  private static final Logger LOG = LoggerFactory.getLogger(PeerConnector.class);

  /** Work types of recent offers for which workers are wanted. */
  private static final int OFFERED_TYPES_MAX = 64;

  /** Time after an offer in which workers of its type are wanted. */
  private static final Duration OFFERED_LIFE = Duration.ofMinutes(2);

  private static final Duration DIAL_LIMIT = Duration.ofSeconds(10);
  private static final Duration ADDRESS_LIFE = Duration.ofMinutes(10);

  /** Longest time between two looks at the connections. */
  private static final Duration LOOK_INTERVAL_MAX = Duration.ofSeconds(2);

  /** Shortest time, so that many announcements do not keep a processor busy. */
  private static final Duration LOOK_INTERVAL_MIN = Duration.ofMillis(200);

  private final PeerNetwork network;
  private final PeeringConfig config;
  private final Set<WorkType> ownTypes;
  private final NetworkObserver observer;
  private final InstantSource clock = new UptimeClock();
  private final Map<WorkType, Instant> offeredTypes = new ConcurrentHashMap<>();
  private final Set<Thread> dials = ConcurrentHashMap.newKeySet();
  private final Thread thread;

  /** Has a permit after a change that may lead to a dial. */
  private final Semaphore changes = new Semaphore(0);

  /** Guards itself and {@link #closed}. */
  private final PeerCandidates candidates;

  private boolean closed;

  PeerConnector(
      PeerNetwork network, PeeringConfig config, Set<WorkType> ownTypes, NetworkObserver observer) {
    this.network = network;
    this.config = config;
    this.ownTypes = ownTypes;
    this.observer = observer;
    this.candidates = new PeerCandidates(network.self(), config, new SecureRandom());
    this.thread =
        Thread.ofVirtual()
            .name("grapevine-peering-" + network.self().toShortString())
            .unstarted(this::run);
  }

  void start() {
    if (config.enabled()) {
      thread.start();
    }
  }

  /** Considers a peer that announced itself. */
  void announced(AnnouncementCodec.Decoded decoded) {
    PeerRecord peerRecord = decoded.peerRecord();
    if (peerRecord == null || !config.enabled()) {
      return;
    }
    PeerAddress address =
        new PeerAddress(
            peerRecord.peerId(),
            decoded.announcement().workTypes(),
            peerRecord.sequence(),
            AddressScope.of(network.addresses()).admitted(peerRecord.addresses()));
    synchronized (candidates) {
      if (candidates.announced(address, clock.instant())) {
        changes.release();
      }
    }
  }

  /** Looks for workers of a type for a while, because this peer offers such a job. */
  void wantWorkers(WorkType type) {
    if ((offeredTypes.size() < OFFERED_TYPES_MAX || offeredTypes.containsKey(type))
        && offeredTypes.put(type, clock.instant()) == null) {
      changes.release();
    }
  }

  /** Opens a stream to another peer, which is dialled at the addresses that it announced. */
  Stream open(PeerId peer, String protocol, Duration limit) throws IOException {
    if (!network.isConnected(peer)) {
      Optional<PeerAddress> announced;
      synchronized (candidates) {
        announced = candidates.find(peer);
      }
      announced.ifPresent(
          known ->
              network.remember(
                  new PeerRecord(peer, known.sequence(), known.addresses()), ADDRESS_LIFE));
    }
    return network.open(peer, protocol, limit);
  }

  /** Ends all dials. */
  void close() {
    synchronized (candidates) {
      closed = true;
      dials.forEach(Thread::interrupt);
    }
    thread.interrupt();
  }

  private void run() {
    try {
      while (true) {
        dialCandidates();
        boolean _ = changes.tryAcquire(LOOK_INTERVAL_MAX.toMillis(), TimeUnit.MILLISECONDS);
        changes.drainPermits();
        Thread.sleep(LOOK_INTERVAL_MIN);
      }
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    }
  }

  private void dialCandidates() {
    ConnectedPeers connected;
    try {
      connected = connectedPeers();
    } catch (RuntimeException closing) {
      LOG.debug("The connections of this peer cannot be listed", closing);
      return;
    }
    synchronized (candidates) {
      if (!closed) {
        for (PeerAddress address : candidates.due(connected, clock.instant())) {
          Thread dial =
              Thread.ofVirtual().name("grapevine-peer-dial").unstarted(() -> dial(address));
          dials.add(dial);
          dial.start();
        }
      }
    }
  }

  private ConnectedPeers connectedPeers() {
    Map<PeerId, Boolean> outbound = new LinkedHashMap<>();
    for (NetworkSnapshot.Connection connection : network.view().connections()) {
      outbound.merge(connection.peerId(), connection.outbound(), Boolean::logicalOr);
    }
    Instant oldest = clock.instant().minus(OFFERED_LIFE);
    offeredTypes.values().removeIf(oldest::isAfter);
    SortedMap<WorkType, Set<PeerId>> subscribers = new TreeMap<>();
    for (Set<WorkType> types : List.of(ownTypes, config.types(), offeredTypes.keySet())) {
      for (WorkType type : types) {
        subscribers.computeIfAbsent(type, one -> network.subscribers(Topics.offers(one)));
      }
    }
    return new ConnectedPeers(outbound, subscribers);
  }

  private void dial(PeerAddress address) {
    boolean reached = false;
    try {
      network.connect(address.peer(), address.addresses(), DIAL_LIMIT);
      reached = true;
      LOG.debug("Connected with peer {} at {}", address.peer(), address.addresses());
    } catch (IOException unreachable) {
      LOG.debug("Announced peer {} was not reached", address.peer(), unreachable);
    } catch (RuntimeException broken) {
      LOG.warn("The dial of announced peer {} failed", address.peer(), broken);
    } finally {
      dials.remove(Thread.currentThread());
    }
    observer.peerDialled(reached);
    synchronized (candidates) {
      candidates.dialled(address.peer(), reached, clock.instant());
      changes.release();
    }
  }
}
