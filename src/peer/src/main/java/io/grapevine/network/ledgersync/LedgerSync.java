package io.grapevine.network.ledgersync;

import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.libp2p.host.ConnectionSnapshot;
import io.grapevine.libp2p.host.PeerListener;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.PeerNetwork;
import io.grapevine.network.Topics;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches outcomes that gossip did not deliver from connected peers, and serves the local ledger to
 * them. A sync runs at startup, after reconnecting, and every few minutes. Several peers are
 * queried, because one peer may have missed the same outcomes or may withhold some. A peer that
 * sends a forged envelope is not queried again until this peer restarts.
 */
public final class LedgerSync implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LedgerSync.class);
  private static final int MAX_FORGERS = 1_000;

  /** The polling interval while no connection opens or closes. */
  private static final Duration TICK = Duration.ofSeconds(10);

  /** The debounce delay after a connection changes, which also lets Identify finish. */
  private static final Duration SETTLING = Duration.ofMillis(500);

  private static final Duration MAX_WINDOW = Duration.ofMinutes(5);

  /** Number of peers that must respond for a sync window to be complete. */
  private static final int ANSWERS_WANTED = 3;

  /** The overall timeout for reading one peer's ledger. */
  private static final Duration READ_LIMIT = Duration.ofMinutes(1);

  /** A safety margin for clock skew and gossip delays. */
  private static final Duration MARGIN = Duration.ofMinutes(1);

  /** How far back a peer with an empty ledger fetches. */
  private static final Duration FIRST_WINDOW = Duration.ofDays(1);

  /** The delay before retrying a peer after a failed fetch. */
  private static final Duration RETRY_AFTER = Duration.ofSeconds(30);

  /** Maximum number of peers queried per sync window. */
  private static final int MAX_ASKED = 1_000;

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

  private final PeerNetwork network;

  /** The wall clock, which is needed because monotonic clocks stop while the machine sleeps. */
  private final InstantSource wall;

  private final NetworkObserver observer;
  private final LedgerClient client;
  private final Predicate<PeerId> isRestricted;

  private final Set<PeerId> forgers = Collections.newSetFromMap(new BoundedMap<>(MAX_FORGERS));
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Semaphore changes = new Semaphore(0);
  private final Duration tick;
  private final Thread thread;
  private Window window;
  private boolean disconnected = true;

  /** A period in which this peer may have missed outcomes, and the peers queried for it so far. */
  private static final class Window {
    /** No outcome before this time was missed. */
    private final Instant since;

    private final Instant openedAt;
    private final Map<PeerId, Instant> notBefore = new HashMap<>();

    private int answers;

    Window(Instant since, Instant now) {
      this.since = since;
      this.openedAt = now;
    }

    /**
     * Returns the next window. If no peer responded during this window, the next one also covers
     * this window's period.
     */
    Window next(Instant now) {
      return new Window(answers > 0 ? openedAt : since, now);
    }

    boolean mayAsk(PeerId peer, Instant now) {
      Instant earliest = notBefore.get(peer);
      return earliest == null ? notBefore.size() < MAX_ASKED : !now.isBefore(earliest);
    }
  }

  LedgerSync(
      PeerNetwork network,
      OutcomeLedger ledger,
      Predicate<PeerId> isRestricted,
      InstantSource clock,
      InstantSource wall,
      NetworkObserver observer,
      Duration readLimit,
      Duration tick) {
    this.tick = tick;
    this.isRestricted = isRestricted;
    this.network = network;
    this.wall = wall;
    this.observer = observer;
    this.client = new LedgerClient(network, ledger, clock, readLimit);
    Instant now = wall.instant();
    Instant since =
        ledger.page(new OutcomeQuery(Long.MAX_VALUE, 1)).outcomes().stream()
            .map(newest -> newest.receivedAt())
            .findFirst()
            .orElse(now.minus(FIRST_WINDOW));
    this.window = new Window(since, now);
    network.host().register(new LedgerServer(ledger, clock).binding(isRestricted, observer));
    network
        .host()
        .addListener(
            new PeerListener() {
              @Override
              public void peerConnected(PeerId peer) {
                changes.release();
              }

              @Override
              public void peerDisconnected(PeerId peer) {
                changes.release();
              }
            });
    this.thread = Thread.ofPlatform().daemon().name("grapevine-ledger-sync").start(this::run);
  }

  /**
   * Starts serving the ledger and fetching missed outcomes.
   *
   * @param clock the clock used to timestamp ledger entries
   */
  public static LedgerSync start(
      PeerNetwork network,
      OutcomeLedger ledger,
      Predicate<PeerId> isRestricted,
      InstantSource clock,
      NetworkObserver observer) {
    return new LedgerSync(
        network, ledger, isRestricted, clock, InstantSource.system(), observer, READ_LIMIT, TICK);
  }

  private void run() {
    try {
      do {
        changes.drainPermits();
        tick();
      } while (awaitTick());
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for the next tick or a connection change. Returns false once closed. */
  private boolean awaitTick() throws InterruptedException {
    boolean hasChanged = changes.tryAcquire(tick.toMillis(), TimeUnit.MILLISECONDS);
    return !closed.await(hasChanged ? SETTLING.toMillis() : 0, TimeUnit.MILLISECONDS);
  }

  private void tick() {
    try {
      List<PeerId> peers = connectedPeers();
      Instant now = wall.instant();
      if (!peers.isEmpty() && (disconnected || window.openedAt.plus(MAX_WINDOW).isBefore(now))) {
        window = window.next(now);
      }
      disconnected = peers.isEmpty();
      for (PeerId peer : peers) {
        if (window.answers < ANSWERS_WANTED && closed.getCount() > 0 && window.mayAsk(peer, now)) {
          ask(peer);
        }
      }
    } catch (RuntimeException failure) {
      LOG.warn("Missed outcomes could not be fetched", failure);
    }
  }

  /** The connected peers in random order, except those that have sent forged envelopes. */
  private List<PeerId> connectedPeers() {
    List<PeerId> peers =
        network.host().connections().stream()
            .map(ConnectionSnapshot::peer)
            .distinct()
            .filter(peer -> !forgers.contains(peer) && !isRestricted.test(peer))
            .collect(Collectors.toCollection(ArrayList::new));
    Collections.shuffle(peers);
    return peers;
  }

  private void ask(PeerId peer) {
    Duration age = Duration.between(window.since, wall.instant()).plus(MARGIN);
    try {
      int outcomes = client.fetch(peer, age);
      window.answers++;
      window.notBefore.put(peer, Instant.MAX);
      observer.outcomesFetched(outcomes);
    } catch (MalformedException forged) {
      LOG.warn("Peer {} sent a malformed ledger and will not be queried again", peer, forged);
      observer.streamMalformed(Topics.LEDGER_PROTOCOL);
      forgers.add(peer);
    } catch (IOException unreachable) {
      LOG.debug("Peer {} could not be queried for missed outcomes", peer, unreachable);
      window.notBefore.put(peer, wall.instant().plus(RETRY_AFTER));
    }
  }

  @Override
  public void close() {
    closed.countDown();
    changes.release();
    try {
      if (!thread.join(CLOSE_LIMIT)) {
        thread.interrupt();
      }
    } catch (InterruptedException again) {
      Thread.currentThread().interrupt();
    }
  }
}
