package io.grapevine.starter;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobInterceptor;
import io.grapevine.client.TestJobs;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.Client;
import io.grapevine.starter.settings.JobProperties;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.OutboxProperties;
import io.grapevine.starter.settings.PeerProperties;
import io.grapevine.starter.settings.Role;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.starter.settings.WorkerProperties;
import io.grapevine.storage.jobs.TestSupport;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.contributor.CompositeHealthContributor;
import org.springframework.boot.health.contributor.HealthContributor;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcOperations;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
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

  @Bean
  EmbeddedDefaults grapevineDefaults(
      Environment environment,
      ObjectProvider<DataSource> dataSource,
      @GrapevineDataSource ObjectProvider<DataSource> qualified,
      ObjectProvider<JdbcOperations> templates) {
    // Spring Boot runs the application's migrations before it makes a JdbcTemplate. They must come
    // first, since they may create its schema, and Flyway refuses one that has a foreign table.
    templates.forEach(_ -> {});
    try {
      return new EmbeddedDefaults(
          environment, dataSource.getIfUnique(), qualified.getIfAvailable());
    } catch (IOException unwritable) {
      throw new StartupException(
          "Grapevine cannot create its data directory: %s. Set grapevine.identity.key-file to a file in a writable directory."
              .formatted(unwritable),
          unwritable);
    } catch (SQLException unreachable) {
      throw new StartupException(
          "Grapevine cannot reach the application's database: " + unreachable.getMessage(),
          unreachable);
    }
  }

  /** Submits jobs under the name of the application, which workers can allow or refuse. */
  @Bean
  @ConditionalOnMissingBean(JobClient.class)
  PeerJobClient grapevineJobClient(BeanFactory beans, Environment environment) {
    return newClient(beans, environment);
  }

  private static PeerJobClient newClient(BeanFactory beans, Environment environment) {
    Supplier<PeerJobClient.Parts> parts =
        () ->
            new PeerJobClient.Parts(
                beans.getBean(Peer.class),
                Optional.ofNullable(beans.getBeanProvider(JobTransactions.class).getIfAvailable()),
                beans.getBean(Payloads.class),
                beans.getBean(HandlerCatalog.class),
                beans.getBean(JobProperties.class),
                beans.getBeanProvider(JobInterceptor.class).orderedStream().toList());
    return new PeerJobClient(
        SingletonSupplier.of(parts),
        () -> beans.getBean(ApplicationLifecycle.class).startWorking(),
        clientName(environment));
  }

  private static String clientName(Environment environment) {
    String name = environment.getProperty("spring.application.name", "");
    return Client.isName(name) ? name : "application";
  }

  /** Absent if the application has no database, or several and no primary one. */
  @Bean
  @Lazy(false)
  @Nullable JobTransactions grapevineTransactions(
      ObjectProvider<DataSource> dataSources,
      EmbeddedDefaults defaults,
      OutboxProperties properties,
      Persistence persistence,
      Peer peer) {
    DataSource dataSource = dataSources.getIfUnique();
    if (dataSource == null) {
      return null;
    }
    if (defaults.isStoreInApplicationDatabase()) {
      return new DirectInsertion(dataSource, peer.coordination(), peer.store());
    }

    String storeId = persistence.network().storeId();
    var table = new OutboxTable(dataSource, storeId);
    return new TransactionalOutbox(
        dataSource, table, properties, peer.coordination(), peer.store());
  }

  @Bean
  ApplicationLifecycle grapevineLifecycle(ConfigurableApplicationContext context, Peer peer) {
    // The client looks its peer up late, so Spring must be told to destroy the client's users
    // first.
    context.getBeanFactory().registerDependentBean("grapevinePeer", "grapevineJobClient");
    return new ApplicationLifecycle(context, peer);
  }

  @Bean
  SmartInitializingSingleton grapevineCommitListener(
      ObjectProvider<JobTransactions> jobs, ObjectProvider<TransactionManager> managers) {
    return () ->
        managers.forEach(
            manager -> {
              if (manager instanceof AbstractPlatformTransactionManager configurable) {
                jobs.ifAvailable(it -> configurable.addListener(it.commitListener()));
              }
            });
  }

  /** Copies what handlers log into the logs of their jobs, if the application uses Logback. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "ch.qos.logback.classic.LoggerContext")
  @ConditionalOnBooleanProperty(name = "grapevine.capture-logs", matchIfMissing = true)
  static class LogConfiguration {
    @Bean
    SmartInitializingSingleton grapevineJobLogAppender() {
      return JobLogAppender::install;
    }
  }

  /**
   * A remote worker leaves this to others. The watch has its own client, since the application may
   * replace the bean.
   */
  @Bean
  @Lazy(false)
  @Nullable HandlerWatch grapevineHandlerWatch(
      Peer peer,
      PeerFactory factory,
      HandlerCatalog catalog,
      Persistence persistence,
      ApplicationContext context) {
    return factory.isRequester()
        ? new HandlerWatch(
            peer,
            newClient(context, context.getEnvironment()),
            catalog,
            persistence.network(),
            context.getBean(ApplicationLifecycle.class))
        : null;
  }

  @Bean
  @Lazy(false)
  FailureEvents grapevineFailureEvents(Peer peer, ApplicationContext context) {
    return new FailureEvents(peer.coordination(), context);
  }

  @Bean
  @ConditionalOnBooleanProperty("grapevine.test")
  TestJobs grapevineTestJobs(Peer peer) {
    return () -> TestSupport.makeScheduledJobsDue(peer.backend());
  }

  /** Logs the id and the addresses, which the operator needs to configure other peers. */
  @Bean
  SmartInitializingSingleton grapevineReadyMessage(
      Peer peer, PeerNames names, PeerProperties own, WorkerProperties worker) {
    return () ->
        LOG.info(
            "Grapevine on {} is ready as peer {} at {}. Its handlers {}.",
            names.own(),
            peer.peerId(),
            peer.addresses(),
            own.roles().contains(Role.WORKER)
                ? "share %s slots (grapevine.worker.slots)".formatted(worker.slots())
                : "are off");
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
              PeerHealth.store(peer),
              "worker",
              PeerHealth.worker(peer)));
    }
  }
}
