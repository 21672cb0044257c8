package io.grapevine.starter;

import io.grapevine.client.JobClient;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JournalReader;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.Client;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.contributor.CompositeHealthContributor;
import org.springframework.boot.health.contributor.HealthContributor;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.util.function.SingletonSupplier;

/**
 * What a peer needs inside another application, which owns the process and the web server.
 * Grapevine's own service has a counterpart of this class, which replaces it.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnMissingBean(type = "io.grapevine.service.ServiceConfiguration")
class EmbeddedConfiguration {
  private static final Logger LOG = LoggerFactory.getLogger(EmbeddedConfiguration.class);

  @Bean
  static EmbeddedSettings grapevineSettings(ConfigurableEnvironment environment) {
    return new EmbeddedSettings(environment);
  }

  /** Submits jobs under the name of the application, which workers can allow or refuse. */
  @Bean
  @ConditionalOnMissingBean(JobClient.class)
  PeerJobClient grapevineJobClient(
      ObjectProvider<CoordinationService> service,
      ObjectProvider<JournalReader> journal,
      PeerNames names,
      Environment environment) {
    String name = environment.getProperty("spring.application.name", "");
    return new PeerJobClient(
        SingletonSupplier.of(service::getObject),
        SingletonSupplier.of(journal::getObject),
        names,
        Client.isName(name) ? name : "application");
  }

  /** Logs the id and the addresses, which the operator needs to configure other peers. */
  @Bean
  SmartInitializingSingleton grapevineReadyMessage(Peer peer, PeerNames names) {
    return () ->
        LOG.info("{} is ready as peer {} at {}", names.own(), peer.peerId(), peer.addresses());
  }

  /** A duplicate leaves the network. The application goes on, and can still read its jobs. */
  @Bean
  @Lazy(false)
  DuplicatePeerShutdown grapevineDuplicatePeerShutdown(Peer peer) {
    return new DuplicatePeerShutdown(
        peer,
        () -> {
          peer.coordination().close();
          peer.network().close();
        });
  }

  /** Adds the component {@code grapevine} to the health of an application that has Actuator. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthContributor.class)
  @ConditionalOnBooleanProperty(name = "management.health.grapevine.enabled", matchIfMissing = true)
  static class HealthConfiguration {
    @Bean
    HealthContributor grapevineHealthContributor(Peer peer, NetworkProperties network) {
      return CompositeHealthContributor.fromMap(
          Map.of(
              "loop",
              PeerHealth.loop(peer),
              "network",
              PeerHealth.network(peer, network),
              "store",
              PeerHealth.store(peer)));
    }
  }
}
