package io.grapevine.libp2p.host;

import com.google.protobuf.ByteString;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.multiformats.MultiaddrProtocol;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.AddressScope;
import io.grapevine.libp2p.transport.Sockets;
import io.grapevine.libp2p.wire.HolePunchMessage;
import io.grapevine.libp2p.wire.Protobuf;
import java.io.IOException;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces relayed connections with direct ones (libp2p specification "relay/DCUtR"). Each end
 * first dials the other's addresses. If that fails, the end that accepted the relayed connection
 * coordinates a simultaneous dial from both ends, so that each NAT treats the incoming packet as a
 * reply. The relayed connection is then drained like any redundant connection.
 *
 * <p>The hole is punched from the local port of an existing connection to a public peer, which has
 * reported that port's external address. Most NATs use the same mapping for all destinations. The
 * listen port is not reused, since a second process could then bind it unnoticed.
 */
final class HolePunch {
  static final String ID = "/libp2p/dcutr";

  private static final Logger LOG = LoggerFactory.getLogger(HolePunch.class);
  private static final int ATTEMPTS = 3;
  private static final Duration PLAIN_DIAL = Duration.ofSeconds(2);

  /**
   * Bounds of the retry delay. Within these bounds, the delay equals the age of the relayed
   * connection, so it doubles with each retry.
   */
  private static final long MIN_RETRY_SECONDS = 30;

  private static final long MAX_RETRY_SECONDS = 600;
  private static final int MAX_ADDRESSES = 3;
  private static final int MAX_BYTES = 4096;
  private static final int CONNECT = 100;
  private static final int SYNC = 300;

  private final HostContext host;
  private final Connector connector;
  private final Dialer dialer;
  private final OutboundStreams streams;

  /** When the next attempt is due for each relayed connection. Accessed only by {@link #tick}. */
  private final Map<PeerLink, Deadline> due = new HashMap<>();

  /** A local port and its external address on the NAT. */
  private record Hole(int port, Multiaddr outer) {}

  HolePunch(HostContext host, Connector connector, Dialer dialer, OutboundStreams streams) {
    this.host = host;
    this.connector = connector;
    this.dialer = dialer;
    this.streams = streams;
  }

  void register() {
    host.protocols().register(new ProtocolBinding(ID, ATTEMPTS, this::answer));
  }

  /**
   * Starts the attempts that are due. Only a peer's preferred connection is considered, so that
   * exactly one side initiates.
   */
  void tick() {
    due.keySet().removeIf(link -> !link.connection().usable());
    for (PeerId peer : host.table().peers()) {
      host.table().links(peer).stream()
          .limit(1)
          .filter(
              link ->
                  link.isRelayed()
                      && link.connection().usable()
                      && !host.store().protocols(peer).isEmpty())
          .filter(link -> !due.containsKey(link) || due.get(link).over())
          .forEach(
              link -> {
                long delay =
                    Math.clamp(
                        link.connection().age().toSeconds(), MIN_RETRY_SECONDS, MAX_RETRY_SECONDS);
                due.put(link, Deadline.after(Duration.ofSeconds(delay)));
                Thread.ofVirtual().name("libp2p-hole-punch").start(() -> upgrade(link));
              });
    }
  }

  private void upgrade(PeerLink link) {
    try {
      dialer.dialDirectly(link.peer(), Deadline.after(PLAIN_DIAL));
    } catch (IOException hidden) {
      LOG.debug("{} cannot be dialled directly: {}", link.peer(), hidden.getMessage());
    }
    for (int attempt = 0; attempt < ATTEMPTS && leads(link); attempt++) {
      try {
        lead(link);
      } catch (IOException failed) {
        LOG.debug("The hole punch with {} failed: {}", link.peer(), failed.getMessage());
      }
    }
  }

  private boolean leads(PeerLink link) {
    return !link.connection().outbound()
        && host.table().direct(link.peer()).isEmpty()
        && !holes().isEmpty();
  }

