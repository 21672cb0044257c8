package io.grapevine.rest.server;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.apache.catalina.connector.Connector;
import org.apache.coyote.ProtocolHandler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.tomcat.TomcatProtocolHandlerCustomizer;
import org.springframework.boot.tomcat.TomcatWebServer;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.PortInUseException;
import org.springframework.boot.web.server.Ssl;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/**
 * Makes a peer that listens on {@code 127.0.0.1} also listen on {@code ::1}, and vice versa.
 * Clients try both addresses for {@code localhost}, so another local user could steal their keys by
 * binding the same port on the other address. This is not needed with TLS, because that user would
 * not have the certificate.
 */
final class SecondLoopback implements WebServerFactoryCustomizer<TomcatServletWebServerFactory> {
  private static final Logger LOG = LoggerFactory.getLogger(SecondLoopback.class);
  private static final InetAddress IPV4 = InetAddress.ofLiteral("127.0.0.1");
  private static final InetAddress IPV6 = InetAddress.ofLiteral("::1");

  private @Nullable TomcatServletWebServerFactory factory;

  @Override
  public void customize(TomcatServletWebServerFactory service) {
    factory = service;
  }

  /**
   * Adds the second connector once the first is listening, since an ephemeral port is not known
   * earlier.
   *
   * @throws PortInUseException if another program has bound the configured port on the other
   *     address
   */
  @EventListener
  @Order(Ordered.HIGHEST_PRECEDENCE)
  void listen(WebServerInitializedEvent listening) {
    TomcatServletWebServerFactory first = factory;
    if (first == null
        || Ssl.isEnabled(first.getSsl())
        || !(IPV4.equals(first.getAddress()) || IPV6.equals(first.getAddress()))
        || listening.getApplicationContext().getServerNamespace() != null
        || !(listening.getWebServer() instanceof TomcatWebServer server)) {
      return;
    }
    InetAddress other = first.getAddress() instanceof Inet4Address ? IPV6 : IPV4;
    if (!exists(other)) {
      return;
    }
    Connector connector = copyConnector(first, other, server.getPort());
    try {
      server.getTomcat().getService().addConnector(connector);
    } catch (IllegalArgumentException taken) {
      server.getTomcat().getService().removeConnector(connector);
      if (first.getPort() != 0) {
        throw new PortInUseException(server.getPort(), taken);
      }
      LOG.warn(
          "Another program is listening on this peer's port on {}. Connect to the peer by its IP"
              + " address, not by the name localhost.",
          other.getHostAddress());
    }
  }

  /**
   * Whether this address can be bound. If a machine or container lacks IPv6, no other user can
   * listen on it either.
   */
  private static boolean exists(InetAddress address) {
    try (var _ = new ServerSocket(0, 1, address)) {
      return true;
    } catch (IOException absent) {
      return false;
    }
  }

  @SuppressWarnings("unchecked") // Spring Boot's own customizers accept any handler of HTTP.
  private static Connector copyConnector(
      TomcatServletWebServerFactory first, InetAddress address, int port) {
    Connector connector = new Connector(HttpProtocol.class.getName());
    connector.setThrowOnFailure(true);
    connector.setPort(port);
    connector.setProperty("address", address.getHostAddress());
    connector.setProperty("bindOnInit", "false");
    for (var customizer : first.getProtocolHandlerCustomizers()) {
      ((TomcatProtocolHandlerCustomizer<ProtocolHandler>) customizer)
          .customize(connector.getProtocolHandler());
    }
    first.getConnectorCustomizers().forEach(customizer -> customizer.customize(connector));
    return connector;
  }
}
