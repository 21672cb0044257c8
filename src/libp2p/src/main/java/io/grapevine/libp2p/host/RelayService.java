package io.grapevine.libp2p.host;

import com.google.protobuf.ByteString;
import io.grapevine.libp2p.host.RelayMessage.Status;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.Sockets;
import io.grapevine.libp2p.wire.RelayReservation;
import io.grapevine.libp2p.wire.RelayVoucher;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server side of circuit relay v2. It connects a stream from one peer to a stream to another
 * peer that holds a reservation. It only sees encrypted bytes, and never dials.
 *
 * <p>Circuits are limited in number, but not in duration or volume. Data in transit is buffered in
 * the two streams' windows and is charged to their peers' memory budgets. Yamux schedules the
 * circuits of a connection round-robin.
 */
final class RelayService {
  static final int MAX_RESERVATIONS = 256;
  static final int MAX_CIRCUITS = 512;

  /**
   * Maximum number of circuits that one peer may open. It is further capped by the number of free
   * circuits.
   */
  static final int CIRCUITS_PER_PEER = 64;

  /**
   * Maximum number of circuits from one peer to another. More than one is allowed, because a dead
   * circuit may not have timed out yet.
   */
  static final int CIRCUITS_PER_PAIR = 4;

  private static final Logger LOG = LoggerFactory.getLogger(RelayService.class);
  private static final Duration RESERVATION_LIFE = Duration.ofHours(1);

  /**
   * Idle timeout of a circuit. All implementations ping an idle connection more often than this.
   */
  private static final Duration MAX_IDLE = Duration.ofMinutes(2);

  private static final int BUFFER_BYTES = 16 << 10;
  private static final String VOUCHER_DOMAIN = "libp2p-relay-rsvp";
  private static final byte[] VOUCHER_TYPE = {0x03, 0x02};

  private final HostContext host;
  private final OutboundStreams streams;
  private final OwnAddresses own;
  private final InstantSource clock;

  // Both are guarded by this.
  private final Map<PeerId, Deadline> reservations = new HashMap<>();
  private final List<Ends> circuits = new ArrayList<>();

  private record Ends(PeerId from, PeerId to) {}

  /**
   * @param clock the clock for the expiry times of vouchers
   */
  RelayService(HostContext host, OutboundStreams streams, OwnAddresses own, InstantSource clock) {
    this.host = host;
    this.streams = streams;
    this.own = own;
    this.clock = clock;
  }

  void register() {
    // Allow twice as many streams as circuits, so that a peer at its circuit limit can still renew
    // its reservation or receive a refusal.
    host.protocols()
        .register(new ProtocolBinding(RelayMessage.HOP_ID, 2 * CIRCUITS_PER_PEER, this::serve));
  }

  private void serve(Stream stream) throws IOException {
    Deadline deadline = Deadline.after(host.times().negotiation());
    RelayMessage request = RelayMessage.read(stream, deadline);
    if (((HostStream) stream).linkIn(host.table()).map(PeerLink::isRelayed).orElse(true)) {
      answer(stream, Status.PERMISSION_DENIED);
    } else if (request.type() == RelayMessage.HOP_RESERVE) {
      grant(stream);
    } else if (request.type() != RelayMessage.HOP_CONNECT) {
      answer(stream, Status.UNEXPECTED_MESSAGE);
    } else if (request.peer().isEmpty()) {
      answer(stream, Status.MALFORMED_MESSAGE);
    } else {
      connect(stream, new Ends(stream.remotePeer(), request.peer().get()), deadline);
    }
  }

  private static void answer(Stream stream, Status status) throws IOException {
    RelayMessage.write(stream, RelayMessage.answer(stream, status));
  }

  private void grant(Stream stream) throws IOException {
    PeerId peer = stream.remotePeer();
    if (!reserve(peer)) {
      answer(stream, Status.RESERVATION_REFUSED);
      return;
    }
    long expiry = clock.instant().plus(RESERVATION_LIFE).getEpochSecond();
    byte[] voucher =
        RelayVoucher.newBuilder()
            .setRelay(ByteString.copyFrom(host.self().toBytes()))
            .setPeer(ByteString.copyFrom(peer.toBytes()))
            .setExpiry(expiry)
            .build()
            .toByteArray();
    byte[] sealed =
        SignedEnvelope.seal(host.keyPair(), VOUCHER_DOMAIN, VOUCHER_TYPE, voucher).encoded();
    RelayReservation.Builder reservation =
        RelayReservation.newBuilder().setExpiry(expiry).setVoucher(ByteString.copyFrom(sealed));
    for (Multiaddr address : own.published().addresses()) {
      reservation.addAddresses(
          ByteString.copyFrom(address.withPeer(host.self().toMultihash()).toBytes()));
    }
    RelayMessage.write(stream, RelayMessage.grant(reservation.build()));
  }

  private synchronized boolean reserve(PeerId peer) {
    reservations
        .entrySet()
        .removeIf(one -> one.getValue().over() || !host.table().isConnected(one.getKey()));
    boolean fits = reservations.size() < MAX_RESERVATIONS || reservations.containsKey(peer);
    if (fits) {
      reservations.put(peer, Deadline.after(RESERVATION_LIFE));
    }
    return fits;
  }

  private void connect(Stream source, Ends ends, Deadline deadline) throws IOException {
    Optional<PeerLink> link = host.table().direct(ends.to());
    Status verdict = link.isEmpty() ? Status.NO_RESERVATION : begin(ends);
    if (verdict != Status.OK) {
      answer(source, verdict);
      return;
    }
    try {
      Stream target;
      try {
        target = streams.openOn(link.orElseThrow(), List.of(RelayMessage.STOP_ID), deadline);
        RelayMessage.request(target, RelayMessage.stopConnect(ends.from()), deadline);
      } catch (IOException refused) {
        LOG.debug("{} refused a circuit from {}", ends.to(), ends.from(), refused);
        answer(source, Status.CONNECTION_FAILED);
        return;
      }
      join(source, target);
    } finally {
      end(ends);
    }
  }

  private synchronized Status begin(Ends ends) {
    Deadline reserved = reservations.get(ends.to());
    if (reserved == null || reserved.over()) {
      return Status.NO_RESERVATION;
    }
    long held = circuits.stream().filter(other -> other.from().equals(ends.from())).count();
    if (held >= Math.min(CIRCUITS_PER_PEER, MAX_CIRCUITS - circuits.size())
        || Collections.frequency(circuits, ends) >= CIRCUITS_PER_PAIR) {
      host.refusals()
          .refused(
              HostRefusal.STREAMS_PER_PROTOCOL_LIMIT,
              "too many relayed connections from " + ends.from());
      return Status.RESOURCE_LIMIT_EXCEEDED;
    }
    circuits.add(ends);
    return Status.OK;
  }

  private synchronized void end(Ends ends) {
    circuits.remove(ends);
  }

  private static void join(Stream source, Stream target) throws IOException {
    try (target) {
      answer(source, Status.OK);
      Thread back = Thread.ofVirtual().name("libp2p-relay").start(() -> copy(target, source));
      copy(source, target);
      back.join();
    } catch (InterruptedException e) {
      throw Sockets.interrupted(e);
    }
  }

  private static void copy(Stream from, Stream to) {
    from.readTimeout(MAX_IDLE);
    to.writeTimeout(MAX_IDLE);
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      for (int count = from.input().read(buffer); count >= 0; count = from.input().read(buffer)) {
        to.output().write(buffer, 0, count);
        to.output().flush();
      }
      to.closeWrite();
    } catch (IOException ended) {
      from.reset();
      to.reset();
    }
  }
}
