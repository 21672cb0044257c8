package io.grapevine.work.http;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.apache.hc.client5.http.ConnectTimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Tracks whether an endpoint accepts connections, based on job requests and periodic probes. A
 * probe opens and closes one connection. Probes are triggered by calls to {@link #obstacle}, so
 * there is no polling thread to stop. Thread-safe.
 */
final class EndpointHealth {
  /** The probe interval while an endpoint is up, and the maximum backoff while it is down. */
  static final Duration MAX_INTERVAL = Duration.ofSeconds(5);

  /** First interval after an endpoint went down; doubles with each failed probe. */
  static final Duration MIN_INTERVAL = Duration.ofMillis(250);

  private static final Logger LOG = LoggerFactory.getLogger(EndpointHealth.class);
  private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

  private final HttpEndpoint endpoint;
  private final Probe probe;
  private final Executor executor;
  private final LongSupplier nanoTime;
  private Optional<String> obstacle;
  private boolean isKnown;
  private volatile boolean isProbing;
  private long intervalNanos = MIN_INTERVAL.toNanos();
  private long nextProbe;

  /** Opens a connection and closes it. */
  @FunctionalInterface
  interface Probe {
    void connect() throws IOException;
  }

  EndpointHealth(HttpEndpoint endpoint) {
    this(
        endpoint,
        () -> connect(endpoint.url()),
        probe -> Thread.ofVirtual().name("grapevine-probe-" + endpoint.type()).start(probe),
        System::nanoTime);
  }

  EndpointHealth(HttpEndpoint endpoint, Probe probe, Executor executor, LongSupplier nanoTime) {
    this.endpoint = endpoint;
    this.probe = probe;
    this.executor = executor;
    this.nanoTime = nanoTime;
    this.obstacle = Optional.of(endpoint + " has not been reached yet");
    this.nextProbe = nanoTime.getAsLong();
  }

  /** Returns the reason why the endpoint is unavailable, or empty if it accepts connections. */
  synchronized Optional<String> obstacle() {
    if (!isProbing && nanoTime.getAsLong() - nextProbe >= 0) {
      isProbing = true;
      executor.execute(this::probe);
    }
    return obstacle;
  }

  private void probe() {
    try {
      probe.connect();
      reached();
    } catch (IOException unreachable) {
      down(unreachable);
    } finally {
      isProbing = false;
    }
  }

  /** Records that the endpoint accepted a connection. */
  synchronized void reached() {
    if (isKnown && obstacle.isPresent()) {
      LOG.info(
          "The endpoint of {} is back; this worker is accepting such jobs again", endpoint.type());
    }
    isKnown = true;
    obstacle = Optional.empty();
    intervalNanos = MIN_INTERVAL.toNanos();
    nextProbe = nanoTime.getAsLong() + MAX_INTERVAL.toNanos();
  }

  /** Records a failed exchange. Returns true if the connection could not be established. */
  boolean failed(IOException fault) {
    boolean isDown =
        fault instanceof ConnectException
            || fault instanceof ConnectTimeoutException
            || fault instanceof NoRouteToHostException
            || fault instanceof UnknownHostException;
    if (isDown) {
      down(fault);
    }
    return isDown;
  }

  private synchronized void down(IOException fault) {
    long now = nanoTime.getAsLong();
    boolean isChange = !isKnown || obstacle.isEmpty();
    if (!isChange && now - nextProbe < 0) {
      // Many jobs may fail at once; only a probe lengthens the interval.
      return;
    }
    if (isChange) {
      // Peers and endpoints start in any order, so a failure at startup is not logged as a warning.
      LOG.atLevel(isKnown ? Level.WARN : Level.INFO)
          .log(
              "The endpoint of {} at {}:{} {}; this worker will accept such jobs as soon as the"
                  + " endpoint is up",
              endpoint.type(),
              endpoint.url().host(),
              endpoint.url().port(),
              BoundedHttpClient.describe(fault));
    }
    isKnown = true;
    obstacle = Optional.of(endpoint + " " + BoundedHttpClient.describe(fault));
    nextProbe = now + intervalNanos;
    intervalNanos = Math.min(2 * intervalNanos, MAX_INTERVAL.toNanos());
  }

  private static void connect(HttpUrl url) throws IOException {
    IOException latest = new UnknownHostException(url.host());
    for (InetAddress address : InetAddress.getAllByName(url.host())) {
      try (Socket socket = new Socket()) {
        socket.connect(new InetSocketAddress(address, url.port()), CONNECT_TIMEOUT_MILLIS);
        return;
      } catch (SocketTimeoutException silent) {
        latest = new ConnectException("no answer");
      } catch (ConnectException refused) {
        latest = refused;
      } catch (IOException unreachable) {
        latest = new NoRouteToHostException(unreachable.getMessage());
      }
    }
    throw latest;
  }
}
