package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.PeerHttp;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.rest.QuietHttpProtocol;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.AccessRules;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.connector.Connector;
import org.apache.tomcat.util.threads.VirtualThreadExecutor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.stereotype.Component;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** Forwards HTTP calls to other peers, and accepts those that other peers forward. */
@Configuration(proxyBeanMethods = false)
class ForwardedCallsConfiguration {

  @Bean
  Callers callers(Access access, AccessRules rules, CoordinationService service) {
    return new Callers(access, rules, service.names().self());
  }

  @Bean
  BatchKinds batchKinds(ObjectProvider<BatchKind> kinds) {
    return new BatchKinds(kinds.orderedStream().toList());
  }

  @Bean
  RequesterForwarding requesterForwarding(
      CoordinationService service,
      NetworkMembers members,
      PeerHttp peers,
      Callers callers,
      BatchKinds kinds,
      RestProperties properties) {
    return new RequesterForwarding(service, members, peers, callers, kinds, properties);
  }

  @Bean
  WebMvcConfigurer jobGate(
      CoordinationService service,
      PeerHttp peers,
      Callers callers,
      RequesterForwarding forwarding,
      BatchKinds kinds,
      ForwardedCallsConnector connector,
      RestProperties properties,
      @Value("${server.servlet.context-path:}") String contextPath) {
    peers.serve(connector.socket, contextPath.replaceAll("/+$", ""));
    return new WebMvcConfigurer() {
      @Override
      public void addInterceptors(InterceptorRegistry registry) {
        registry
            .addInterceptor(new JobGate(service, callers, forwarding, properties.waitMax()))
            .addPathPatterns(JobController.PATH + "/{id}/**")
            .addPathPatterns(kinds.pathPatterns());
      }
    };
  }

  /**
   * Has the web server listen on a Unix domain socket for calls that other peers forward. Only this
   * user can enter its directory, and the user's other programs lack the {@link
   * io.grapevine.coordination.TunnelSecret}. So no client can pose as a peer.
   */
  @Component
  static final class ForwardedCallsConnector
      implements WebServerFactoryCustomizer<TomcatServletWebServerFactory> {
    final Path socket;
    private final String owner;

    ForwardedCallsConnector() {
      try {
        Path directory = Files.createTempDirectory("grapevine-");
        directory.toFile().deleteOnExit(); // The web server deletes the socket.
        socket = directory.resolve("http");
        owner = Files.getOwner(directory).getName();
      } catch (IOException full) {
        throw new UncheckedIOException(
            "The directory for temporary files cannot be written. Set java.io.tmpdir.", full);
      }
    }

    @Override
    public void customize(TomcatServletWebServerFactory factory) {
      Connector connector = new Connector(new QuietHttpProtocol());
      // Tomcat deletes the file of a socket twice, with a warning, unless it binds the socket
      // early.
      // Spring Boot forbids that just before it initialises the connectors.
      connector.addLifecycleListener(
          event -> {
            if (event.getType().equals(Lifecycle.BEFORE_INIT_EVENT)) {
              connector.setProperty("bindOnInit", "true");
            }
          });
      connector.setPort(0);
      connector.setProperty("unixDomainSocketPath", socket.toString());
      connector.setProperty("unixDomainSocketPathPermissions", "rw-------");
      // Tomcat expects user.name otherwise, which is "?" for a user that has only a number.
      connector.setProperty("unixDomainSocketParentOwner", owner);
      // A stream between peers carries one call.
      connector.setProperty("maxKeepAliveRequests", "1");
      connector.getProtocolHandler().setExecutor(new VirtualThreadExecutor("grapevine-forwarded-"));
      factory.addAdditionalConnectors(connector);
    }
  }
}
