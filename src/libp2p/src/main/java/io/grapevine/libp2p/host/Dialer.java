package io.grapevine.libp2p.host;

import io.grapevine.libp2p.host.DialException.Reason;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.LimitReached;
import io.grapevine.libp2p.resources.Permit;
import io.grapevine.libp2p.transport.Sockets;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Dials peers. Concurrent callers that dial the same peer share one dial. A peer's addresses are
 * tried in order with staggered starts, and the first connection wins. Relays are tried if the
 * direct dials fail or are slow.
 */
final class Dialer {
  /** Delay before relays are tried, as a multiple of the address stagger. */
  private static final int RELAY_DELAY = 3;

  private final Map<PeerId, RunningDial> pending = new ConcurrentHashMap<>();
  private final HostContext host;
  private final Connector connector;
  private final Semaphore dials;
  private volatile Optional<RelayClient> relays = Optional.empty();

  /** Dials one of several addresses that are raced against each other. */
  @FunctionalInterface
  interface AddressDial {
    /** Dials the address, and sets {@code decided} if this dial wins the race. */
    PeerLink run(Multiaddr address, Deadline deadline, AtomicBoolean decided) throws IOException;
  }

  Dialer(HostContext host, Connector connector) {
    this.host = host;
    this.connector = connector;
    this.dials = new Semaphore(host.config().limits().connections().dials());
  }

  void use(RelayClient client) {
    relays = Optional.of(client);
  }

  /**
   * Returns the preferred connection to the peer, dialling its known addresses if it is not
   * connected.
   */
  PeerLink dial(PeerId peer, Deadline deadline) throws IOException {
    Optional<PeerLink> connected = host.table().usable(peer);
    if (connected.isPresent()) {
      return connected.get();
    }
    List<Multiaddr> addresses = host.store().addresses(peer);
    RunningDial own = new RunningDial(addresses);
    RunningDial running = pending.putIfAbsent(peer, own);
    if (running == null) {
      Thread.ofVirtual().name("libp2p-dial").start(() -> run(peer, addresses, own));
      running = own;
    }
    try {
      return await(running, peer, deadline);
    } catch (DialException failed) {
      if (deadline.over() || running.addresses.containsAll(addresses)) {
        throw failed;
      }
      // The shared dial started before the peer's new address was known, so dial again.
      return dial(peer, deadline);
    }
  }

  /** A dial in progress, shared by all callers for the same peer. */
  private static final class RunningDial extends CompletableFuture<PeerLink> {
    private final List<Multiaddr> addresses;

    RunningDial(List<Multiaddr> addresses) {
      this.addresses = addresses;
    }
  }

  /** Dials an address and accepts whichever peer answers. */
  PeerLink dial(Multiaddr address, Deadline deadline) throws IOException {
    try (Permit _ = reserve()) {
      return direct(Optional.empty(), List.of(address), deadline);
    }
  }

  /** Dials the known addresses of a peer that is connected through a relay. */
  void dialDirectly(PeerId peer, Deadline deadline) throws IOException {
    try (Permit _ = reserve()) {
      direct(Optional.of(peer), host.store().addresses(peer), deadline);
    }
  }

  /** Races the addresses with the given dial function, starting them {@code stagger} apart. */
  PeerLink race(
      PeerId peer, List<Multiaddr> addresses, Duration stagger, Deadline deadline, AddressDial dial)
      throws IOException {
    try (Permit _ = reserve()) {
      return firstOf(Optional.of(peer), addresses, stagger, deadline, dial);
    }
  }

  private PeerLink direct(Optional<PeerId> peer, List<Multiaddr> known, Deadline deadline)
      throws IOException {
    AddressDial dial = (address, until, decided) -> connector.dial(peer, address, until, decided);
    return firstOf(
        peer,
        known.stream().filter(Multiaddr::isPlainTcp).toList(),
        host.times().addressStagger(),
        deadline,
        dial);
  }

  /**
   * Dials both directly and through relays. A relayed connection completes {@code result}
   * immediately, while the direct dials continue in order to replace it.
   */
  private PeerLink dialDirectOrRelayed(
      PeerId peer, List<Multiaddr> known, Deadline deadline, CompletableFuture<PeerLink> result)
      throws IOException, InterruptedException {
    if (relays.isEmpty()) {
      return direct(Optional.of(peer), known, deadline);
    }
    Duration stagger = host.times().addressStagger();
    CountDownLatch directEnded = new CountDownLatch(1);
    FutureTask<PeerLink> relayed =
        new FutureTask<>(
            () -> {
              boolean _ = directEnded.await(stagger.toNanos() * RELAY_DELAY, TimeUnit.NANOSECONDS);
              Optional<PeerLink> connected = host.table().usable(peer);
              RelayClient client = relays.orElseThrow();
              AddressDial dial =
                  (route, until, decided) -> client.dial(peer, route, until, decided);
              PeerLink link =
                  connected.isPresent()
                      ? connected.get()
                      : race(peer, client.routes(peer, known), stagger, deadline, dial);
              pending.remove(peer, result);
              result.complete(link);
              return link;
            });
    Thread.ofVirtual().name("libp2p-dial-relays").start(relayed);
    try {
      return direct(Optional.of(peer), known, deadline);
    } catch (DialException failed) {
      directEnded.countDown();
      try {
        return relayed.get();
      } catch (ExecutionException too) {
        if (too.getCause() instanceof DialException none && none.reason() == Reason.NO_ADDRESS) {
          throw failed;
        }
        failed.addSuppressed(too);
        throw new DialException(
            failed.reason(), failed.getMessage() + ", and no relay can reach it", failed);
      }
    } finally {
      directEnded.countDown();
    }
  }

