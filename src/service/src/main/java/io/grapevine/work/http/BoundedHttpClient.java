package io.grapevine.work.http;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.apache.hc.client5.http.ConnectTimeoutException;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.TlsConfig;
import org.apache.hc.client5.http.impl.InMemoryDnsResolver;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClientBuilder;
import org.apache.hc.client5.http.impl.io.ManagedHttpClientConnectionFactory;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.io.HttpClientConnectionManager;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ContentLengthStrategy;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.DefaultContentLengthStrategy;
import org.apache.hc.core5.http.io.HttpClientResponseHandler;
import org.apache.hc.core5.http.io.SocketConfig;
import org.apache.hc.core5.http.message.LazyLineParser;
import org.apache.hc.core5.http.message.LineParser;
import org.apache.hc.core5.io.Closer;
import org.apache.hc.core5.util.Timeout;

/**
 * An HTTP/1.1 client that sends exactly one request per connection: no redirects, retries, cookies,
 * cache, proxy or decompression. The timeout covers the entire exchange rather than each read. It
 * does not resolve host names; the caller passes the addresses to dial.
 */
public final class BoundedHttpClient implements AutoCloseable {
  private static final int MAX_HEADER_LINE_LENGTH = 16 << 10;
  private static final int MAX_HEADER_COUNT = 200;

  private final CloseableHttpClient client;
  private volatile boolean isClosed;

  /**
   * @param tls the TLS context for https targets; host names are always verified
   * @param connectTimeout the timeout of the TCP connect, which also applies separately to the TLS
   *     handshake
   * @param maxConnections the maximum number of concurrent exchanges; additional exchanges wait
   */
  public BoundedHttpClient(SSLContext tls, Duration connectTimeout, int maxConnections) {
    this(
        tls,
        connectTimeout,
        maxConnections,
        LazyLineParser.INSTANCE,
        DefaultContentLengthStrategy.INSTANCE);
  }

  /** Creates a client that reads the head of a response, and its length, by other rules. */
  public BoundedHttpClient(
      SSLContext tls,
      Duration connectTimeout,
      int maxConnections,
      LineParser lines,
      ContentLengthStrategy length) {
    client =
        HttpClientBuilder.create()
            .setConnectionManager(
                connections(tls, Timeout.of(connectTimeout), maxConnections, lines, length))
            .setConnectionReuseStrategy((request, response, context) -> false)
            .disableRedirectHandling()
            .disableAutomaticRetries()
            .disableCookieManagement()
            .disableAuthCaching()
            .disableContentCompression()
            .disableDefaultUserAgent()
            .build();
  }

  private static HttpClientConnectionManager connections(
      SSLContext tls,
      Timeout connectTimeout,
      int maxConnections,
      LineParser lines,
      ContentLengthStrategy length) {
    Http1Config limits =
        Http1Config.custom()
            .setMaxLineLength(MAX_HEADER_LINE_LENGTH)
            .setMaxHeaderCount(MAX_HEADER_COUNT)
            .build();
    return PoolingHttpClientConnectionManagerBuilder.create()
        // This empty resolver fails if the library ever tries to resolve a name by itself.
        .setDnsResolver(new InMemoryDnsResolver())
        .setTlsSocketStrategy(new DefaultClientTlsStrategy(tls))
        .setMaxConnTotal(maxConnections)
        .setMaxConnPerRoute(maxConnections)
        // Disable the library's default read timeout of three minutes.
        .setDefaultSocketConfig(SocketConfig.custom().setSoTimeout(Timeout.DISABLED).build())
        .setDefaultConnectionConfig(
            ConnectionConfig.custom()
                .setConnectTimeout(connectTimeout)
                .setSocketTimeout(Timeout.DISABLED)
                .build())
        .setDefaultTlsConfig(TlsConfig.custom().setHandshakeTimeout(connectTimeout).build())
        .setConnectionFactory(
            ManagedHttpClientConnectionFactory.builder()
                .responseParserFactory(_ -> new ResponseHeadParser(limits, lines))
                .incomingContentLengthStrategy(length)
                .http1Config(limits)
                .build())
        .build();
  }

