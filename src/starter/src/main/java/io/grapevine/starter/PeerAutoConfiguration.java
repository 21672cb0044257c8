package io.grapevine.starter;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.directory.KnownWorkTypes;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.schedule.ScheduleGuard;
import io.grapevine.coordination.schedule.ScheduleService;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.files.FileFolder;
import io.grapevine.files.PrivateFiles;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.libp2p.identity.KeyFileException;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.network.membership.Membership;
import io.grapevine.starter.settings.IdentityProperties;
import io.grapevine.starter.settings.JobProperties;
import io.grapevine.starter.settings.LocalMachine;
import io.grapevine.starter.settings.LocalNetworkProperties;
import io.grapevine.starter.settings.NetworkAccessProperties;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.OutboxProperties;
import io.grapevine.starter.settings.PeerProperties;
import io.grapevine.starter.settings.Role;
import io.grapevine.starter.settings.StorageProperties;
import io.grapevine.starter.settings.WorkerProperties;
import io.grapevine.storage.sql.Database;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;

/**
 * Starts a peer in a Spring Boot application, which is either Grapevine's own service or an
 * application that has Grapevine as a dependency. Every bean of the type {@link
 * io.grapevine.work.WorkHandler} and every {@link io.grapevine.client.JobHandler} method becomes
 * one of its work types.
 *
 * <p>The beans share their context with those of the application, so their names begin with {@code
 * grapevine}.
 */
@AutoConfiguration
@ConditionalOnBooleanProperty(name = "grapevine.enabled", matchIfMissing = true)
@EnableConfigurationProperties({
  IdentityProperties.class,
  JobProperties.class,
  LocalNetworkProperties.class,
  NetworkAccessProperties.class,
  NetworkProperties.class,
  OutboxProperties.class,
  PeerProperties.class,
  StorageProperties.class,
  WorkerProperties.class
})
@Import({
  EmbeddedConfiguration.class,
  HandlerConfiguration.class,
  ObservabilityConfiguration.class,
  PeerFactory.class
})
public class PeerAutoConfiguration {

  @Bean
  KeyPair grapevineIdentity(IdentityProperties properties, @Nullable EmbeddedDefaults embedded)
      throws IOException {
    if (embedded != null && !embedded.hasFolder()) {
      return KeyPair.generate(new SecureRandom());
    }
    PrivateFiles.createDirectoryOf(properties.keyFile());
    return KeyFile.loadOrCreate(properties.keyFile());
  }

  @Bean
  Membership grapevineMembership(
      NetworkProperties network,
      NetworkAccessProperties access,
      KeyPair identity,
      IdentityProperties files,
      Persistence persistence,
      @Nullable EmbeddedDefaults embedded,
      Environment environment) {
    if (network.stack() == NetworkProperties.Stack.JVM_LIBP2P) {
      JvmLibp2pSupport.check(network, access, files.keyFile(), environment);
    }
    return MembershipLoader.ofStore(network, files.keyFile(), persistence, embedded != null)
        .orElseGet(() -> MembershipLoader.of(network, identity, files.keyFile()));
  }

  /** Depends on the identity bean, which creates the data directory. */
  @Bean
  @DependsOn("grapevineIdentity")
  Persistence grapevinePersistence(
      StorageProperties properties,
      JobProperties jobs,
      List<ModuleTables> modules,
      IdentityProperties identity,
      PeerProperties own,
      @Nullable EmbeddedDefaults embedded) {
    if (embedded != null && own.roles().contains(Role.REQUESTER)) {
      embedded.requireStoreForJobs();
    }
    // Spool files in the data directory if there is one, since /tmp is often an in-memory tmpfs.
    Path folder =
        embedded != null && !embedded.hasFolder()
            ? null
            : identity.keyFile().toAbsolutePath().resolveSibling("grapevine-spool");
    Persistence persistence =
        Persistence.open(
            properties, jobs, modules, folder, embedded == null ? null : embedded.storePool());
    try {
      if (embedded != null && properties.schema() == null) {
        embedded.requireOwnStore(persistence.network());
      }
      List<Path> files =
          embedded == null
              ? List.of(Path.of(StorageProperties.DEFAULT_FILE))
              : embedded.sqliteFiles();
      files.forEach(persistence::requireNoWorkLeftIn);
      return persistence;
    } catch (RuntimeException foreign) {
      persistence.close();
      throw foreign;
    }
  }

