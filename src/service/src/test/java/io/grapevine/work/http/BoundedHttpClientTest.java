package io.grapevine.work.http;

import static org.assertj.core.api.Assertions.assertThatIOException;

import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.junit.jupiter.api.Test;

class BoundedHttpClientTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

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
