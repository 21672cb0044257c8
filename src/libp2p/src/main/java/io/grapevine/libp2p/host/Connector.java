package io.grapevine.libp2p.host;

import io.grapevine.libp2p.host.DialException.Reason;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.multiformats.MultiaddrProtocol;
import io.grapevine.libp2p.noise.NoiseException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import io.grapevine.libp2p.resources.AddressScope;
import io.grapevine.libp2p.resources.LimitReached;
import io.grapevine.libp2p.resources.NetworkRange;
import io.grapevine.libp2p.resources.Permit;
import io.grapevine.libp2p.transport.CloseReason;
import io.grapevine.libp2p.transport.ConnectionListener;
import io.grapevine.libp2p.transport.ForeignNetworkException;
import io.grapevine.libp2p.transport.MuxConnection;
import io.grapevine.libp2p.transport.MuxStream;
import io.grapevine.libp2p.transport.RawConnection;
import io.grapevine.libp2p.transport.Sockets;
import io.grapevine.libp2p.transport.StreamRefusal;
import io.grapevine.libp2p.transport.Upgrader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Upgrades dialled and accepted sockets to connections, subject to the denied networks and the
 * resource limits, and keeps them in the connection table until they close.
 */
final class Connector implements ConnectionListener {
  private static final Logger LOG = LoggerFactory.getLogger(Connector.class);

  private final HostContext host;
  private final List<NetworkRange> deniedNetworks;
  private final PrivateNetwork network;
  private final DialPolicy policy;
  private final Upgrader upgrader;
  private final InboundStreams inbound;
  private final DuplicateIdentity duplicate;

  Connector(
      HostContext host,
      List<NetworkRange> deniedNetworks,
      PrivateNetwork network,
      DialPolicy policy,
      Upgrader upgrader,
      InboundStreams inbound,
      DuplicateIdentity duplicate) {
    this.host = host;
    this.deniedNetworks = deniedNetworks;
    this.network = network;
    this.policy = policy;
    this.upgrader = upgrader;
    this.inbound = inbound;
    this.duplicate = duplicate;
  }

  /** Opens the raw connection. Called again for each network key that is tried. */
  @FunctionalInterface
  interface Opener {
    RawConnection open() throws IOException;
  }

  /** An address of a peer, together with the means of connecting to it. */
  record Route(Multiaddr address, ConnectionPath path, Opener opener) {}

  /** Upgrades an accepted socket in the background. */
  void accepted(Socket socket) {
    Multiaddr address = Multiaddr.ofTcp(socket.getInetAddress(), socket.getPort());
    try {
      accepted(RawConnection.of(socket), address, ConnectionPath.DIRECT);
    } catch (IOException gone) {
      host.refusals().failed(HostRefusal.HANDSHAKE_FAILED);
    }
  }

  /** Upgrades a socket or a circuit in the background, or closes it. */
  void accepted(RawConnection raw, Multiaddr address, ConnectionPath path) {
    if (isDenied(raw.remote().getAddress())) {
      host.refusals().refused(HostRefusal.GATED, address);
      Sockets.closeQuietly(raw);
      return;
    }
    try {
      host.resources().requireConnection(false);
      Permit handshake = host.resources().handshake(raw.remote().getAddress());
      Thread.ofVirtual()
          .name("libp2p-upgrade")
          .start(
              () -> {
                try (handshake) {
                  upgradeInbound(raw, address, path);
                } catch (DialException e) {
                  LOG.debug("connection from {} was refused: {}", address, e.getMessage(), e);
                }
              });
    } catch (LimitReached e) {
      host.refusals().refused(e);
      Sockets.closeQuietly(raw);
    }
  }

  private PeerLink upgradeInbound(RawConnection raw, Multiaddr address, ConnectionPath path)
      throws DialException {
    MuxConnection connection;
    try {
      connection = upgrader.accepted(raw, network.keys(), host.times().handshake(), this);
    } catch (ForeignNetworkException e) {
      String keys = PreSharedKey.describe(network.keys());
      host.refusals().refused(HostRefusal.NETWORK_KEY, address + " does not use " + keys);
      throw new DialException(Reason.FOREIGN_NETWORK, address + " uses a different network key", e);
    } catch (IOException | RuntimeException e) {
      host.refusals().failed(HostRefusal.HANDSHAKE_FAILED);
      throw new DialException(Reason.UPGRADE_FAILED, "handshake with " + address + " failed", e);
    }
    PeerLink link = admit(connection, address, path);
    policy.reached(link.peer(), raw.remote().getAddress());
    return link;
  }

