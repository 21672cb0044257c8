package io.grapevine.rest.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.limits.RateLimit;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.coyote.Processor;
import org.apache.coyote.http11.Http11NioProtocol;
import org.apache.coyote.http11.Http11Processor;
import org.apache.tomcat.util.buf.MessageBytes;
import org.apache.tomcat.util.net.AbstractEndpoint;
import org.apache.tomcat.util.net.NioChannel;
import org.apache.tomcat.util.net.NioEndpoint;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tomcat's HTTP/1.1 protocol, with three changes for which Tomcat has no setting.
 *
 * <p>It accepts a {@code Host} with underscores, such as {@code image_resizer}, because Docker
 * Compose allows such service names. Tomcat's other checks of the header still apply.
 *
 * <p>While half of the {@link ConnectionLimit} is in use, it closes each connection after its
 * response. Otherwise clients that poll on kept-alive connections would lock all others out. At the
 * limit, it logs a warning.
 *
 * <p>It closes a new connection that has not sent the head of a request within five seconds.
 * Tomcat's own timeout also covers slow uploads and downloads, and restarts with each byte.
 *
 * <p>Spring Boot instantiates this class by name, so it must be public and have a no-argument
 * constructor.
 */
public final class HttpProtocol extends Http11NioProtocol {
  private static final Logger LOG = LoggerFactory.getLogger(HttpProtocol.class);
  private static final int HEAD_SECONDS = 5;

  public HttpProtocol() {
    super(new GuardedEndpoint());
  }

  @Override
  public int getMaxKeepAliveRequests() {
    return isFilled(getEndpoint(), 0.5) ? 1 : super.getMaxKeepAliveRequests();
  }

  /** A limit of -1 means that there is none. */
  private static boolean isFilled(AbstractEndpoint<?, ?> port, double share) {
    return port.getMaxConnections() > 0
        && port.getConnectionCount() >= share * port.getMaxConnections();
  }

  private static final class GuardedEndpoint extends NioEndpoint {
    private final RateLimit warnings = new RateLimit(Duration.ofMinutes(1), 1);

    /** The connections that have not sent a request's head yet. */
    private final Set<SocketChannel> silent = ConcurrentHashMap.newKeySet();

    @Override
    protected boolean setSocketOptions(SocketChannel socket) {
      silent.add(socket);
      startTimer(socket);
      return super.setSocketOptions(socket);
    }

    private void startTimer(SocketChannel socket) {
      var _ =
          getUtilityExecutor()
              .schedule(() -> closeIfSilent(socket), HEAD_SECONDS, TimeUnit.SECONDS);
    }

    private void closeIfSilent(SocketChannel socket) {
      SocketWrapperBase<NioChannel> connection = connections.get(socket);
      if (silent.contains(socket) && hasUnreadBytes(socket)) {
        startTimer(socket); // This peer is late, not the client.
      } else if (silent.remove(socket) && connection != null && !isHttp2(connection)) {
        connection.close();
      }
    }

    /** HTTP/2 has timeouts of its own, and its requests never pass the processor below. */
    private static boolean isHttp2(SocketWrapperBase<NioChannel> connection) {
      return connection.getCurrentProcessor() instanceof Processor it && it.isUpgrade();
    }

    private static boolean hasUnreadBytes(SocketChannel socket) {
      try {
        return socket.socket().getInputStream().available() > 0;
      } catch (IOException _) {
        return false;
      }
    }

    @Override
    protected void countUpOrAwaitConnection() throws InterruptedException {
      if (isFilled(this, 1) && warnings.tryUse(Instant.now())) {
        LOG.warn(
            "All {} HTTP connections are in use, so new clients have to wait. Give the peer a"
                + " larger heap, or raise server.tomcat.max-connections.",
            getMaxConnections());
      }
      super.countUpOrAwaitConnection();
    }
  }

  @Override
  protected Processor createProcessor() {
    return new Http11Processor(this, getAdapter()) {
      @Override
      protected void parseHost(MessageBytes host) {
        if (socketWrapper.getSocket() instanceof NioChannel channel
            && channel.getIOChannel() != null) {
          ((GuardedEndpoint) getEndpoint()).silent.remove(channel.getIOChannel());
        }
        String text = host == null || host.isNull() ? "" : host.toString();
        if (text.indexOf('_') < 0) {
          super.parseHost(host);
          return;
        }
        // Let Tomcat validate a copy with letters in place of the underscores, then restore the
        // name.
        byte[] checked = text.replace('_', 'x').getBytes(ISO_8859_1);
        MessageBytes replaced = MessageBytes.newInstance();
        replaced.setBytes(checked, 0, checked.length);
        super.parseHost(replaced);
        MessageBytes name = request.serverName();
        if (!name.isNull()) {
          name.setString(text.substring(0, name.getLength()));
        }
      }
    };
  }
}
