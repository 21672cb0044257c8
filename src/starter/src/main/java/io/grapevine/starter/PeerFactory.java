package io.grapevine.starter;

import io.grapevine.coordination.CallbackAdmission;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.coordination.machine.LoadProbe;
import io.grapevine.coordination.machine.MachineLoad;
import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.coordination.peer.PeerComponentsBuilder;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.coordination.peer.Schedules;
import io.grapevine.files.FileFolder;
import io.grapevine.job.Version;
import io.grapevine.job.WorkType;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.libp2p.discovery.Discovery;
import io.grapevine.libp2p.discovery.DiscoveryConfig;
import io.grapevine.libp2p.gossip.config.GossipConfig;
import io.grapevine.libp2p.gossip.config.MeshSizes;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.HostConfig;
import io.grapevine.libp2p.host.Relaying;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.pubsub.PubSub;
import io.grapevine.network.Libp2pJobNetwork;
import io.grapevine.network.NetworkConfig;
import io.grapevine.network.PeerNetwork;
import io.grapevine.network.PeerPermissions;
import io.grapevine.network.StackProvider;
import io.grapevine.network.Topics;
import io.grapevine.network.WorkTypeDirectory;
import io.grapevine.network.ledgersync.LedgerSync;
import io.grapevine.network.membership.Membership;
import io.grapevine.starter.handlers.OptionWarnings;
import io.grapevine.starter.settings.JobProperties;
import io.grapevine.starter.settings.NetworkAccessProperties;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.PeerProperties;
import io.grapevine.starter.settings.Role;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.starter.settings.WorkerProperties;
import io.grapevine.storage.backend.SqlBackend;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.echo.EchoHandler;
import io.grapevine.work.runner.Availability;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.HandlerRunner;
import io.grapevine.work.runner.RunnerConfig;
import io.grapevine.worker.WorkerConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;

/** Starts peers from the settings. */
final class PeerFactory {
  private static final Logger LOG = LoggerFactory.getLogger(PeerFactory.class);

  private final PeerProperties peer;
  private final NetworkProperties network;
  private final NetworkAccessProperties access;
  private final @Nullable CallbackFactory callbackFactory;
  private final Membership membership;
  private final JobProperties jobs;
  private final WorkerProperties worker;
  private final HandlerCatalog catalog;
  private final List<PeerExtension> extensions;
  private final boolean isEmbedded;
  private final boolean hasStoreForJobs;

  private final LoadProbe probe = new MachineLoad();

  /**
   * A peer's addresses and discovery settings.
   *
   * @param announce addresses to announce instead of the listen addresses; may be empty
   * @param isFirst true for the main peer, false for an additional worker in the same process
   */
  private record Location(
      List<Multiaddr> listen,
      List<Multiaddr> announce,
      DiscoveryConfig discovery,
      boolean isFirst) {}

  PeerFactory(
      PeerProperties peer,
      NetworkProperties network,
      NetworkAccessProperties access,
      @Nullable CallbackFactory callbackFactory,
      Membership membership,
      JobProperties jobs,
      WorkerProperties worker,
      HandlerCatalog catalog,
      List<PeerExtension> extensions,
      @Nullable EmbeddedDefaults embedded) {
    this.isEmbedded = embedded != null;
    this.hasStoreForJobs = embedded == null || embedded.hasStoreForJobs();
    this.peer = peer;
    this.network = network;
    this.access = access;
    this.callbackFactory = callbackFactory;
    this.membership = membership;
    this.jobs = jobs;
    this.worker = worker;
    this.catalog = catalog;
    this.extensions = extensions;
  }

