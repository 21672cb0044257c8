package io.grapevine.rest.jobs;

import io.grapevine.coordination.machine.TemporaryFolders;
import io.grapevine.os.OperatingSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.connector.Request;
import org.apache.coyote.http11.Http11NioProtocol;
import org.apache.tomcat.util.threads.VirtualThreadExecutor;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.stereotype.Component;

/**
 * Has the web server listen for the calls that other peers forward. Each such call needs the {@link
 * io.grapevine.coordination.channel.TunnelSecret}, so no client can pose as a peer.
 *
 * <p>The server listens on a Unix domain socket in a directory that only this user can enter. On
 * Windows, and wherever no such socket can be bound, it listens on a free port of the loopback
 * interface instead. Other users can connect to that port, but they lack the secret.
 */
@Component
final class ForwardedCallsConnector
    implements WebServerFactoryCustomizer<TomcatServletWebServerFactory> {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private @Nullable Path socket;
  private @Nullable Connector connector;

  /**
   * The address on which forwarded calls are accepted. Before the server listens, its port is 0, so
   * connections fail.
   */
  SocketAddress address() {
    if (socket != null) {
      return UnixDomainSocketAddress.of(socket);
    }
    int port = connector == null ? 0 : Math.max(0, connector.getLocalPort());
    return new InetSocketAddress(LOOPBACK, port);
  }

  @Override
  public void customize(TomcatServletWebServerFactory factory) {
    try {
      listen(factory, OperatingSystem.WINDOWS.isCurrent() ? null : bindableSocket());
    } catch (IOException full) {
      throw new UncheckedIOException(
          "The directory for temporary files cannot be written. Set java.io.tmpdir.", full);
    }
  }

  /**
   * @param path of the Unix domain socket; null for a port on loopback
   */
  void listen(TomcatServletWebServerFactory factory, @Nullable Path path) throws IOException {
    Connector added = new PortlessConnector();
    added.setPort(0);
    if (path == null) {
      added.setProperty("address", LOOPBACK.getHostAddress());
    } else {
      bindTo(path, added);
    }
    // Disable keep-alive, since each stream between peers carries one call.
    added.setProperty("maxKeepAliveRequests", "1");
    added.getProtocolHandler().setExecutor(new VirtualThreadExecutor("grapevine-forwarded-"));
    factory.addAdditionalConnectors(added);
    socket = path;
    connector = added;
  }

  /**
   * Finds a path for a Unix domain socket. Returns null if the system has no such sockets, or the
   * path is too long.
   */
  private static @Nullable Path bindableSocket() throws IOException {
    Path path = TemporaryFolders.create().resolve("http");
    try (ServerSocketChannel trial = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      trial.bind(UnixDomainSocketAddress.of(path));
      Files.delete(path);
      return path;
    } catch (IOException | UnsupportedOperationException unavailable) {
      return null;
    }
  }

  private static void bindTo(Path path, Connector connector) throws IOException {
    // Tomcat deletes the file of a socket twice, with a warning, unless it binds the socket early.
    // Spring Boot forbids that just before it initialises the connectors.
    connector.addLifecycleListener(
        event -> {
          if (event.getType().equals(Lifecycle.BEFORE_INIT_EVENT)) {
            connector.setProperty("bindOnInit", "true");
          }
        });
    connector.setProperty("unixDomainSocketPath", path.toString());
    connector.setProperty("unixDomainSocketPathPermissions", "rw-------");
    // Tomcat would otherwise expect user.name as the owner, which is "?" for a UID without a passwd
    // entry.
    String owner = Files.getOwner(path.resolveSibling(".")).getName();
    connector.setProperty("unixDomainSocketParentOwner", owner);
  }

  /**
   * A connector whose requests report the local port 0, by which filters recognize forwarded calls.
   */
  private static final class PortlessConnector extends Connector {
    PortlessConnector() {
      super(new Http11NioProtocol());
    }

    @Override
    public Request createRequest(org.apache.coyote.Request received) {
      return new Request(this, received) {
        @Override
        public int getLocalPort() {
          return 0;
        }
      };
    }
  }
}
