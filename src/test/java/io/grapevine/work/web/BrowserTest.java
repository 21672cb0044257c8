package io.grapevine.work.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.job.Attributes;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Requirements;
import io.grapevine.work.TestContext;
import io.grapevine.work.http.RawServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class BrowserTest extends ScrapeFixture {
  private static final String HTML = "200 OK\r\nContent-Type: text/html";

  private static TestContext rendered(String url) {
    return TestContext.of("{\"url\": \"%s\", \"render\": true}".formatted(url));
  }

  private WebScrapeHandler onlyFor(RawServer server) throws Exception {
    return handler(
        List.of(AllowedTarget.parse("127.0.0.1/32:" + server.port())),
        NameResolver.system(),
        FETCH_TIMEOUT);
  }

  @Test
  @Tag("slow")
  void scriptsRunButReachOnlyWhatTheWorkerMayFetch() throws Exception {
    RawServer secret = serverOf(HTML, "secret".getBytes(UTF_8));
    RawServer server =
        serverOf(
            HTML,
            """
            <body><div id=app></div><script>
              const app = document.getElementById('app');
              app.textContent = 'made by a script';
              fetch('%s', {mode: 'no-cors'}).then(() => app.textContent += ', leaked');
            </script>\
            """
                .formatted(secret.url("/"))
                .getBytes(UTF_8));
    WebScrapeHandler handler = onlyFor(server);
    assumeTrue(
        handler.readiness(Requirements.NONE).attributes().find("browser").isPresent(),
        "Chromium is not installed");
    JsonNode page =
        JsonMapper.shared()
            .readTree(handler.run(rendered(server.url("/"))).content().bytes().array());
    assertThat(page.path("text").asString()).isEqualTo("made by a script");
    assertThat(secret.requests()).isEmpty();
  }

  @Test
  void workerWithoutABrowserHandsTheJobOver() throws Exception {
    RawServer server = serverOf(HTML, "<p>hello".getBytes(UTF_8));
    ScrapeConfig usual = ScrapeConfig.DEFAULT;
    ScrapeConfig config =
        new ScrapeConfig(
            LOOPBACK,
            usual.bodySizeMax(),
            usual.fetchTimeout(),
            usual.limits(),
            NO_MANNERS,
            "/no/such/browser");
    WebScrapeHandler handler = handler(config, NameResolver.system());
    assertThat(handler.readiness(Requirements.NONE).attributes()).isEqualTo(Attributes.NONE);
    assertThat(failureOf(handler, rendered(server.url("/"))).code())
        .isEqualTo(FailureCode.UNREACHABLE);
  }

  @Test
  void proxyConnectsOnlyWithAllowedAddresses() throws Exception {
    RawServer allowed = serverOf(HTML, "yes".getBytes(UTF_8));
    RawServer forbidden = serverOf(HTML, "no".getBytes(UTF_8));
    TargetPolicy policy =
        new TargetPolicy(List.of(AllowedTarget.parse("127.0.0.1/32:" + allowed.port())), Set::of);
    NameResolver everyName = host -> List.of(InetAddress.ofLiteral("127.0.0.1"));
    try (BrowserProxy proxy =
        new BrowserProxy(
            new TargetAddresses(policy, everyName),
            1_000,
            System.nanoTime() + TimeUnit.MINUTES.toNanos(1))) {
      assertThat(get(proxy, "site.example", allowed.port())).endsWith("yes");
      assertThat(get(proxy, "127.0.0.1", allowed.port())).endsWith("yes");
      assertThatThrownBy(() -> get(proxy, "site.example", forbidden.port()))
          .isInstanceOf(IOException.class);
      assertThat(forbidden.requests()).isEmpty();
    }
  }

  private static String get(BrowserProxy proxy, String host, int port) throws IOException {
    InetSocketAddress address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), proxy.port());
    try (Socket socket = new Socket(new Proxy(Proxy.Type.SOCKS, address))) {
      socket.connect(InetSocketAddress.createUnresolved(host, port), 10_000);
      socket.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }
}
