package io.grapevine.work.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.testing.RawServer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.core5.http.HttpResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BoundedHttpClientTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** TCP has no route to a multicast address, as a machine without IPv4 has none to any other. */
  @Test
  void nextAddressIsTriedWhenOneHasNoRoute() throws Exception {
    List<InetAddress> addresses =
        List.of(InetAddress.ofLiteral("224.0.0.1"), InetAddress.getLoopbackAddress());
    try (var server =
            new RawServer((_, out) -> out.write(RawServer.response("200 OK", new byte[0])));
        var client = new BoundedHttpClient(SSLContext.getDefault(), LIMIT, 1)) {
      HttpUrl url = HttpUrl.parse(server.url("/"));

      int status =
          client.exchange(url, addresses, url.request("GET"), LIMIT, HttpResponse::getCode);

      assertThat(status).isEqualTo(200);
    }
  }

  @Test
  void requestIsNotRepeatedAtTheNextAddressAfterAReset() throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (var server = new ServerSocket(0, 2, loopback);
        var client = new BoundedHttpClient(SSLContext.getDefault(), LIMIT, 1)) {
      HttpUrl url = HttpUrl.parse("http://localhost:" + server.getLocalPort());
      var exchange =
          new FutureTask<>(
              () ->
                  client.exchange(
                      url, List.of(loopback, loopback), url.request("POST"), LIMIT, _ -> ""));
      Thread.ofVirtual().start(exchange);
      try (Socket accepted = server.accept()) {
        assertThat(accepted.getInputStream().read()).isEqualTo('P');
        accepted.setSoLinger(true, 0);
      }

      assertThatThrownBy(exchange::get).cause().isExactlyInstanceOf(SocketException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HTTP/1.1 200 OK",
        "HTTP/1.1 200 OK\r\nContent-Le",
        "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n"
      })
  void responseThatBreaksOffFailsTheExchange(String start) throws Exception {
    try (var server = new RawServer((_, out) -> out.write(start.getBytes(UTF_8)));
        var client = new BoundedHttpClient(SSLContext.getDefault(), LIMIT, 1)) {
      HttpUrl url = HttpUrl.parse(server.url("/"));
      List<InetAddress> addresses = List.of(InetAddress.ofLiteral("127.0.0.1"));

      assertThatIOException()
          .isThrownBy(
              () ->
                  client.exchange(
                      url, addresses, url.request("GET"), LIMIT, it -> Responses.body(it, 99)));
    }
  }

  @Test
  void exchangeAfterTheCloseFailsLikeALostConnection() throws Exception {
    BoundedHttpClient client = new BoundedHttpClient(SSLContext.getDefault(), LIMIT, 1);
    HttpUrl url = HttpUrl.parse("http://localhost:1/");
    List<InetAddress> addresses = List.of(InetAddress.getLoopbackAddress());
    client.close();

    assertThatIOException()
        .isThrownBy(() -> client.exchange(url, addresses, new HttpGet(url.uri()), LIMIT, _ -> ""))
        .withMessageContaining("stopping");
  }
}