  /** The store closes the database, so Spring must not. */
  @Bean(destroyMethod = "")
  Database grapevineDatabase(Persistence persistence) {
    return persistence.database();
  }

  /** The database closes the folder, so Spring must not. */
  @Bean(destroyMethod = "")
  FileFolder grapevineFileFolder(Persistence persistence) {
    return persistence.database().folder();
  }

  @Bean
  PeerNames grapevinePeerNames(
      PeerProperties properties, KeyPair identity, Persistence persistence) {
    String name = properties.name();
    return persistence.names(identity.peerId(), name == null ? LocalMachine.name() : name);
  }

  @Bean
  Peer grapevinePeer(
      PeerFactory factory,
      KeyPair identity,
      Persistence persistence,
      PeerNames names,
      PeerObservers observers) {
    return factory.start(identity, persistence, names, observers);
  }

  /** The peer closes this service, so Spring must not. */
  @Bean(destroyMethod = "")
  CoordinationService grapevineCoordinationService(Peer peer) {
    return peer.coordination();
  }

  /** The peer closes the store, so Spring must not. */
  @Bean(destroyMethod = "")
  JobReader grapevineJobReader(Peer peer) {
    return peer.store();
  }

  /** The peer closes the ledger, so Spring must not. */
  @Bean(destroyMethod = "")
  OutcomeLedger grapevineOutcomeLedger(Peer peer) {
    return peer.ledger();
  }

  @Bean(destroyMethod = "")
  ScheduleService grapevineSchedules(Peer peer) {
    return peer.schedules();
  }

  /**
   * Starts the schedules after all singletons are created, because the {@link ScheduleGuard} may
   * depend on the peer.
   */
  @Bean
  SmartInitializingSingleton grapevineScheduleStart(
      Peer peer, PeerProperties own, PeerFactory factory, ObjectProvider<ScheduleGuard> guard) {
    return () -> {
      if (factory.isRequester()) {
        peer.startParentWatch();
        if (!own.test()) {
          peer.schedules().start(guard.getIfAvailable(() -> ScheduleGuard.NONE));
        }
      }
    };
  }

  @Bean
  Queues grapevineQueues(Peer peer) {
    return peer.backend().queues();
  }

  @Bean
  KnownWorkTypes grapevineKnownWorkTypes(Peer peer) {
    return peer.workTypes();
  }

  @Bean
  PeerDrain grapevinePeerDrain(Peer peer, LocalNetwork others) {
    List<Callable<Void>> drains = new ArrayList<>(List.of(drain(peer)));
    others.workers().forEach(worker -> drains.add(drain(worker)));
    return new PeerDrain(drains);
  }

  private static Callable<Void> drain(Peer peer) {
    return () -> {
      peer.coordination().drain();
      return null;
    };
  }

  @Bean
  LocalNetwork grapevineLocalNetwork(
      LocalNetworkProperties properties,
      IdentityProperties identity,
      PeerFactory factory,
      Peer peer,
      Persistence persistence)
      throws KeyFileException {
    List<Peer> workers = new ArrayList<>();
    List<Database> databases = new ArrayList<>();
    for (int number = 1; number <= properties.workers(); number++) {
      String name = "worker-" + number;
      // Persist the key, so that the worker keeps its identity across restarts.
      KeyPair key = KeyFile.loadOrCreate(identity.keyFile().resolveSibling(name + ".key"));
      Persistence own = persistence.temporary();
      databases.add(own.database());
      workers.add(factory.startLocalWorker(peer, key, own, name));
    }
    return new LocalNetwork(List.copyOf(workers), List.copyOf(databases));
  }
}
