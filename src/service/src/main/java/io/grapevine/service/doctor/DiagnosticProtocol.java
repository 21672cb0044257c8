package io.grapevine.service.doctor;

import io.grapevine.doctor.Diagnosis;
import io.grapevine.doctor.PortState;
import io.grapevine.libp2p.host.ConnectionPath;
import io.grapevine.libp2p.host.ConnectionSnapshot;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.net.Inet4Address;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/**
 * Lets a peer ask another peer for its current time, and whether the asking peer's port is
 * reachable from there.
 */
public final class DiagnosticProtocol {
  private static final String PROTOCOL = "/grapevine/1/checkup";
  private static final int MAX_BYTES = 256;
  private static final Duration LIMIT = Duration.ofSeconds(5);

  private DiagnosticProtocol() {}

  /**
   * Registers the protocol handler on the host.
   *
   * @param mayProbe whether to probe the caller's port; false on an open network, where untrusted
   *     peers could use this to scan ports
   */
  public static void serve(Host host, InstantSource clock, boolean mayProbe) {
    host.register(
        new ProtocolBinding(
            PROTOCOL,
            2,
            stream -> {
              PeerId peer = stream.remotePeer();
              Checkup.Builder answer = Checkup.newBuilder().setTime(clock.millis());

              port(host, peer)
                  .filter(_ -> mayProbe)
                  .ifPresent(port -> answer.setOpen(PortState.probe(port) == PortState.OPEN));
              WireFields.send(stream.output(), answer);
              stream.closeWrite();
            }));
  }

  /** Requests a checkup from a peer, dialling it if necessary. */
  static Checkup ask(Host host, PeerId peer) throws IOException {
    try (Stream stream = host.open(peer, List.of(PROTOCOL), LIMIT)) {
      stream.closeWrite();
      stream.readTimeout(LIMIT);
      return WireFields.read(stream.input(), Checkup.parser(), MAX_BYTES);
    }
  }

  /** Returns the remote address of a direct (not relayed) connection to the peer. */
  static Optional<Multiaddr> observed(Host host, PeerId peer) {
    return host.connections().stream()
        .filter(one -> one.peer().equals(peer) && one.path() != ConnectionPath.RELAYED)
        .map(ConnectionSnapshot::address)
        .findFirst();
  }

  /**
   * Returns the address at which a connected peer should be dialable: an announced TCP address with
   * the same IP as its connection. Empty if the peer is behind a NAT, or behind an IPv6 router,
   * which usually blocks inbound connections too.
   */
  static Optional<Multiaddr> port(Host host, PeerId peer) {
    return observed(host, peer)
        .flatMap(Multiaddr::ip)
        .filter(ip -> ip instanceof Inet4Address || Diagnosis.isOnLink(ip))
        .flatMap(
            ip ->
                host.peerStore().addresses(peer).stream()
                    .filter(one -> one.isPlainTcp() && one.ip().equals(Optional.of(ip)))
                    .findFirst());
  }
}
