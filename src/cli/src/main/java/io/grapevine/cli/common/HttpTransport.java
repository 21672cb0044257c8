package io.grapevine.cli.common;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.io.entity.EntityTemplate;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;

/**
 * Sends requests over HTTP/1.1 with blocking I/O, which takes a third less processor time than the
 * JDK's asynchronous client. It follows no redirect and uses no proxy. Thread-safe.
 */
final class HttpTransport implements AutoCloseable {
  /** This exceeds the 14 concurrent requests of the {@code map} command. */
  private static final int MAX_CONNECTIONS = 16;

  /** The slowest upload that does not time out. */
  static final int MIN_BYTES_PER_SECOND = 10_000;

  /**
   * A larger body is announced with {@code Expect: 100-continue} (RFC 9110 section 10.1.1), so that
   * the peer can refuse it before it is sent.
   */
  private static final int MAX_UNANNOUNCED_BYTES = 1 << 20;

  private final Duration timeout;
  private final CloseableHttpClient client;

  /** Reads as much of a response as must arrive within the timeout. */
  interface ResponseReader<T> {
    /**
     * Reads the response.
     *
     * @param body a stream that the reader or its caller must close, which drops the connection
     *     unless the body was read to its end
     */
    T read(int status, InputStream body) throws IOException;
  }

  /**
   * @param timeout the time for a request without a body. A body adds one second for each 10 kB.
   */
  HttpTransport(Duration timeout) {
    this.timeout = timeout;
    this.client =
        HttpClients.createMinimal(
            PoolingHttpClientConnectionManagerBuilder.create()
                .setMaxConnTotal(MAX_CONNECTIONS)
                .setMaxConnPerRoute(MAX_CONNECTIONS)
                // A proxy that reloads closes its idle connections, so check each before its reuse.
                .setDefaultConnectionConfig(
                    ConnectionConfig.custom()
                        .setValidateAfterInactivity(TimeValue.ZERO_MILLISECONDS)
                        .build())
                // Load the certificates only for HTTPS, because that delays the start.
                .setTlsSocketStrategy(
                    (socket, host, port, attachment, context) ->
                        DefaultClientTlsStrategy.createSystemDefault()
                            .upgrade(socket, host, port, attachment, context))
                .build());
  }

  /**
   * Sends a request, and returns what the reader makes of the response.
   *
   * @param maxSilence how long a single read may wait, even after this call, or zero for no limit
   * @throws SocketTimeoutException if the request and the reader together take too long
   */
  <T> T send(URI uri, Request request, Duration maxSilence, ResponseReader<T> reader)
      throws IOException {
    HttpUriRequestBase call = prepare(uri, request);
    call.setConfig(RequestConfig.custom().setResponseTimeout(Timeout.of(maxSilence)).build());
    // A socket has no timeout for writes, so a timer cancels the call.
    Duration limit = timeout.plusSeconds(request.size() / MIN_BYTES_PER_SECOND);
    var timer = new CompletableFuture<>().completeOnTimeout(true, limit.toMillis(), MILLISECONDS);
    var _ = timer.thenRun(call::cancel);
    try {
      ClassicHttpResponse response = execute(HttpHost.create(uri), call);
      return reader.read(response.getCode(), bodyOf(response, call));
    } catch (IOException | IllegalStateException failed) {
      // The client reports a cancellation with either of these, depending on its moment.
      if (timer.isDone()) {
        throw new SocketTimeoutException("no response in %s s".formatted(limit.toSeconds()));
      }
      throw failed;
    } finally {
      timer.cancel(false);
    }
  }

  /** Repeats a GET once, since a reused connection may close just then (RFC 9112 section 9.3.1). */
  private ClassicHttpResponse execute(HttpHost host, HttpUriRequestBase call) throws IOException {
    try {
      return client.executeOpen(host, call, null);
    } catch (IOException failed) {
      if (!call.getMethod().equals("GET") || call.isCancelled()) {
        throw failed;
      }
      return client.executeOpen(host, call, null);
    }
  }

  private static HttpUriRequestBase prepare(URI uri, Request request) {
    var call = new HttpUriRequestBase(request.method(), uri);
    request.headers().forEach(call::setHeader);
    if (!request.body().isEmpty()) {
      call.setEntity(new EntityTemplate(request.size(), null, null, request::writeBody));
    }
    if (request.size() > MAX_UNANNOUNCED_BYTES) {
      call.setHeader("Expect", "100-continue");
    }
    return call;
  }

  private static InputStream bodyOf(ClassicHttpResponse response, HttpUriRequestBase call)
      throws IOException {
    HttpEntity body = response.getEntity();
    return new FilterInputStream(body == null ? InputStream.nullInputStream() : body.getContent()) {
      // The client's own stream would read the rest of the body, which may never end.
      @Override
      public void close() {
        call.cancel();
      }
    };
  }

  @Override
  public void close() {
    client.close(CloseMode.IMMEDIATE);
  }
}