  /**
   * Sends the request to the first address that accepts a connection, and reads the response. When
   * {@code reader} returns, the connection is closed without draining the body.
   *
   * @param addresses the addresses of the URL's host; at least one
   * @param request the request for the URL
   * @param limit the timeout of the whole exchange, from connecting to the last byte that is read
   * @throws ExchangeTimeoutException if the timeout expires
   * @throws IOException if no address accepts a connection, the exchange fails, or {@code reader}
   *     throws it
   * @throws InterruptedException if the thread was interrupted; the connection is closed
   */
  public <T> T exchange(
      HttpUrl url,
      List<InetAddress> addresses,
      HttpUriRequestBase request,
      Duration limit,
      HttpClientResponseHandler<T> reader)
      throws IOException, InterruptedException {
    // Without this header, the server would wait for another request and then log a connection
    // reset (RFC 9112, section 9.6).
    request.setHeader("Connection", "close");
    // Without this header, the server may compress the body (RFC 9110, section 12.5.3).
    if (!request.containsHeader("Accept-Encoding")) {
      request.setHeader("Accept-Encoding", "identity");
    }
    FutureTask<T> exchange = new FutureTask<>(() -> send(url, addresses, request, reader));
    // Use a virtual thread, because a socket read on a platform thread cannot be interrupted.
    Thread.ofVirtual().name("grapevine-http").start(exchange);
    try {
      return exchange.get(TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
    } catch (TimeoutException late) {
      throw new ExchangeTimeoutException(limit);
    } catch (ExecutionException failed) {
      switch (failed.getCause()) {
        case IOException broken -> throw broken;
        case IllegalStateException refused when isClosed ->
            throw new IOException("the peer is stopping", refused);
        case RuntimeException broken -> throw broken;
        case null, default -> throw new IllegalStateException(failed);
      }
    } finally {
      request.cancel();
      exchange.cancel(true);
    }
  }

  private <T> T send(
      HttpUrl url,
      List<InetAddress> addresses,
      HttpUriRequestBase request,
      HttpClientResponseHandler<T> reader)
      throws IOException {
    for (InetAddress address : addresses.subList(0, addresses.size() - 1)) {
      try {
        return send(url.at(address), request, reader);
      } catch (ConnectException | NoRouteToHostException | ConnectTimeoutException unreachable) {
        // Try the host's next address.
      }
    }
    return send(url.at(addresses.getLast()), request, reader);
  }

  private <T> T send(
      HttpHost target, HttpUriRequestBase request, HttpClientResponseHandler<T> reader)
      throws IOException {
    ClassicHttpResponse response = open(target, request);
    try {
      return reader.handleResponse(response);
    } catch (HttpException malformed) {
      throw new IOException(malformed.getMessage(), malformed);
    } finally {
      // Cancel first, because close() would drain the rest of the body, however large it is.
      request.cancel();
      Closer.closeQuietly(response);
    }
  }

  /**
   * Converts a failure to connect into a {@link NoRouteToHostException}, so that the next address
   * is tried. Java reports an unreachable network as a plain {@link SocketException}, like a reset.
   */
  private ClassicHttpResponse open(HttpHost target, HttpUriRequestBase request) throws IOException {
    HttpClientContext context = HttpClientContext.create();
    try {
      return client.executeOpen(target, request, context);
    } catch (SocketException fault) {
      boolean wasConnected = context.getEndpointDetails() != null;
      if (wasConnected || fault instanceof ConnectException) {
        throw fault;
      }
      throw (IOException) new NoRouteToHostException(fault.getMessage()).initCause(fault);
    }
  }

  /**
   * Describes a failed exchange for clients, as a phrase that follows the server's name. The
   * messages of the HTTP library are left out, because they contain addresses.
   */
  public static String describe(IOException fault) {
    return switch (fault) {
      case ExchangeTimeoutException late -> "did not answer within the job's time limit";
      case UnknownHostException unknown -> "has a host name that this worker cannot resolve";
      case NoRouteToHostException lost -> "cannot be reached from this worker";
      case ConnectException refused -> "accepts no connections";
      case ConnectTimeoutException silent -> "accepts no connections";
      case SSLException distrusted -> "cannot be trusted: " + distrusted.getMessage();
      default -> "closed the connection prematurely: " + fault.getClass().getSimpleName();
    };
  }

  @Override
  public void close() {
    isClosed = true;
    Closer.closeQuietly(client);
  }
}
