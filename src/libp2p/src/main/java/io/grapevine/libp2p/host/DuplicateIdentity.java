package io.grapevine.libp2p.host;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.noise.Incarnation;
import io.grapevine.libp2p.transport.MuxConnection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Detects another process with this host's key, for instance one with a copy of its files. The
 * process that started later is informed, so that it can stop.
 *
 * <p>If the two processes connect to each other, they detect the conflict during the handshake.
 * Otherwise, a third peer that is connected to both asks the earlier process to sign a statement
 * that identifies the later process, and forwards it to the later process. The signature ensures
 * that only a holder of the key can stop a process. A statement cannot be signed in advance,
 * because it contains the later process's {@link Incarnation}, which includes a random number.
 */
final class DuplicateIdentity {
  /**
   * Protocol for requesting a signed statement from the earlier process. The request contains the
   * later process's encoded {@link Incarnation} (16 bytes). The response contains the incarnations
   * of both processes.
   */
  static final String ASK_ID = "/grapevine/incarnation/ask/1.0.0";

  /** Protocol for delivering the earlier process's statement to the later process. */
  static final String TELL_ID = "/grapevine/incarnation/tell/1.0.0";

  private static final Logger LOG = LoggerFactory.getLogger(DuplicateIdentity.class);
  private static final String DOMAIN = "grapevine-incarnation";
  private static final byte[] PAYLOAD_TYPE = "/grapevine/1/incarnation".getBytes(US_ASCII);
  private static final int MAX_STATEMENT_BYTES = 4096;
  private static final int STREAMS_PER_PEER = 2;
  private static final Duration LIMIT = Duration.ofSeconds(10);
  private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

  private final HostContext host;
  private final Incarnation own;
  private final AtomicLong warningDue = new AtomicLong(System.nanoTime());
  private final CompletableFuture<String> found = new CompletableFuture<>();

  DuplicateIdentity(HostContext host, Incarnation own) {
    this.host = host;
    this.own = own;
  }

  void register() {
    host.protocols().register(new ProtocolBinding(ASK_ID, STREAMS_PER_PEER, this::answerAsk));
    host.protocols().register(new ProtocolBinding(TELL_ID, STREAMS_PER_PEER, this::receiveTell));
  }

  /**
   * Returns a future that completes with the other process's location once this process is proven
   * to have started later.
   */
  CompletableFuture<String> found() {
    return found.copy();
  }

  /**
   * Handles a connection whose remote end has this host's key. The remote is either this process
   * itself or a duplicate.
   */
  void metOwnKey(MuxConnection connection, Multiaddr address) {
    connection
        .noise()
        .incarnation()
        .filter(other -> !other.equals(own))
        .ifPresent(
            other -> {
              if (other.compareTo(own) < 0) {
                found.complete("at " + address);
              } else {
                LOG.warn(
                    "Another process is using the key of this peer, {}, at {}. That process started"
                        + " later and will stop.",
                    host.self(),
                    address);
              }
            });
  }

  /**
   * Checks whether a new connection leads to a different process than the peer's existing
   * connections.
   */
  void check(PeerLink added, OutboundStreams streams) {
    Optional<Incarnation> one = incarnation(added);
    for (PeerLink link : host.table().links(added.peer())) {
      Optional<Incarnation> other = incarnation(link);
      if (one.isPresent() && other.isPresent() && !one.equals(other)) {
        boolean isLater = one.get().compareTo(other.get()) > 0;
        PeerLink earlier = isLater ? link : added;
        PeerLink later = isLater ? added : link;
        Thread.ofVirtual().name("libp2p-duplicate").start(() -> introduce(earlier, later, streams));
        return;
      }
    }
  }

  private static Optional<Incarnation> incarnation(PeerLink link) {
    return link.connection().noise().incarnation();
  }

  /**
   * Obtains a signed statement from the earlier process and forwards it to the later one. Has no
   * effect if the earlier process has exited and its connection is merely stale.
   */
  private void introduce(PeerLink earlier, PeerLink later, OutboundStreams streams) {
    Deadline deadline = Deadline.after(LIMIT);
    try (Stream ask = streams.openOn(earlier, List.of(ASK_ID), deadline)) {
      ask.output().write(incarnation(later).orElseThrow().encoded());
      ask.closeWrite();
      byte[] statement = LengthPrefixed.read(deadline.limit(ask), MAX_STATEMENT_BYTES);
      LOG.atLevel(mayWarn() ? Level.WARN : Level.DEBUG)
          .log(
              "Two processes are using the key of peer {}, at {} and at {}. The one that started"
                  + " later will stop.",
              later.peer(),
              earlier.address(),
              later.address());
      try (Stream tell = streams.openOn(later, List.of(TELL_ID), deadline)) {
        tell.output().write(LengthPrefixed.frame(statement));
        tell.closeWrite();
        // The remote half-closes the stream once it has read the statement.
        if (deadline.limit(tell).read() >= 0) {
          tell.reset();
        }
      }
    } catch (IOException gone) {
      LOG.debug("{} is connected twice, but only one process answers", later.peer(), gone);
    }
  }

  /** Rate-limits the warning, because untrusted peers can trigger it at will. */
  private boolean mayWarn() {
    long now = System.nanoTime();
    long due = warningDue.get();
    return now - due >= 0 && warningDue.compareAndSet(due, now + WARNING_INTERVAL.toNanos());
  }

  private void answerAsk(Stream stream) throws IOException {
    Incarnation later =
        Incarnation.decode(Deadline.after(LIMIT).limit(stream).readNBytes(Incarnation.BYTES));
    if (later.compareTo(own) <= 0) {
      throw new MalformedException("the requested incarnation is not later than this one");
    }
    byte[] statement =
        ByteBuffer.allocate(2 * Incarnation.BYTES).put(own.encoded()).put(later.encoded()).array();
    byte[] envelope =
        SignedEnvelope.seal(host.keyPair(), DOMAIN, PAYLOAD_TYPE, statement).encoded();
    stream.output().write(LengthPrefixed.frame(envelope));
    stream.closeWrite();
  }

  private void receiveTell(Stream stream) throws IOException {
    SignedEnvelope statement =
        SignedEnvelope.open(
            LengthPrefixed.read(Deadline.after(LIMIT).limit(stream), MAX_STATEMENT_BYTES), DOMAIN);
    byte[] both = statement.payload();
    if (!statement.peerId().equals(host.self())
        || !Arrays.equals(statement.payloadType(), PAYLOAD_TYPE)
        || both.length != 2 * Incarnation.BYTES) {
      throw new MalformedException("invalid incarnation statement for this peer");
    }
    Incarnation earlier = Incarnation.decode(Arrays.copyOf(both, Incarnation.BYTES));
    Incarnation later =
        Incarnation.decode(Arrays.copyOfRange(both, Incarnation.BYTES, both.length));
    if (later.equals(own) && earlier.compareTo(own) < 0) {
      found.complete("known to peer " + stream.remotePeer());
    }
    stream.closeWrite();
  }
}