  /**
   * Starts the peer of this process.
   *
   * @throws StartupException if a setting is invalid, or if the peer cannot listen
   */
  Peer start(KeyPair identity, Persistence persistence, PeerNames names, PeerObservers observers) {
    Set<Role> roles = EnumSet.copyOf(peer.roles());
    if (isRequester()) {
      roles.add(Role.REQUESTER);
    }
    enabledTypes()
        .forEach(
            it ->
                OptionWarnings.log(catalog.handler(it.type()).orElseThrow(), isRequester(), jobs));
    membership.useOutsideAddresses(
        network.outsideAddresses().isEmpty() ? network.announce() : network.outsideAddresses());
    List<Multiaddr> bootstrap =
        network.bootstrap().isEmpty() ? membership.bootstrapAddresses() : network.bootstrap();
    Location location =
        new Location(
            network.listen(), network.announce(), discovery(bootstrap, network.mdns()), true);
    return start(identity, persistence, names, location, roles, observers);
  }

  /** Starts a worker that listens on loopback and joins this process's main peer. */
  Peer startLocalWorker(Peer first, KeyPair identity, Persistence persistence, String name) {
    List<Multiaddr> bootstrap =
        first.addresses().stream()
            .map(address -> address.withPeer(first.peerId().toMultihash()))
            .toList();
    return start(
        identity,
        persistence,
        persistence.names(identity.peerId(), name),
        new Location(
            List.of(Multiaddr.ofTcp(InetAddress.getLoopbackAddress(), 0)),
            List.of(),
            discovery(bootstrap, false),
            false),
        Set.of(Role.WORKER),
        PeerObservers.NONE);
  }

  /**
   * Starts a peer. Discovery starts last, so that all protocols are registered before it dials
   * others.
   */
  private Peer start(
      KeyPair identity,
      Persistence persistence,
      PeerNames names,
      Location location,
      Set<Role> roles,
      PeerObservers observers) {
    WorkerConfig work =
        worker.toConfig(
            names.own(),
            roles.contains(Role.WORKER) ? offerableTypes() : Collections.emptySortedMap(),
            catalog::defaults);
    names.heardAttributes(identity.peerId(), work.attributes());
    SqlBackend backend = openBackend(persistence, names);
    boolean keepsLedger = roles.contains(Role.REQUESTER);
    PeerPermissions permissions = permissions(persistence, identity.peerId(), location);
    OutcomeLedger ledger = persistence.ledger(permissions);

    PeerNetwork peers = listen(identity, location, observers);
    Swarm host = peers.host();
    InstantSource clock = persistence.database().clock();
    FileFolder folder = persistence.database().folder();
    var limits = new NetworkConfig(folder, permissions, keepsLedger);
    var exchange = new Libp2pJobNetwork(peers, limits, observers.network(), observers.tracing());
    HandlerRunner runner = runner(work, folder, identity.peerId(), observers);
    runner.setStarting(isEmbedded && location.isFirst());
    CallbackAdmission callbacks = callbacks(backend, host, roles);
    PeerCoordination coordination =
        PeerCoordination.start(
            PeerComponentsBuilder.builder()
                .network(exchange)
                .store(backend.jobs())
                .ledger(ledger)
                .catalog(catalog)
                .worker(work)
                .runner(runner)
                .bounds(jobs.toConfig(roles.contains(Role.REQUESTER), backend.jobs().isDurable()))
                .listeners(observers.coordination())
                .probe(probe)
                .clock(new MonotonicClock(clock))
                .random(new SecureRandom())
                .version(Version.CURRENT)
                .names(names)
                .results(persistence.results(identity.peerId()))
                .tracing(observers.tracing())
                .callbacks(callbacks)
                .build());
    folder.addPeer(coordination::usesFilesOf);
    Schedules schedules = new Schedules(backend.schedules(), coordination, clock);

    LedgerSync ledgerSync =
        keepsLedger
            ? LedgerSync.start(
                peers,
                ledger,
                permissions::isRestricted,
                new MonotonicClock(clock),
                observers.network())
            : null;
    if (host instanceof Host own) {
      membership.serve(own, names);
    } else {
      membership.useNames(names);
    }
    Peer started =
        new Peer(
            peers,
            coordination,
            schedules,
            new WorkTypeDirectory(
                host, enabledTypes(), coordination::workers, permissions, observers.network()),
            backend,
            callbacks,
            ledger,
            ledgerSync,
            limits);
    extensions.forEach(extension -> extension.install(started));
    peers.discovery().ifPresent(discovery -> discover(discovery, location, roles, observers));
    if (persistence.isShared()) {
      Map<PeerId, List<Multiaddr>> others =
          persistence.network().exchangeAddresses(identity.peerId(), host.addresses());
      peers.discovery().ifPresent(discovery -> others.forEach(discovery::introduce));
    }
    return started;
  }

