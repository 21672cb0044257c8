package io.grapevine.libp2p.host;

import io.grapevine.libp2p.host.RelayMessage.Status;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.MuxConnection;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dials and accepts connections through relays. It holds a reservation at every connected relay.
 * Two peers can therefore connect through any relay that they have in common, and a fallback is
 * ready when a relay fails.
 */
final class RelayClient {
  private static final Logger LOG = LoggerFactory.getLogger(RelayClient.class);

  /** Maximum number of relays tried per dial. */
  private static final int MAX_RELAYS_PER_DIAL = 8;

  /**
   * Maximum number of public relays listed in the signed record, for peers that have no relay in
   * common with us.
   */
  private static final int MAX_ANNOUNCED = 2;

  /**
   * Renewal interval for reservations, which typically last an hour or two. The expiry that the
   * relay returns is ignored because of possible clock skew.
   */
  private static final Duration RENEWAL = Duration.ofMinutes(10);

  private static final Duration RETRY = Duration.ofSeconds(30);

  /**
   * Idle time after which a relay in use is pinged. An unresponsive relay is dropped sooner than
   * other peers are, because another relay can take over.
   */
  private static final Duration PING_AFTER = Duration.ofSeconds(3);

  private static final Duration MAX_SILENCE = Duration.ofSeconds(15);

  private final HostContext host;
  private final Connector connector;
  private final OutboundStreams streams;
  private final OwnAddresses own;
  private final Map<PeerLink, Reservation> reservations = new ConcurrentHashMap<>();

  private record Reservation(boolean isGranted, Deadline renewal) {}

  RelayClient(HostContext host, Connector connector, OutboundStreams streams, OwnAddresses own) {
    this.host = host;
    this.connector = connector;
    this.streams = streams;
    this.own = own;
  }

  void register() {
    host.protocols()
        .register(
            new ProtocolBinding(RelayMessage.STOP_ID, RelayService.MAX_CIRCUITS / 2, this::accept));
  }

  /** Renews and announces reservations, and checks that the relays in use are still responding. */
  void tick() {
    List<PeerLink> links = host.table().all();
    reservations.keySet().removeIf(link -> !link.connection().usable());
    for (PeerLink link : links) {
      Reservation known = reservations.get(link);
      if (known == null ? isRelay(link) : known.renewal().over()) {
        reservations.put(link, new Reservation(isGranted(link), Deadline.after(RETRY)));
        Thread.ofVirtual().name("libp2p-reserve").start(() -> reserve(link));
      }
      link.relay()
          .flatMap(host.table()::direct)
          .map(PeerLink::connection)
          .ifPresent(RelayClient::watch);
    }
    own.relayed(
        links.stream()
            .filter(link -> isGranted(link) && link.isDialled() && link.isPublic())
            .sorted(PeerLink.oldestFirst())
            .map(Circuit::through)
            .distinct()
            .limit(MAX_ANNOUNCED)
            .toList());
  }

  private boolean isRelay(PeerLink link) {
    return !link.isRelayed()
        && link.connection().usable()
        && host.store().protocols(link.peer()).contains(RelayMessage.HOP_ID);
  }

  /** Whether the relay has granted this host a reservation on this connection. */
  private boolean isGranted(PeerLink link) {
    Reservation known = reservations.get(link);
    return known != null && known.isGranted();
  }

  private static void watch(MuxConnection relay) {
    if (relay.silence().compareTo(MAX_SILENCE) > 0) {
      relay.abort();
    } else if (relay.silence().compareTo(PING_AFTER) > 0) {
      relay.ping();
    }
  }

  private void reserve(PeerLink link) {
    Deadline deadline = Deadline.after(host.times().negotiation());
    try (Stream stream = streams.openOn(link, List.of(RelayMessage.HOP_ID), deadline)) {
      RelayMessage.request(stream, RelayMessage.hop(RelayMessage.HOP_RESERVE), deadline);
      reservations.put(link, new Reservation(true, Deadline.after(RENEWAL)));
    } catch (IOException refused) {
      reservations.put(link, new Reservation(false, Deadline.after(RETRY)));
      LOG.debug("{} did not grant a reservation", link.peer(), refused);
    }
  }

  /**
   * Returns the circuit addresses to try for a peer: first the relays that it advertises, then the
   * connected relays, with public ones first.
   */
  List<Multiaddr> routes(PeerId peer, List<Multiaddr> known) {
    List<PeerLink> connected = new ArrayList<>(reservations.keySet());
    Collections.shuffle(connected);
    connected.sort(
        Comparator.comparing(PeerLink::isPublic).thenComparing(PeerLink::isDialled).reversed());
    List<Multiaddr> all =
        new ArrayList<>(
            known.stream()
                .filter(address -> address.relay().isPresent())
                .limit(MAX_RELAYS_PER_DIAL / 2)
                .toList());
    connected.forEach(link -> all.add(Circuit.through(link)));
    Set<PeerId> asked = new HashSet<>(List.of(peer, host.self()));
    return all.stream()
        .filter(address -> Circuit.relayOf(address).filter(asked::add).isPresent())
        .limit(MAX_RELAYS_PER_DIAL)
        .toList();
  }

  /** Dials a peer at one of its {@link #routes}, first connecting to the relay if necessary. */
  PeerLink dial(PeerId peer, Multiaddr route, Deadline deadline, AtomicBoolean decided)
      throws IOException {
    PeerId id = Circuit.relayOf(route).orElseThrow();
    Multiaddr place = route.relay().orElseThrow().withoutPeer();
    if (host.store().isTrusted(peer, route)) {
      host.store().addTrusted(id, List.of(place), host.times().addressLife());
    }
    Optional<PeerLink> connected = host.table().direct(id);
    PeerLink relay =
        connected.isPresent()
            ? connected.get()
            : connector.dial(Optional.of(id), place, deadline, new AtomicBoolean());
    Connector.Opener opener =
        () -> {
          Stream stream = streams.openOn(relay, List.of(RelayMessage.HOP_ID), deadline);
          RelayMessage.request(stream, RelayMessage.hopConnect(peer), deadline);
          return new Circuit(stream, relay.connection());
        };
    return connector.dial(
        Optional.of(peer),
        new Connector.Route(Circuit.through(relay), ConnectionPath.RELAYED, opener),
        deadline,
        decided);
  }

  /**
   * Accepts an inbound circuit. The source peer reported by the relay is not trusted; the handshake
   * authenticates it.
   */
  private void accept(Stream stream) throws IOException {
    RelayMessage request = RelayMessage.read(stream, Deadline.after(host.times().negotiation()));
    Optional<PeerLink> relay =
        ((HostStream) stream).linkIn(host.table()).filter(link -> !link.isRelayed());
    Status verdict =
        request.type() != RelayMessage.STOP_CONNECT
            ? Status.UNEXPECTED_MESSAGE
            : relay.isEmpty() ? Status.PERMISSION_DENIED : Status.OK;
    RelayMessage.write(stream, RelayMessage.answer(stream, verdict));
    if (verdict == Status.OK) {
      Circuit circuit = new Circuit(stream, relay.orElseThrow().connection());
      connector.accepted(circuit, Circuit.through(relay.orElseThrow()), ConnectionPath.RELAYED);
      circuit.awaitClose();
    }
  }
}
