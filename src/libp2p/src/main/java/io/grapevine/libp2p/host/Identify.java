package io.grapevine.libp2p.host;

import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.identity.PublicKey;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements Identify and Identify push. It queries the peer on every new connection, answers
 * queries, and pushes changes to our protocols or addresses to connected peers after a short delay.
 * A peer's key and signed record are checked against the identity authenticated by its connection.
 */
final class Identify {
  static final String ID = "/ipfs/id/1.0.0";
  static final String PUSH_ID = "/ipfs/id/push/1.0.0";

  private static final Logger LOG = LoggerFactory.getLogger(Identify.class);
  private static final int STREAMS_PER_PEER = 4;
  private static final int PARALLEL_PUSHES = 32;
  private static final int ATTEMPTS = 3;
  private static final long NO_PUSH = Long.MAX_VALUE;

  private final HostContext host;
  private final OwnAddresses own;
  private final String agent;
  private final OutboundStreams streams;
  private final Semaphore pushes = new Semaphore(PARALLEL_PUSHES);
  private final AtomicLong pushDue = new AtomicLong(NO_PUSH);

  Identify(HostContext host, OwnAddresses own, String agent, OutboundStreams streams) {
    this.host = host;
    this.own = own;
    this.agent = agent;
    this.streams = streams;
  }

  void register() {
    host.protocols().register(new ProtocolBinding(ID, STREAMS_PER_PEER, this::answer));
    host.protocols().register(new ProtocolBinding(PUSH_ID, STREAMS_PER_PEER, this::receivePush));
  }

  /** Sends an Identify request on a new connection, in the background. */
  void start(PeerLink link) {
    Thread.ofVirtual().name("libp2p-identify").start(() -> ask(link));
  }

  /** Schedules a push. Changes made before it is sent are included in the same push. */
  void changed() {
    pushDue.compareAndSet(NO_PUSH, System.nanoTime() + host.times().pushDelay().toNanos());
  }

  /** Sends the scheduled push if it is due. */
  void tick(long now) {
    if (own.tick(now)) {
      changed();
    }
    long due = pushDue.get();
    if (due != NO_PUSH && due - now <= 0 && pushDue.compareAndSet(due, NO_PUSH)) {
      host.table().peers().forEach(peer -> Thread.ofVirtual().start(() -> push(peer)));
    }
  }

  private void ask(PeerLink link) {
    for (int attempt = 1; attempt <= ATTEMPTS && link.connection().usable(); attempt++) {
      Deadline deadline = Deadline.after(host.times().identify());
      try (Stream stream = streams.openOn(link, List.of(ID), deadline)) {
        stream.closeWrite();
        IdentifyMessage message = IdentifyMessage.read(deadline.limit(stream));
        learn(link.peer(), message);
        link.observed().set(message.observed());
        return;
      } catch (IOException e) {
        LOG.debug("Identify with {} failed, attempt {}", link.peer(), attempt, e);
        if (e instanceof DialException dial
            && dial.reason() == DialException.Reason.PROTOCOL_UNSUPPORTED) {
          return;
        }
      }
    }
  }

  private void learn(PeerId peer, IdentifyMessage message) throws MalformedException {
    if (message.publicKey().isPresent()
        && !PublicKey.decode(message.publicKey().get()).peerId().equals(peer)) {
      throw new MalformedException("Identify message contains another peer's key");
    }
    PeerStore store = host.store();
    if (message.signedRecord().isPresent()) {
      PeerRecord signed = PeerRecord.open(message.signedRecord().get());
      if (!signed.peerId().equals(peer)) {
        throw new MalformedException("Identify message contains another peer's record");
      }
      store.accept(signed, host.times().addressLife());
    } else {
      store.addAddresses(peer, message.addresses(), host.times().addressLife());
    }
    // In a push a missing field means "unchanged".
    Set<String> spoken =
        message.protocols().isEmpty() ? store.protocols(peer) : message.protocols();
    store.identified(peer, spoken, message.agent().orElse(store.agent(peer)));
    host.table().identified(peer, store.protocols(peer), store.addresses(peer));
  }

  private void answer(Stream stream) throws IOException {
    Multiaddr observed =
        ((HostStream) stream)
            .linkIn(host.table())
            .map(PeerLink::address)
            .orElseThrow(() -> new IOException("connection is closed"));
    OwnAddresses.Published published = own.published();
    List<byte[]> messages =
        IdentifyMessage.encode(
            host.keyPair().publicKey().encoded(),
            published.withRelayed(),
            host.protocols().ids(),
            observed,
            agent,
            published.envelope().encoded());
    for (byte[] message : messages) {
      stream.output().write(LengthPrefixed.frame(message));
    }
    stream.closeWrite();
  }

  private void receivePush(Stream stream) throws IOException {
    InputStream in = Deadline.after(host.times().identify()).limit(stream);
    learn(stream.remotePeer(), IdentifyMessage.read(in));
  }

  /** Pushes to a peer if it is connected. A push never causes a dial. */
  private void push(PeerId peer) {
    Optional<PeerLink> link = host.table().usable(peer);
    if (link.isEmpty() || !host.store().protocols(peer).contains(PUSH_ID)) {
      return;
    }
    try {
      pushes.acquire();
      Deadline deadline = Deadline.after(host.times().identify());
      try (Stream stream = streams.openOn(link.get(), List.of(PUSH_ID), deadline)) {
        answer(stream);
        stream.readTimeout(host.times().identify());
        // The remote half-closes the stream once it has read the push.
        if (stream.input().read() >= 0) {
          stream.reset();
        }
      } finally {
        pushes.release();
      }
    } catch (IOException e) {
      LOG.debug("pushing Identify to {} failed", peer, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
