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
 * Configuration that applies only when Grapevine runs as a standalone process: it logs its address,
 * publishes the address for the command line, and may exit the JVM. {@code EmbeddedConfiguration}
 * is the counterpart for a peer inside another application.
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

  /** The liveness group refers to this indicator by its bean name. */
  @Bean("loop")
  HealthIndicator loopHealth(Peer peer) {
    return PeerHealth.loop(peer);
  }

  /** The readiness group refers to this indicator by its bean name. */
  @Bean("network")
  HealthIndicator networkHealth(Peer peer, NetworkProperties network) {
    return PeerHealth.network(peer, network);
  }

  /**
   * This indicator is not part of readiness, because all requesters that share a database would be
   * taken out of service at the same time. Instead they stay reachable, and requests that need the
   * store get 503 with {@code Retry-After}.
   */
  @Bean("store")
  HealthIndicator storeHealth(Peer peer) {
    return PeerHealth.store(peer);
  }

  /**
   * This indicator is excluded from liveness and readiness, because a peer with an unhealthy worker
   * still serves clients and recovers automatically.
   */
  @Bean("worker")
  HealthIndicator workerHealth(Peer peer) {
    return PeerHealth.worker(peer);
  }
}