  private void lead(PeerLink link) throws IOException {
    Deadline deadline = Deadline.after(host.times().negotiation());
    List<Hole> ours = holes();
    List<Multiaddr> theirs;
    try (Stream stream = streams.openOn(link, List.of(ID), deadline)) {
      long began = System.nanoTime();
      write(stream, CONNECT, ours);
      theirs = read(stream, CONNECT, deadline);
      Duration oneWay = Duration.ofNanos(System.nanoTime() - began).dividedBy(2);
      write(stream, SYNC, List.of());
      Thread.sleep(oneWay);
    } catch (InterruptedException e) {
      throw Sockets.interrupted(e);
    }
    punch(link, ours, theirs);
  }

  private void answer(Stream stream) throws IOException {
    PeerLink link =
        ((HostStream) stream)
            .linkIn(host.table())
            .filter(one -> one.isRelayed() && one.connection().outbound())
            .orElseThrow(
                () ->
                    new ProtocolException(
                        "only the end that accepted a relayed connection may initiate"));
    Deadline deadline = Deadline.after(host.times().negotiation());
    List<Multiaddr> theirs = read(stream, CONNECT, deadline);
    List<Hole> ours = holes();
    write(stream, CONNECT, ours);
    List<Multiaddr> _ = read(stream, SYNC, deadline);
    try {
      punch(link, ours, theirs);
    } catch (DialException failed) {
      LOG.debug("The hole punch with {} failed: {}", link.peer(), failed.getMessage());
    }
  }

  private void punch(PeerLink link, List<Hole> ours, List<Multiaddr> theirs) throws IOException {
    Map<MultiaddrProtocol, Integer> ports =
        ours.stream().collect(Collectors.toMap(hole -> family(hole.outer()), Hole::port));
    dialer.race(
        link.peer(),
        theirs.stream().filter(address -> ports.containsKey(family(address))).toList(),
        Duration.ZERO,
        Deadline.after(host.times().dial()),
        (address, deadline, decided) ->
            connector.punch(
                link, ports.getOrDefault(family(address), 0), address, deadline, decided));
  }

  /**
   * Returns the NAT mappings of the most recent public connections, at most one per address family.
   */
  private List<Hole> holes() {
    Set<MultiaddrProtocol> families = EnumSet.noneOf(MultiaddrProtocol.class);
    return host.table().all().stream()
        .filter(link -> link.isDialled() && link.isPublic())
        .sorted(PeerLink.oldestFirst().reversed())
        .flatMap(
            link ->
                link
                    .observed()
                    .get()
                    .filter(HolePunch::isPublic)
                    .map(outer -> new Hole(link.connection().local().getPort(), outer))
                    .stream())
        .filter(hole -> families.add(family(hole.outer())))
        .toList();
  }

  private static MultiaddrProtocol family(Multiaddr address) {
    return address.components().getFirst().protocol();
  }

  private static boolean isPublic(Multiaddr address) {
    return address.isPlainTcp() && address.ip().filter(AddressScope::isPublic).isPresent();
  }

  private static void write(Stream stream, int type, List<Hole> holes) throws IOException {
    HolePunchMessage.Builder message = HolePunchMessage.newBuilder().setType(type);
    holes.forEach(hole -> message.addAddresses(ByteString.copyFrom(hole.outer().toBytes())));
    RelayMessage.write(stream, message.build());
  }

  private static List<Multiaddr> read(Stream stream, int expected, Deadline deadline)
      throws IOException {
    byte[] encoded = LengthPrefixed.read(deadline.limit(stream), MAX_BYTES);
    HolePunchMessage message = Protobuf.parse(HolePunchMessage.parser(), encoded);
    int type = message.getType();
    if (type != expected) {
      throw new MalformedException(
          "hole punch received message type " + type + " instead of " + expected);
    }
    List<byte[]> addresses =
        message.getAddressesList().stream().map(ByteString::toByteArray).toList();
    return Multiaddr.decodeKnown(addresses).stream()
        .filter(HolePunch::isPublic)
        .map(Multiaddr::withoutPeer)
        .distinct()
        .limit(MAX_ADDRESSES)
        .toList();
  }
}
