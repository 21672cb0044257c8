package io.grapevine.libp2p.host;

import io.grapevine.libp2p.host.DialException.Reason;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.noise.Incarnation;
import io.grapevine.libp2p.noise.NoiseIdentity;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import io.grapevine.libp2p.resources.ByteBudget;
import io.grapevine.libp2p.resources.ResourceLimits;
import io.grapevine.libp2p.resources.ResourceSnapshot;
import io.grapevine.libp2p.resources.Resources;
import io.grapevine.libp2p.transport.TcpListener;
import io.grapevine.libp2p.transport.Upgrader;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A libp2p host over TCP, Noise and Yamux. It listens for and dials connections, and serves and
 * opens streams. Thread-safe. Methods that take a timeout block for no longer than that.
 *
 * <p>If two peers dial each other simultaneously, new streams use the connection that both ends
 * prefer, and the other connections are closed after a while. {@link HostConfig} limits the
 * resources that other peers can consume.
 */
public final class Host implements Swarm {
  private static final Logger LOG = LoggerFactory.getLogger(Host.class);

  private final HostContext host;
  private final List<Multiaddr> listenAddresses;
  private final List<TcpListener> listeners = new ArrayList<>();
  private final PeerEvents events = new PeerEvents();
  private final OwnAddresses own;
  private final PrivateNetwork network;
  private final Connector connector;
  private final Dialer dialer;
  private final OutboundStreams streams;
  private final Identify identify;
  private final DuplicateIdentity duplicate;
  private final Trimmer trimmer;
  private final Maintenance maintenance;
  private boolean started;
  private boolean closed;

  Host(HostBuilder builder, KeyPair keyPair) {
    HostConfig config = builder.config;
    ConnectionTable table = new ConnectionTable(events);
    host =
        new HostContext(
            keyPair,
            config,
            builder.observer,
            new Resources(config.limits()),
            new Refusals(builder.observer),
            table,
            new PeerStore(config.knownPeers(), System::nanoTime, table::isConnected),
            new Protocols());
    listenAddresses = builder.listenAddresses;
    network = builder.network;
    own = new OwnAddresses(keyPair, InstantSource.system());
    SecureRandom random = new SecureRandom();
    Incarnation incarnation = new Incarnation(System.currentTimeMillis(), random.nextLong());
    duplicate = new DuplicateIdentity(host, incarnation);
    DialPolicy policy =
        new DialPolicy(host.store(), () -> own.published().addresses(), System::nanoTime);
    connector =
        new Connector(
            host,
            builder.deniedNetworks,
            network,
            policy,
            new Upgrader(
                NoiseIdentity.create(keyPair, random, incarnation),
                random,
                config.times().ofConnections(),
                host.resources().buffers(),
                network.greeting()),
            new InboundStreams(host),
            duplicate);
    dialer = new Dialer(host, connector);
    streams = new OutboundStreams(host, dialer);
    identify = new Identify(host, own, builder.agentVersion, streams);
    trimmer = new Trimmer(config.trimming(), host.refusals());
    maintenance = new Maintenance(host, network, identify, trimmer);
    duplicate.register();
    identify.register();
    Ping.register(host.protocols());
    table.onStarted(
        link -> {
          identify.start(link);
          duplicate.check(link, streams);
        });
    watchAddresses(policy);
    relay(builder.deniedNetworks.isEmpty() ? builder.relaying : Relaying.NONE);
  }

  private void watchAddresses(DialPolicy policy) {
    Runnable changed =
        () -> {
          own.expire();
          // Refresh the addresses before the listeners are notified.
          identify.tick(System.nanoTime());
          policy.forgetFailures();
          events.publish(PeerListener::addressesChanged);
        };
    maintenance.add(
        new AddressWatch(host.table(), ListenAddresses::interfaceAddresses, changed)::tick);
  }

  private void relay(Relaying part) {
    if (part == Relaying.CLIENT_AND_RELAY) {
      new RelayService(host, streams, own, InstantSource.system()).register();
    }
    if (part != Relaying.NONE) {
      RelayClient client = new RelayClient(host, connector, streams, own);
      HolePunch punch = new HolePunch(host, connector, dialer, streams);
      client.register();
      punch.register();
      dialer.use(client);
      maintenance.add(_ -> client.tick());
      maintenance.add(_ -> punch.tick());
    }
  }

  /** Returns a new builder, as in {@code Host.builder().keyPair(...).build()}. */
  public static HostBuilder builder() {
    return new HostBuilder();
  }

  /**
   * Binds the listen addresses and starts accepting connections.
   *
   * @throws IOException if an address cannot be bound; the host is closed in that case
   */
  public synchronized void start() throws IOException {
    if (started || closed) {
      throw new IllegalStateException("a host can only be started once");
    }
    started = true;
    events.start();
    maintenance.start();
    try {
      for (Multiaddr address : listenAddresses) {
        listeners.add(
            TcpListener.bind(
                new InetSocketAddress(address.ip().orElseThrow(), address.tcpPort().orElseThrow()),
                connector::accepted));
      }
      List<InetSocketAddress> bound = listeners.stream().map(TcpListener::address).toList();
      own.listening(() -> ListenAddresses.resolve(bound));
    } catch (IOException e) {
      close();
      throw e;
    }
    LOG.debug("libp2p peer {} listens on {}", peerId(), addresses());
  }