  /**
   * Creates the peer's permissions. In an application's network, only peers that hold a lease in
   * the store have full rights.
   */
  private PeerPermissions permissions(Persistence persistence, PeerId self, Location location) {
    if (!location.isFirst() || !membership.isInstance()) {
      return new PeerPermissions(self, membership, null);
    }
    return new PeerPermissions(
        self,
        membership,
        () -> {
          membership.refresh();
          return persistence.network().livingPeers();
        });
  }

  /**
   * Whether this peer submits, schedules and claims jobs. True for every instance of an
   * application.
   */
  boolean isRequester() {
    return (isEmbedded && membership.isInstance() && hasStoreForJobs)
        || peer.roles().contains(Role.REQUESTER);
  }

  /** Returns the types that the worker's settings can select, each with its concurrency. */
  private SortedMap<WorkType, Integer> offerableTypes() {
    SortedMap<WorkType, Integer> types = new TreeMap<>(catalog.concurrency());
    if (worker.workTypes().isEmpty()) {
      types.keySet().removeIf(type -> !catalog.handler(type).orElseThrow().isOfferedByDefault());
    } else if (!isEmbedded) {
      types.keySet().forEach(this::warnIfLeftOut);
    }
    return types;
  }

  /**
   * Warns if a configured type is missing from {@code grapevine.worker.work-types}. The user may
   * not know about that list, because {@code grapevine work} sets it automatically.
   */
  private void warnIfLeftOut(WorkType type) {
    WorkHandler handler = catalog.handler(type).orElseThrow();
    if (handler.isOfferedByDefault()
        && !(handler instanceof EchoHandler)
        && !worker.workTypes().contains(type)) {
      String chosen =
          worker.workTypes().stream().map(WorkType::name).collect(Collectors.joining(","));
      LOG.warn(
          "The work type {} is configured, but this worker offers only {}. To offer it too, add"
              + " --grapevine.worker.work-types={},{}",
          type,
          chosen,
          chosen,
          type);
    }
  }

  private List<WorkTypeDescription> enabledTypes() {
    return catalog.all().stream()
        .filter(it -> worker.workTypes().isEmpty() || worker.workTypes().contains(it.type()))
        .toList();
  }

  private SqlBackend openBackend(Persistence persistence, PeerNames names) {
    SqlBackend backend =
        persistence.jobs(names.self(), it -> membership.payeeOf(it).withOwnPool(names.poolOf(it)));
    try {
      backend.requireOneNetwork(membership.keys().stream().map(PreSharedKey::fingerprint).toList());
    } catch (StoreException foreign) {
      backend.close(); // Release the lease, which would block the legitimate peers from starting.
      throw foreign;
    }
    return backend;
  }

  private CallbackAdmission callbacks(SqlBackend backend, Swarm host, Set<Role> roles) {
    return callbackFactory == null
        ? CallbackAdmission.NONE
        : callbackFactory.create(backend, host, roles.contains(Role.REQUESTER));
  }

  private void discover(
      Discovery discovery, Location location, Set<Role> roles, PeerObservers observers) {
    if (roles.contains(Role.REQUESTER)) {
      catalog.concurrency().keySet().forEach(type -> discovery.want(Topics.offers(type)));
    }
    if (location.isFirst()) {
      discovery.useAddressBook(membership::addresses);
    }
    discovery.start(observers.network()::peerDialled);
  }