  /**
   * Punches a hole by dialling a peer that is dialling this host at the same time. The TCP
   * simultaneous open yields one connection, on which both ends keep the roles that they have on
   * the relayed connection.
   *
   * @param port the local port to dial from
   */
  PeerLink punch(
      PeerLink relayed, int port, Multiaddr address, Deadline deadline, AtomicBoolean decided)
      throws IOException {
    InetAddress ip = address.ip().orElseThrow();
    Optional<PeerId> peer = Optional.of(relayed.peer());
    // Clear the peer's failure count, because the dials to its private addresses have just failed.
    // The limit per destination still applies.
    policy.reached(relayed.peer(), relayed.connection().remote().getAddress());
    if (!policy.permits(peer, address, ip)) {
      throw new DialException(Reason.LIMIT, address + " was dialled too often");
    }
    InetSocketAddress to = new InetSocketAddress(ip, address.tcpPort().orElseThrow());
    Opener opener =
        () -> RawConnection.of(Sockets.connect(OptionalInt.of(port), to, host.times().connect()));
    return relayed.connection().outbound()
        ? dial(peer, new Route(address, ConnectionPath.PUNCHED, opener), deadline, decided)
        : upgradeInbound(opener.open(), address, ConnectionPath.PUNCHED);
  }

  /** See {@link Host#mayBeDenied}. */
  boolean mayBeDenied(Multiaddr address) {
    return address.ip().map(this::isDenied).orElse(!deniedNetworks.isEmpty());
  }

  private boolean isDenied(InetAddress address) {
    return deniedNetworks.stream().anyMatch(range -> range.contains(address));
  }

  /**
   * Dials one address and adds the connection to the table.
   *
   * @param decided a flag shared by concurrent dials to the peer. The first successful dial sets
   *     it, and the others are then aborted
   */
  PeerLink dial(Optional<PeerId> peer, Multiaddr address, Deadline deadline, AtomicBoolean decided)
      throws IOException {
    Opener opener = () -> RawConnection.of(connect(peer, address, deadline));
    return dial(peer, new Route(address, ConnectionPath.DIRECT, opener), deadline, decided);
  }

  PeerLink dial(Optional<PeerId> peer, Route route, Deadline deadline, AtomicBoolean decided)
      throws IOException {
    MuxConnection connection = upgradeOutbound(peer, route, deadline);
    if (!decided.compareAndSet(false, true)) {
      connection.abort();
      throw new DialException(Reason.CLOSED, "another address connected before " + route.address());
    }
    return admit(connection, route.address(), route.path());
  }

  /**
   * Upgrades an outbound connection, falling back to older network keys, because the peer may have
   * been offline when the key was rotated.
   */
  private MuxConnection upgradeOutbound(Optional<PeerId> peer, Route route, Deadline deadline)
      throws IOException {
    List<PreSharedKey> keys = network.keys();
    for (int next = 0; ; next++) {
      try {
        return upgradeOutbound(peer, route, keys.stream().skip(next).findFirst(), deadline);
      } catch (ForeignNetworkException e) {
        if (next + 1 >= keys.size() || deadline.over()) {
          throw new DialException(
              Reason.FOREIGN_NETWORK,
              "%s refuses a peer with %s".formatted(route.address(), PreSharedKey.describe(keys)),
              e);
        }
      }
    }
  }

  private MuxConnection upgradeOutbound(
      Optional<PeerId> peer, Route route, Optional<PreSharedKey> key, Deadline deadline)
      throws IOException {
    Multiaddr address = route.address();
    RawConnection raw = route.opener().open();
    try {
      MuxConnection connection =
          upgrader.dialed(raw, peer, key, deadline.atMost(host.times().handshake()), this);
      policy.reached(connection.remotePeer(), raw.remote().getAddress());
      return connection;
    } catch (ForeignNetworkException e) {
      throw e;
    } catch (SocketTimeoutException e) {
      throw new DialException(Reason.TIMEOUT, "handshake with " + address + " took too long", e);
    } catch (IOException e) {
      boolean mismatch =
          e instanceof NoiseException noise
              && noise.reason() == NoiseException.Reason.IDENTITY_MISMATCH;
      throw new DialException(
          mismatch ? Reason.IDENTITY_MISMATCH : Reason.UPGRADE_FAILED,
          "handshake with " + address + " failed: " + e.getMessage(),
          e);
    }
  }

