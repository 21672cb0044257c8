package io.grapevine.service;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.directory.KnownWorkTypes;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.schedule.ScheduleService;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.files.FileFolder;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.network.membership.Membership;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.DashboardMode;
import io.grapevine.rest.access.LoginStore;
import io.grapevine.service.doctor.DoctorConfiguration;
import io.grapevine.service.settings.HttpProperties;
import io.grapevine.starter.Peer;
import io.grapevine.starter.settings.IdentityProperties;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.PeerProperties;
import io.grapevine.storage.sql.Database;
import jakarta.validation.Validator;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Function;
import org.apache.catalina.webresources.TomcatURLStreamHandlerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.web.server.WebServer;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ComponentScan;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.io.ClassPathResource;

/**
 * The web UI and REST API for a peer embedded in another application. The {@code dashboard} module
 * loads this class in an isolated class loader with a separate copy of Spring, so Spring container
 * types must not cross that boundary.
 */
@EnableAutoConfiguration
@ComponentScan("io.grapevine.rest")
@EnableConfigurationProperties(HttpProperties.class)
@Import(DoctorConfiguration.class)
public final class DashboardService {
  private static final Logger LOG = LoggerFactory.getLogger(DashboardService.class);

  private static final List<Class<?>> PEER_BEANS =
      List.of(
          CoordinationService.class,
          Database.class,
          IdentityProperties.class,
          JobReader.class,
          Membership.class,
          NetworkProperties.class,
          OutcomeLedger.class,
          Peer.class,
          PeerNames.class,
          PeerProperties.class,
          Queues.class,
          ScheduleService.class,
          FileFolder.class,
          WorkCatalog.class,
          KnownWorkTypes.class);

  /**
   * System properties that Tomcat and Spring Boot set during startup, and that are restored
   * afterwards.
   */
  private static final List<String> RESTORED =
      List.of("catalina.base", "catalina.home", "catalina.useNaming", "java.awt.headless");

  /**
   * Starts the web server. Closing the result leaves the peer running.
   *
   * @param beans looks up the peer's beans by type
   */
  public static Closeable start(Map<String, Object> settings, Function<Class<?>, Object> beans)
      throws IOException {
    var application = new SpringApplication(DashboardService.class);
    application.setEnvironment(environment(settings));
    // Remove Spring Boot's default listeners, which would set up logging again and read the
    // application's configuration files.
    application.setListeners(List.of());
    application.setInitializers(List.of());
    application.addInitializers(
        context ->
            PEER_BEANS.forEach(
                type ->
                    context.getBeanFactory().registerSingleton(type.getName(), beans.apply(type))));
    application.setRegisterShutdownHook(false);
    application.setLogStartupInfo(false);
    // A JVM has only one URL stream handler factory, and the application's Tomcat needs to register
    // it.
    TomcatURLStreamHandlerFactory.disable();

    var before = (Properties) System.getProperties().clone();
    try {
      ConfigurableApplicationContext context = application.run();
      explainLogin(context);
      return context;
    } finally {
      RESTORED.forEach(name -> System.getProperties().compute(name, (_, _) -> before.get(name)));
    }
  }

  /**
   * Creates an environment without system properties or environment variables, because those are
   * meant for the host application.
   */
  private static ConfigurableEnvironment environment(Map<String, Object> settings)
      throws IOException {
    Map<String, Object> all = new HashMap<>(settings);
    // An open browser tab must not delay the application's shutdown.
    all.put("server.shutdown", "immediate");
    // Health and meters belong to the application's own Actuator.
    all.put("management.endpoints.access.max-permitted", "none");
    var environment = new AbstractEnvironment() {};
    environment.getPropertySources().addLast(new MapPropertySource("dashboard", all));
    new YamlPropertySourceLoader()
        .load("service", new ClassPathResource("application.yaml"))
        .forEach(environment.getPropertySources()::addLast);
    return environment;
  }

  /** Logs neither the key nor a link, because other users may be able to read the log. */
  private static void explainLogin(ApplicationContext context) {
    WebServer server = requireNonNull(((WebServerApplicationContext) context).getWebServer());
    String address =
        ReadyMessage.address(context.getEnvironment(), String.valueOf(server.getPort()));
    LOG.info(
        "The dashboard is at {}/. Log in with the key in the file {}",
        address,
        context.getBean(Access.class).keyFile());
  }

  @Bean
  LoginStore loginStore(Database database) {
    database.migrate("service");
    return LoginStore.open(database);
  }

  @Bean
  static Validator requestValidator() {
    return ServiceSettingsCheck.validator();
  }

  @Bean
  DashboardMode dashboardMode() {
    return new DashboardMode();
  }
}