  private Permit reserve() throws DialException {
    try {
      host.resources().requireConnection(true);
      return host.resources().dial();
    } catch (LimitReached e) {
      throw host.refusals().refusedDial(e);
    }
  }

  private void run(PeerId peer, List<Multiaddr> addresses, CompletableFuture<PeerLink> result) {
    Deadline deadline = Deadline.after(host.times().dial());
    boolean permitted = false;
    try (Permit _ = reserve()) {
      permitted = dials.tryAcquire(deadline.left().toNanos(), TimeUnit.NANOSECONDS);
      if (!permitted) {
        throw new DialException(Reason.LIMIT, "too many dials are running");
      }
      // The peer may have dialled this host while this dial was waiting.
      Optional<PeerLink> connected = host.table().usable(peer);
      PeerLink link =
          connected.isPresent()
              ? connected.get()
              : dialDirectOrRelayed(peer, addresses, deadline, result);
      pending.remove(peer, result);
      result.complete(link);
    } catch (IOException | InterruptedException | RuntimeException e) {
      host.store().dialFailed(peer, String.valueOf(e.getMessage()));
      pending.remove(peer, result);
      result.completeExceptionally(e);
    } finally {
      if (permitted) {
        dials.release();
      }
    }
  }

  private static PeerLink await(CompletableFuture<PeerLink> dial, PeerId peer, Deadline deadline)
      throws IOException {
    try {
      return dial.get(deadline.left().toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw new DialException(Reason.TIMEOUT, "dialling " + peer + " took too long", e);
    } catch (InterruptedException e) {
      throw Sockets.interrupted(e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof DialException failure) {
        // Create a new exception for each caller, so that each has its own stack trace.
        throw new DialException(failure.reason(), String.valueOf(failure.getMessage()), failure);
      }
      throw new DialException(Reason.UPGRADE_FAILED, "dialling " + peer + " failed", e.getCause());
    }
  }

  /** Dials the addresses, starting them {@code stagger} apart, and returns the first connection. */
  private static PeerLink firstOf(
      Optional<PeerId> peer,
      List<Multiaddr> addresses,
      Duration stagger,
      Deadline deadline,
      AddressDial dial)
      throws IOException {
    AtomicBoolean decided = new AtomicBoolean();
    CompletionService<PeerLink> results =
        new ExecutorCompletionService<>(Thread.ofVirtual().name("libp2p-dial-address")::start);
    IOException failure =
        addresses.isEmpty()
            ? new DialException(
                Reason.NO_ADDRESS,
                "no address to dial " + peer.map(PeerId::toString).orElse("a peer"))
            : new DialException(Reason.TIMEOUT, "no address answered in time");
    int started = 0;
    int failed = 0;
    try {
      while (!deadline.over() && failed < addresses.size()) {
        if (started < addresses.size()) {
          Multiaddr address = addresses.get(started++);
          var _ = results.submit(() -> dial.run(address, deadline, decided));
        }
        boolean more = started < addresses.size();
        long nanos = (more ? deadline.atMost(stagger) : deadline.left()).toNanos();
        Future<PeerLink> ended = results.poll(nanos, TimeUnit.NANOSECONDS);
        if (ended != null && ended.state() == Future.State.SUCCESS) {
          return ended.resultNow();
        }
        if (ended != null) {
          failed++;
          Throwable cause = ended.exceptionNow();
          if (failed == 1 || weight(cause) >= weight(failure)) {
            failure =
                cause instanceof DialException own
                    ? own
                    : new DialException(
                        Reason.UPGRADE_FAILED, String.valueOf(cause.getMessage()), cause);
          }
        }
      }
      throw failure;
    } catch (InterruptedException e) {
      throw Sockets.interrupted(e);
    } finally {
      decided.set(true);
    }
  }

  /**
   * Ranks failures by how informative they are. An identity mismatch ranks highest, and a dial that
   * a limit prevented ranks lowest.
   */
  private static int weight(Throwable failure) {
    return switch (failure instanceof DialException known
        ? known.reason()
        : Reason.UPGRADE_FAILED) {
      case IDENTITY_MISMATCH -> 2;
      case LIMIT -> 0;
      default -> 1;
    };
  }
}