  @Override
  public KeyPair keyPair() {
    return host.keyPair();
  }

  @Override
  public List<Multiaddr> addresses() {
    return own.published().addresses();
  }

  @Override
  public SignedEnvelope signedRecord() {
    return own.published().envelope();
  }

  /**
   * Announces these addresses instead of the bound ones, for instance behind a port mapping.
   * Connected peers are informed.
   */
  public void announceAddresses(List<Multiaddr> addresses) {
    own.announce(addresses);
    identify.changed();
  }

  @Override
  public Map<PeerId, Reachability> reachability() {
    return Reachability.of(host, own.published());
  }

  @Override
  public void register(ProtocolBinding binding) {
    host.protocols().register(binding);
    identify.changed();
  }

  @Override
  public void connect(PeerId peer, List<Multiaddr> addresses, Duration timeout) throws IOException {
    checkOpen();
    host.store().addTrusted(peer, addresses, host.times().addressLife());
    dialer.dial(peer, Deadline.after(timeout));
  }

  /**
   * Connects to a peer at addresses that another peer has advertised. Dials to such addresses are
   * rate-limited, so that no peer can use this host to probe third parties.
   *
   * @throws DialException if the connection cannot be established
   */
  public void connectStated(PeerId peer, List<Multiaddr> addresses, Duration timeout)
      throws IOException {
    checkOpen();
    host.store().addAddresses(peer, addresses, host.times().addressLife());
    dialer.dial(peer, Deadline.after(timeout));
  }

  /**
   * Connects to the peer at an address. If the address ends in a peer id, that peer must answer.
   *
   * @return the peer that answered
   * @throws DialException if the connection cannot be established
   */
  public PeerId connect(Multiaddr address, Duration timeout) throws IOException {
    checkOpen();
    Optional<PeerId> named = PeerId.at(address);
    if (named.isPresent()) {
      connect(named.get(), List.of(address), timeout);
      return named.get();
    }
    return dialer.dial(address, Deadline.after(timeout)).peer();
  }

  @Override
  public Stream open(PeerId peer, List<String> protocolIds, Duration timeout) throws IOException {
    checkOpen();
    return streams.open(peer, protocolIds, Deadline.after(timeout), true);
  }

  /**
   * Opens a stream like {@link #open}, but only on an existing connection.
   *
   * @throws DialException if the stream cannot be opened
   */
  public Stream openConnected(PeerId peer, List<String> protocolIds, Duration timeout)
      throws IOException {
    checkOpen();
    return streams.open(peer, protocolIds, Deadline.after(timeout), false);
  }

  public Set<PeerId> connectedPeers() {
    return host.table().peers();
  }

  @Override
  public List<ConnectionSnapshot> connections() {
    return links().stream().map(link -> link.snapshot(host.store())).toList();
  }

  List<PeerLink> links() {
    return host.table().all();
  }

  /**
   * Returns the memory budget for gossip that is being received or is queued for sending. All peers
   * share it.
   */
  public ByteBudget gossipMemory() {
    return host.resources().gossip();
  }

  /** The limits of connections, streams and memory. */
  public ResourceLimits limits() {
    return host.resources().limits();
  }

  /** Returns the current resource usage. */
  public ResourceSnapshot resources() {
    return host.resources().snapshot();
  }

  @Override
  public boolean isConnected(PeerId peer) {
    return host.table().isConnected(peer);
  }

  /**
   * Whether the address is in one of the {@linkplain HostBuilder#deniedNetworks denied networks}.
   * If there are any, this is true for each host name, since a name can resolve to any address.
   */
  public boolean mayBeDenied(Multiaddr address) {
    return connector.mayBeDenied(address);
  }

  /**
   * Whether a peer belongs to the private network. Always true if the host has no private network.
   */
  public boolean isMember(PeerId peer) {
    return network.isMember(peer);
  }

  /** Gracefully closes all connections to a peer in the background. */
  public void disconnect(PeerId peer) {
    host.table().disconnect(peer);
  }

  @Override
  public void protect(PeerId peer, String tag) {
    trimmer.protect(peer, tag);
  }

  @Override
  public void unprotect(PeerId peer, String tag) {
    trimmer.unprotect(peer, tag);
  }

  /**
   * Registers preferred peers, whose connections are trimmed last.
   *
   * @param peers a supplier of the preferred peers, called when connections are to be closed; must
   *     return quickly and not throw
   */
  public void prefer(Supplier<Set<PeerId>> peers) {
    trimmer.prefer(peers);
  }

  /**
   * Returns a future that completes when an older process with the same key is proven to be
   * running. Its value describes that process's location for the operator. The caller should then
   * close this host.
   */
  public CompletableFuture<String> duplicate() {
    return duplicate.found();
  }

  @Override
  public void remember(PeerRecord signed, Duration life) {
    host.store().accept(signed, life);
  }

  public PeerStore peerStore() {
    return host.store();
  }

  @Override
  public void addListener(PeerListener listener) {
    events.add(listener);
  }

  private synchronized void checkOpen() throws DialException {
    if (closed || !started) {
      throw new DialException(Reason.CLOSED, "host is not running");
    }
  }

  /** Gracefully closes all connections, waiting up to the configured timeout. */
  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    listeners.forEach(TcpListener::close);
    maintenance.close();
    host.table().close(host.times().goodbye().plusSeconds(1));
    events.close();
  }
}
