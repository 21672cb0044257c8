package io.grapevine.rest.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.limits.RateLimit;
import java.time.Duration;
import java.time.Instant;
import org.apache.coyote.Processor;
import org.apache.coyote.http11.Http11NioProtocol;
import org.apache.coyote.http11.Http11Processor;
import org.apache.tomcat.util.buf.MessageBytes;
import org.apache.tomcat.util.net.AbstractEndpoint;
import org.apache.tomcat.util.net.NioEndpoint;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tomcat's HTTP/1.1 protocol, with two changes for which Tomcat has no setting.
 *
 * <p>It accepts a {@code Host} with underscores, such as {@code image_resizer}, because Docker
 * Compose allows such service names. Tomcat's other checks of the header still apply.
 *
 * <p>While the port is at its {@link ConnectionLimit}, it logs a warning, and closes each
 * connection after its response. Otherwise clients that poll on kept-alive connections would lock
 * all others out.
 *
 * <p>Spring Boot instantiates this class by name, so it must be public and have a no-argument
 * constructor.
 */
public final class HttpProtocol extends Http11NioProtocol {
  private static final Logger LOG = LoggerFactory.getLogger(HttpProtocol.class);

  public HttpProtocol() {
    super(new WarningEndpoint());
  }

  @Override
  public int getMaxKeepAliveRequests() {
    return isFull(getEndpoint()) ? 1 : super.getMaxKeepAliveRequests();
  }

  /** A limit of -1 means that there is none. */
  private static boolean isFull(AbstractEndpoint<?, ?> port) {
    return port.getMaxConnections() > 0 && port.getConnectionCount() >= port.getMaxConnections();
  }

  private static final class WarningEndpoint extends NioEndpoint {
    private final RateLimit warnings = new RateLimit(Duration.ofMinutes(1), 1);

    @Override
    protected void countUpOrAwaitConnection() throws InterruptedException {
      if (isFull(this) && warnings.tryUse(Instant.now())) {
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
