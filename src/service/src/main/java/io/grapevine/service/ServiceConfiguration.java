package io.grapevine.service;

import io.grapevine.rest.access.LoginStore;
import io.grapevine.service.doctor.DoctorConfiguration;
import io.grapevine.starter.DuplicatePeerShutdown;
import io.grapevine.starter.ModuleTables;
import io.grapevine.starter.Peer;
import io.grapevine.starter.PeerHealth;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.storage.sql.Database;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * What Grapevine does only as a service with a process of its own: it prints where it listens, lets
 * the command line find it, and may end the process. {@code EmbeddedConfiguration} is the
 * counterpart for a peer inside another application.
 */
@Configuration(proxyBeanMethods = false)
@Import({
  AddressPublisher.class,
  CallbackConfiguration.class,
  DoctorConfiguration.class,
  EndpointConfiguration.class,
  ReadyMessage.class,
  WorkerWarnings.class
})
public class ServiceConfiguration {
  @Bean
  ModuleTables serviceTables() {
    return new ModuleTables("service");
  }

  @Bean
  LoginStore loginStore(Database database) {
    return LoginStore.open(database);
  }

  @Bean
  DuplicatePeerShutdown duplicatePeerShutdown(Peer peer, ApplicationContext context) {
    return new DuplicatePeerShutdown(
        peer, () -> System.exit(SpringApplication.exit(context, () -> 1)));
  }

  /** The liveness group includes this indicator by its name. */
  @Bean("loop")
  HealthIndicator loopHealth(Peer peer) {
    return PeerHealth.loop(peer);
  }

  /** The readiness group includes this indicator by its name. */
  @Bean("network")
  HealthIndicator networkHealth(Peer peer, NetworkProperties network) {
    return PeerHealth.network(peer, network);
  }

  /**
   * This indicator is not part of readiness, because all requesters that share a database would be
   * taken out of service at once. They stay reachable, and answer with 503 and {@code Retry-After}
   * where they need the store.
   */
  @Bean("store")
  HealthIndicator storeHealth(Peer peer) {
    return PeerHealth.store(peer);
  }

  /**
   * This indicator is in no probe, because the peer still serves clients, and recovers by itself.
   */
  @Bean("worker")
  HealthIndicator workerHealth(Peer peer) {
    return PeerHealth.worker(peer);
  }
}