  private Socket connect(Optional<PeerId> peer, Multiaddr address, Deadline deadline)
      throws IOException {
    IOException last = new DialException(Reason.NO_ADDRESS, address + " does not resolve");
    for (InetAddress ip : resolve(address)) {
      if (isDenied(ip)) {
        last =
            new DialException(
                Reason.LIMIT, address + " is in a denied network; its IP address is " + ip);
        continue;
      }
      if (!policy.permits(peer, address, ip)) {
        last =
            new DialException(
                Reason.LIMIT,
                address + " is in another network, or dials to it have failed too often");
        continue;
      }
      try {
        // Make the local port of a connection to a public address reusable, for hole punching.
        return Sockets.connect(
            AddressScope.isPublic(ip) ? OptionalInt.of(0) : OptionalInt.empty(),
            new InetSocketAddress(ip, address.tcpPort().orElse(0)),
            deadline.atMost(host.times().connect()));
      } catch (SocketTimeoutException e) {
        last = new DialException(Reason.TIMEOUT, address + " does not answer", e);
      } catch (IOException e) {
        last = new DialException(Reason.REFUSED, address + ": " + e.getMessage(), e);
      }
    }
    throw last;
  }

  private static List<InetAddress> resolve(Multiaddr address) throws IOException {
    Optional<InetAddress> literal = address.ip();
    if (literal.isPresent()) {
      return List.of(literal.get());
    }
    MultiaddrProtocol kind = address.components().getFirst().protocol();
    return Arrays.stream(InetAddress.getAllByName(address.host().orElseThrow()))
        .filter(kind::allows)
        .toList();
  }

  private PeerLink admit(MuxConnection connection, Multiaddr address, ConnectionPath path)
      throws DialException {
    PeerId peer = connection.remotePeer();
    if (peer.equals(host.self())) {
      duplicate.metOwnKey(connection, address);
      connection.abort();
      throw new DialException(Reason.SELF, address + " is this peer's own address");
    }
    PeerLink link =
        new PeerLink(
            connection, address.withoutPeer(), path, host.self(), reserve(connection, address));
    if (!link.isAdmittedBy(network)) {
      // Count the refusal without logging it, because a removed machine may keep trying for days.
      host.refusals().failed(HostRefusal.GATED);
      link.release();
      connection.abort();
      throw new DialException(Reason.LIMIT, peer + " is not a member of this network");
    }
    if (!host.table().add(link)) {
      link.release();
      connection.abort();
      throw new DialException(Reason.CLOSED, "this host is closing");
    }
    host.store().dialFailed(peer, "");
    host.observer().connectionOpened(connection.outbound());
    connection.start();
    host.table().started(link);
    return link;
  }

  private Permit reserve(MuxConnection connection, Multiaddr address) throws DialException {
    PeerId peer = connection.remotePeer();
    try {
      return host.resources()
          .connection(peer, connection.outbound() ? Optional.empty() : address.ip());
    } catch (LimitReached e) {
      host.refusals().refused(e);
      connection.abort();
      throw new DialException(Reason.LIMIT, peer + " was refused: " + e.getMessage(), e);
    }
  }

  @Override
  public void streamOpened(MuxConnection connection, MuxStream stream) {
    inbound.opened(stream);
  }

  @Override
  public void closed(MuxConnection connection, CloseReason reason) {
    host.store().disconnecting(connection.remotePeer(), host.times().addressLife());
    Optional<PeerLink> link = host.table().find(connection);
    if (link.isEmpty() || !host.table().remove(link.get())) {
      return;
    }
    link.get().release();
    switch (reason.kind()) {
      case VIOLATION ->
          host.refusals()
              .refused(
                  HostRefusal.PROTOCOL_VIOLATION,
                  connection.remotePeer()
                      + " violated the connection protocol: "
                      + reason.detail());
      case UNRESPONSIVE ->
          host.refusals()
              .refused(HostRefusal.UNRESPONSIVE, connection.remotePeer() + " " + reason.detail());
      case LOCAL, REMOTE, FAILED -> LOG.debug("{} ended: {}", connection, reason.detail());
    }
  }

  @Override
  public void streamRefused(MuxConnection connection, StreamRefusal refusal) {
    switch (refusal) {
      case LIMIT ->
          host.refusals()
              .refused(HostRefusal.STREAM_LIMIT, "too many streams are open on the " + connection);
      case BUFFER ->
          host.refusals()
              .refused(HostRefusal.BUFFER_LIMIT, "too many bytes are unread on the " + connection);
    }
  }

  @Override
  public void bytesIn(long bytes) {
    host.observer().bytesIn(bytes);
  }

  @Override
  public void bytesOut(long bytes) {
    host.observer().bytesOut(bytes);
  }
}
