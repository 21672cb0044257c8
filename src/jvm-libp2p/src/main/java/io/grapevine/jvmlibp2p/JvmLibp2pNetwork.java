package io.grapevine.jvmlibp2p;

import io.grapevine.libp2p.host.ConnectionPath;
import io.grapevine.libp2p.host.ConnectionSnapshot;
import io.grapevine.libp2p.host.ListenAddresses;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.AddressScope;
import io.grapevine.network.PeerNetwork;
import io.grapevine.network.StackProvider;
import io.libp2p.core.Connection;
import io.libp2p.core.Host;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link Swarm} on jvm-libp2p, with TCP, Noise, Yamux, Identify and GossipSub 1.2. The library
 * does not limit connections, half-open handshakes, streams of non-Grapevine protocols or the
 * router's queue, and neither does this adapter.
 */
final class JvmLibp2pNetwork implements Swarm {
  private static final Logger LOG = LoggerFactory.getLogger(JvmLibp2pNetwork.class);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(10);

  private final KeyPair keyPair;
  private final Host host;
  private final IdentifyExchange identifyExchange;
  private final AddressBook addressBook = new AddressBook();
  private final Reconnector reconnector = new Reconnector();
  private final Map<PeerId, CompletableFuture<Connection>> dials = new ConcurrentHashMap<>();
  private volatile List<Multiaddr> addresses = List.of();
  private final Set<String> served = ConcurrentHashMap.newKeySet();

  private JvmLibp2pNetwork(KeyPair keyPair, Host host, IdentifyExchange identifyExchange) {
    this.keyPair = keyPair;
    this.host = host;
    this.identifyExchange = identifyExchange;
  }

  /** See {@link StackProvider#start}. */
  static PeerNetwork start(KeyPair keyPair, StackProvider.Addresses given, String agent)
      throws IOException {
    Gossiping gossiping = new Gossiping(Translations.privateKey(keyPair));
    IdentifyExchange identifyExchange = new IdentifyExchange(keyPair, agent);
    Host host = Hosts.build(keyPair, given.listen(), identifyExchange, gossiping);
    JvmLibp2pNetwork network = new JvmLibp2pNetwork(keyPair, host, identifyExchange);
    try {
      Futures.await(host.start(), CLOSE_LIMIT, "start");
      network.addresses =
          given.announce().isEmpty()
              ? ListenAddresses.resolve(Translations.sockets(host.listenAddresses()))
              : given.announce();
      identifyExchange.refresh(host, network.addresses);
      network.reconnector.start(network, given.bootstrap());
      return new PeerNetwork(network, gossiping, Optional.empty());
    } catch (IOException failure) {
      network.close();
      gossiping.close();
      throw failure;
    }
  }

  @Override
  public KeyPair keyPair() {
    return keyPair;
  }

  @Override
  public List<Multiaddr> addresses() {
    return addresses;
  }

  @Override
  public SignedEnvelope signedRecord() {
    return new PeerRecord(peerId(), System.currentTimeMillis(), addresses()).seal(keyPair);
  }

  @Override
  public List<ConnectionSnapshot> connections() {
    return host.getNetwork().getConnections().stream().map(this::connection).toList();
  }

  @Override
  public void connect(PeerId peer, List<Multiaddr> addresses, Duration limit) throws IOException {
    Connection _ = dial(peer, addresses, limit);
  }

  /**
   * Returns the connection to a peer, dialling if necessary. Concurrent callers share one dial,
   * because the library would otherwise open a connection for each of them.
   */
  private Connection dial(PeerId peer, List<Multiaddr> addresses, Duration limit)
      throws IOException {
    CompletableFuture<Connection> own = new CompletableFuture<>();
    CompletableFuture<Connection> pending = dials.putIfAbsent(peer, own);
    if (pending != null && !isConnected(peer)) {
      return Futures.await(pending.copy(), limit, "connect with " + peer);
    }
    try {
      Connection connection =
          Futures.await(connecting(peer, addresses), limit, "connect with " + peer);
      own.complete(connection);
      return connection;
    } catch (IOException failure) {
      own.completeExceptionally(failure);
      throw failure;
    } finally {
      dials.remove(peer, own);
    }
  }

  private CompletableFuture<Connection> connecting(PeerId peer, List<Multiaddr> addresses) {
    try {
      return host.getNetwork()
          .connect(Translations.peerId(peer), Translations.addresses(addresses));
    } catch (RuntimeException failure) {
      // The library throws synchronously if a name does not resolve or the host is closed.
      return CompletableFuture.failedFuture(failure);
    }
  }

  @Override
  public boolean isConnected(PeerId peer) {
    io.libp2p.core.PeerId theirs = Translations.peerId(peer);
    return host.getNetwork().getConnections().stream()
        .anyMatch(connection -> connection.secureSession().getRemoteId().equals(theirs));
  }

  @Override
  public void remember(PeerRecord peerRecord, Duration life) {
    // Filter the addresses, because a peer could advertise those of a third party. (The built-in
    // stack performs this check at dial time instead.)
    List<Multiaddr> admitted = AddressScope.of(addresses).admitted(peerRecord.addresses());
    addressBook.remember(
        new PeerRecord(peerRecord.peerId(), peerRecord.sequence(), admitted), life);
  }

  @Override
  public void register(ProtocolBinding binding) {
    if (!served.add(binding.protocolId())) {
      throw new IllegalStateException(binding.protocolId() + " is already registered");
    }
    host.addProtocolHandler(new ServedProtocol(binding));
    identifyExchange.refresh(host, addresses);
  }

  @Override
  public Stream open(PeerId peer, List<String> protocols, Duration limit) throws IOException {
    long deadline = System.nanoTime() + limit.toNanos();
    Connection connection = dial(peer, addressBook.addresses(peer), limit);
    var opening =
        connection
            .muxerSession()
            .createStream(protocols.stream().map(OpenedProtocol::new).toList());
    try {
      return Futures.await(
          opening.getController(),
          Duration.ofNanos(Math.max(1, deadline - System.nanoTime())),
          "open a stream of " + protocols + " to " + peer);
    } catch (IOException failure) {
      var _ = opening.getStream().thenCompose(io.libp2p.core.Stream::close);
      throw failure;
    }
  }

  @Override
  public void close() {
    reconnector.close();
    try {
      Futures.await(host.stop(), CLOSE_LIMIT, "stop");
    } catch (IOException late) {
      LOG.warn("jvm-libp2p did not stop cleanly", late);
    }
  }

  private ConnectionSnapshot connection(Connection connection) {
    PeerId peer = Translations.peerId(connection.secureSession().getRemoteId());
    return new ConnectionSnapshot(
        peer,
        Translations.address(connection.remoteAddress()),
        connection.isInitiator(),
        identifyExchange.agent(connection),
        ConnectionPath.DIRECT);
  }
}