  /**
   * Starts the libp2p stack. Additional in-process workers always use Grapevine's own
   * implementation.
   */
  private PeerNetwork listen(KeyPair identity, Location location, PeerObservers observers) {
    try {
      if (location.isFirst() && network.stack() == NetworkProperties.Stack.JVM_LIBP2P) {
        var addresses =
            new StackProvider.Addresses(
                location.listen(), location.announce(), location.discovery().bootstrap());
        return JvmLibp2pSupport.provider().start(identity, addresses, Version.AGENT);
      }
      return startOwnStack(identity, location, observers);
    } catch (MalformedException wrong) {
      throw new StartupException(
          "grapevine.network.listen contains an address on which a peer cannot listen: "
              + wrong.getMessage(),
          wrong);
    } catch (IOException occupied) {
      throw new StartupException(
          "This peer cannot listen at %s: %s. Free the port, or set grapevine.network.listen."
              .formatted(location.listen(), occupied.getMessage()),
          occupied);
    }
  }

  private PeerNetwork startOwnStack(KeyPair identity, Location location, PeerObservers observers)
      throws IOException {
    Host host =
        Host.builder()
            .keyPair(identity)
            .listenAddresses(location.listen())
            .agentVersion(Version.AGENT)
            .deniedNetworks(access.deniedNetworks())
            .network(membership)
            // Act as a relay only in a private network. In an open one, anyone could use the relay.
            .relaying(membership.isPrivate() ? Relaying.CLIENT_AND_RELAY : Relaying.CLIENT)
            .observer(observers.network())
            .build();
    host.start();
    if (!location.announce().isEmpty()) {
      host.announceAddresses(location.announce());
    }
    LOG.debug("Peer {} is listening on {}; {}", host.peerId(), host.addresses(), host.limits());
    PubSub pubSub = PubSub.start(host, gossip(), observers.network());
    Discovery discovery = new Discovery(host, pubSub::subscribers, location.discovery());
    return new PeerNetwork(host, pubSub, Optional.of(discovery));
  }

  /**
   * Configures GossipSub. Unknown topics are ignored, since untrusted peers could use them to
   * exhaust memory.
   *
   * <p>The mesh degree is 4 instead of the specification's 6, because every mesh member receives a
   * copy of every outcome. The specification assumes thousands of peers; among dozens, a publisher
   * reaches most of them directly.
   */
  private static GossipConfig gossip() {
    return GossipConfig.DEFAULT
        .withMesh(new MeshSizes(4, 3, 6, 2, 1))
        .withTopicFilter(Topics::isKnown);
  }

  private HandlerRunner runner(
      WorkerConfig work, FileFolder folder, PeerId self, PeerObservers observers) {
    return new HandlerRunner(
        catalog,
        work.concurrency(),
        RunnerConfig.of(
            folder, self, work.sharedSlots() > 0 ? work.sharedSlots() : work.processors()),
        work.concurrency().isEmpty() ? Availability.always() : worker.availability(),
        observers.tracing());
  }

  /**
   * Discovery stops at the low watermark of the connection manager, so that it does not dial peers
   * that would be trimmed again.
   */
  private DiscoveryConfig discovery(List<Multiaddr> bootstrap, boolean mdns) {
    if (mdns && !ClassUtils.isPresent("javax.jmdns.JmDNS", Discovery.class.getClassLoader())) {
      throw new StartupException(
          "grapevine.network.mdns needs the library org.jmdns:jmdns. Add it to the dependencies, or"
              + " remove the setting.");
    }
    try {
      return new DiscoveryConfig(bootstrap, mdns, HostConfig.DEFAULT.trimming().downTo());
    } catch (IllegalArgumentException wrong) {
      throw new StartupException(
          "grapevine.network.bootstrap is invalid: " + wrong.getMessage(), wrong);
    }
  }
}
