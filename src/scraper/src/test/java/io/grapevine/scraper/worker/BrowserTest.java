package io.grapevine.scraper.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.job.Content;
import io.grapevine.job.FailureCode;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.fuzz.Records;
import io.grapevine.testing.Programs;
import io.grapevine.testing.RawServer;
import io.grapevine.work.TestContext;
import io.grapevine.work.http.AllowedTarget;
import io.grapevine.work.http.NameResolver;
import io.grapevine.work.http.TargetAddresses;
import io.grapevine.work.http.TargetPolicy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

class BrowserTest extends ScrapeFixture {
  private static final String HTML = "200 OK\r\nContent-Type: text/html";

  /** Tries each way to a UDP port and a TCP port that the worker must not reach. */
  private static String escapes(int udpPort, int tcpPort) {
    return """
    <link rel=preconnect href=http://127.0.0.1:%2$d><body><div id=app></div><script>
    (async () => {
      fetch('/pending');
      const relays = ['turn:127.0.0.1:%1$d', 'turn:127.0.0.1:%2$d?transport=tcp'];
      const caller = new RTCPeerConnection({iceServers: [
        {urls: 'stun:127.0.0.1:%1$d'}, {urls: relays, username: 'u', credential: 'c'}]});
      const callee = new RTCPeerConnection();
      caller.createDataChannel('data');
      await caller.setLocalDescription();
      await callee.setRemoteDescription(caller.localDescription);
      await caller.setRemoteDescription(await callee.createAnswer());
      for (const place of ['udp 9 127.0.0.1 %1$d typ host',
                           'tcp 9 127.0.0.1 %2$d typ host tcptype passive']) {
        await caller.addIceCandidate({candidate: 'candidate:1 1 ' + place, sdpMid: '0'});
      }
      await Promise.allSettled([
        new WebTransport('https://127.0.0.1:%1$d/').ready,
        fetch('http://127.0.0.1:%2$d/', {mode: 'no-cors'})]);
      document.getElementById('app').textContent = 'made by a script';
    })().finally(() => fetch('/tried'));
    </script>
    """
        .formatted(udpPort, tcpPort);
  }

  private static TestContext rendered(String url) {
    return TestContext.of("{\"url\": \"%s\", \"render\": true}".formatted(url));
  }

  private WebScrapeHandler handler(List<AllowedTarget> allowed, Path browser) throws Exception {
    return handler(
        Records.with(
            ScrapeConfig.DEFAULT,
            Map.of(
                "allowedTargets",
                allowed,
                "politeness",
                NO_POLITENESS,
                "browser",
                browser.toString())),
        NameResolver.system());
  }

  private static Path chromium() {
    Optional<Path> found = Programs.onPath("chromium").or(() -> Programs.onPath("google-chrome"));
    assumeTrue(found.isPresent(), "Chromium is not installed");
    return found.orElseThrow();
  }

  /** Starts Chromium as another user under root, and without a sandbox where it cannot have one. */
  private static Path script(Path folder) throws IOException {
    String script =
        """
        #!/bin/sh
        if [ "$(id -u)" = 0 ]; then
          chown 65534 "$HOME"
          user="setpriv --reuid=65534 --regid=65534 --clear-groups"
        fi
        $user unshare --user --map-root-user true || set -- --no-sandbox "$@"
        exec $user %s "$@"
        """
            .formatted(chromium());
    Path file = Files.writeString(folder.resolve("browser"), script);
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  @Tag("nightly")
  void scriptsRunButReachOnlyWhatTheWorkerMayFetch(@TempDir Path folder) throws Exception {
    InetSocketAddress loopback = new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0);
    try (DatagramChannel udp = DatagramChannel.open().bind(loopback);
        ServerSocketChannel tcp = ServerSocketChannel.open().bind(loopback)) {
      udp.configureBlocking(false);
      tcp.configureBlocking(false);
      String html = escapes(udp.socket().getLocalPort(), tcp.socket().getLocalPort());
      CountDownLatch tried = new CountDownLatch(1);
      RawServer server = server((line, out) -> out.write(answer(line, html, tried)));
      List<AllowedTarget> allowed = List.of(AllowedTarget.parse("127.0.0.1/32:" + server.port()));
      WebScrapeHandler handler = handler(allowed, script(folder));

      Content page = handler.run(rendered(server.url("/"))).content();

      assertThat(handler.readiness(Requirements.NONE).attributes().find("browser")).isPresent();
      assertThat(udp.receive(ByteBuffer.allocate(1))).as("the sender of a datagram").isNull();
      assertThat(tcp.accept()).as("a connection").isNull();
      assertThat(JsonMapper.shared().readTree(page.bytes().array()).path("text").asString())
          .isEqualTo("made by a script");
    }
  }

  /** The page stays open while it waits for /pending, which is until it has tried everything. */
  private static byte[] answer(String request, String html, CountDownLatch tried) {
    if (request.contains("/tried")) {
      tried.countDown();
    } else if (request.contains("/pending")) {
      try {
        boolean _ = tried.await(50, TimeUnit.SECONDS);
      } catch (InterruptedException over) {
        Thread.currentThread().interrupt();
      }
    }
    return RawServer.response(HTML, html.getBytes(UTF_8));
  }

  @Test
  @Tag("nightly")
  void workerUnderRootDoesNotOfferToRender() throws Exception {
    assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
    for (Path browser : List.of(Path.of(""), chromium())) {
      WebScrapeHandler handler = handler(LOOPBACK, browser);
      assertThat(handler.readiness(Requirements.NONE).attributes()).isEqualTo(Attributes.NONE);
      assertThat(failureOf(handler, rendered("http://127.0.0.1:1/")).detail())
          .contains("runs as root", "Run the peer as another user");
    }
  }

  @Test
  void workerWithoutABrowserHandsTheJobOver() throws Exception {
    RawServer server = serverOf(HTML, "<p>hello".getBytes(UTF_8));
    WebScrapeHandler handler = handler(LOOPBACK, Path.of("/no/such/browser"));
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
            new TargetAddresses(policy, everyName, ""),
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
