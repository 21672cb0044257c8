package io.grapevine.libp2p.host;

import io.grapevine.libp2p.host.DialException.Reason;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.LimitReached;
import io.grapevine.libp2p.resources.Permit;
import io.grapevine.libp2p.transport.Sockets;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Dials peers. Callers that dial the same peer at the same time share one dial. The addresses of a
 * peer are tried in order, each with a head start over the next; the first connection wins.
 */
final class Dialer {
  private final Map<PeerId, CompletableFuture<PeerLink>> pending = new ConcurrentHashMap<>();
  private final HostContext host;
  private final Connector connector;
  private final Semaphore dials;

  Dialer(HostContext host, Connector connector) {
    this.host = host;
    this.connector = connector;
    this.dials = new Semaphore(host.config().limits().connections().dials());
  }

  /** The preferred connection with the peer, dialled at its known addresses if there is none. */
  PeerLink dial(PeerId peer, Deadline deadline) throws IOException {
    Optional<PeerLink> connected = host.table().usable(peer);
    if (connected.isPresent()) {
      return connected.get();
    }
    List<Multiaddr> addresses = host.store().addresses(peer);
    CompletableFuture<PeerLink> own = new CompletableFuture<>();
    CompletableFuture<PeerLink> running = pending.putIfAbsent(peer, own);
    if (running == null) {
      Thread.ofVirtual().name("libp2p-dial").start(() -> run(peer, addresses, own));
      running = own;
    }
    return await(running, peer, deadline);
  }

  /** Dials an address, whichever peer answers there. */
  PeerLink dial(Multiaddr address, Deadline deadline) throws IOException {
    try (Permit _ = reserve()) {
      return new Race(Optional.empty(), deadline).run(List.of(address));
    } catch (InterruptedException e) {
      throw Sockets.interrupted(e);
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
      connector.requireAllowed(peer);
      // The peer may have dialled this host while this dial was waiting.
      Optional<PeerLink> connected = host.table().usable(peer);
      PeerLink link =
          connected.isPresent()
              ? connected.get()
              : new Race(Optional.of(peer), deadline).run(addresses);
      pending.remove(peer, result);
      result.complete(link);
    } catch (IOException | InterruptedException | RuntimeException e) {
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
        // A new one per caller, so that each has its own stack trace.
        throw new DialException(failure.reason(), String.valueOf(failure.getMessage()), failure);
      }
      throw new DialException(Reason.UPGRADE_FAILED, "dialling " + peer + " failed", e.getCause());
    }
  }

  /** One attempt to reach a peer at several addresses. */
  private final class Race {
    private final Optional<PeerId> peer;
    private final Deadline deadline;
    private final AtomicBoolean decided = new AtomicBoolean();
    private final CompletionService<PeerLink> results =
        new ExecutorCompletionService<>(Thread.ofVirtual().name("libp2p-dial-address")::start);

    Race(Optional<PeerId> peer, Deadline deadline) {
      this.peer = peer;
      this.deadline = deadline;
    }

    PeerLink run(List<Multiaddr> known) throws IOException, InterruptedException {
      List<Multiaddr> addresses = known.stream().filter(Multiaddr::isPlainTcp).toList();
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
            var _ = results.submit(() -> connector.dial(peer, address, deadline, decided));
          }
          boolean more = started < addresses.size();
          long nanos =
              (more ? deadline.atMost(host.times().addressStagger()) : deadline.left()).toNanos();
          Future<PeerLink> ended = results.poll(nanos, TimeUnit.NANOSECONDS);
          if (ended != null && ended.state() == Future.State.SUCCESS) {
            return ended.resultNow();
          }
          if (ended != null) {
            failed++;
            Throwable cause = ended.exceptionNow();
            failure =
                isMismatch(failure)
                    ? failure
                    : cause instanceof IOException own ? own : new IOException(cause);
          }
        }
        throw failure;
      } finally {
        decided.set(true);
      }
    }

    /** Another peer that answered is a better reason than an address that did not. */
    private static boolean isMismatch(IOException failure) {
      return failure instanceof DialException dial && dial.reason() == Reason.IDENTITY_MISMATCH;
    }
  }
}
