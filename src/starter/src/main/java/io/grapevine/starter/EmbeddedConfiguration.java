package io.grapevine.starter;

import io.grapevine.client.GrapevineDataSource;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobInterceptor;
import io.grapevine.client.TestJobs;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.Client;
import io.grapevine.starter.handlers.FailureEvents;
import io.grapevine.starter.handlers.JobLogAppender;
import io.grapevine.starter.handlers.PeerJobClient;
import io.grapevine.starter.payloads.Payloads;
import io.grapevine.starter.settings.JobProperties;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.OutboxProperties;
import io.grapevine.starter.settings.PeerProperties;
import io.grapevine.starter.settings.Role;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.starter.settings.WorkerProperties;
import io.grapevine.starter.transactions.DirectInsertion;
import io.grapevine.starter.transactions.JobTransactions;
import io.grapevine.starter.transactions.OutboxTable;
import io.grapevine.starter.transactions.TransactionalOutbox;
import io.grapevine.starter.transactions.WithoutDatabase;
import io.grapevine.storage.backend.TestSupport;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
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
 * Configures a peer that is embedded in another application, which owns the process and the web
 * server. Grapevine's standalone service replaces this class with its own configuration.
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
    // Force the application's migrations to run first: Spring Boot runs them before it creates a
    // JdbcTemplate. They may create the application's schema, and Flyway rejects a schema that
    // already contains an unknown table.
    templates.forEach(_ -> {});
    try {
      return new EmbeddedDefaults(
          environment, dataSource.getIfUnique(), qualified.getIfAvailable(), dataSource);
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

  /** The client submits jobs under the application's name, which workers can allow or deny. */
  @Bean
  @ConditionalOnMissingBean(JobClient.class)
  PeerJobClient grapevineJobClient(BeanFactory beans, Environment environment) {
    return newClient(beans, environment);
  }

  private static PeerJobClient newClient(BeanFactory beans, Environment environment) {
    Supplier<PeerJobClient.Parts> parts =
        () ->
            new PeerJobClient.Parts(
                beans.getBean(Peer.class).coordination(),
                beans.getBean(Peer.class).backend().queues(),
                beans.getBean(Peer.class).schedules(),
                beans.getBean(JobTransactions.class),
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

  @Bean
  @Lazy(false)
  JobTransactions grapevineTransactions(
      ObjectProvider<DataSource> dataSources,
      EmbeddedDefaults defaults,
      OutboxProperties properties,
      Persistence persistence,
      Peer peer) {
    DataSource dataSource = dataSources.getIfUnique();
    if (dataSource == null) {
      return new WithoutDatabase(peer.coordination());
    }
    if (defaults.isStoreInApplicationDatabase()) {
      return new DirectInsertion(dataSource, peer.coordination(), peer.backend().intake());
    }

    String storeId = persistence.network().storeId();
    var table = new OutboxTable(dataSource, storeId);
    return new TransactionalOutbox(
        dataSource,
        table,
        properties,
        peer.coordination(),
        peer.store(),
        peer.backend().intake().relay());
  }

  @Bean
  ApplicationLifecycle grapevineLifecycle(ConfigurableApplicationContext context, Peer peer) {
    // The client resolves its peer lazily, so declare the dependency explicitly. Spring then
    // destroys the client's users before the peer and the outbox.
    context.getBeanFactory().registerDependentBean("grapevinePeer", "grapevineJobClient");
    context.getBeanFactory().registerDependentBean("grapevineTransactions", "grapevineJobClient");
    return new ApplicationLifecycle(context, peer);
  }

  @Bean
  SmartInitializingSingleton grapevineTransactionListener(
      JobTransactions jobs, ObjectProvider<TransactionManager> managers) {
    return () ->
        managers.forEach(
            manager -> {
              if (manager instanceof AbstractPlatformTransactionManager configurable) {
                configurable.addListener(jobs.listener());
              }
            });
  }

  /** Copies the handlers' log output into their jobs' logs, if the application uses Logback. */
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
   * Returns null on a remote worker, since only requesters manage schedules. The {@link
   * HandlerWatch} has its own client, because the application may replace the client bean.
   */
  @Bean
  @Lazy(false)
  @Nullable HandlerWatch grapevineHandlerWatch(
      Peer peer,
      PeerFactory factory,
      HandlerCatalog catalog,
      Persistence persistence,
      ApplicationContext context) {
    if (!factory.isRequester()) {
      HandlerWatch.requireNoSchedules(catalog);
      return null;
    }
    return new HandlerWatch(
        peer,
        newClient(context, context.getEnvironment()),
        catalog,
        persistence.network(),
        context.getBean(ApplicationLifecycle.class));
  }

  @Bean
  FailureEvents grapevineFailureEvents(ApplicationContext context) {
    return new FailureEvents(() -> context.getBean(Peer.class).coordination(), context);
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

  /**
   * Disconnects a peer with a duplicate identity. The application keeps running and can still read
   * its jobs.
   */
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

  /** Adds a {@code grapevine} health component if the application has Actuator. */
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
