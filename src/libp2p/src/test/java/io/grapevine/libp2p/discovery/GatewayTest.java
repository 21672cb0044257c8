package io.grapevine.libp2p.discovery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.grapevine.testing.Loopback;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What routers do that miniupnpd in src/test/system/nat does not. */
@Timeout(60)
class GatewayTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final String SERVICE = "urn:schemas-upnp-org:service:WANPPPConnection:1";
  private static final InetSocketAddress INNER = new InetSocketAddress(LOOPBACK, 4001);

  private final Queue<String> answers = new ConcurrentLinkedQueue<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final HttpServer router = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
  private final URI address = URI.create("http://127.0.0.1:" + router.getAddress().getPort() + "/");

  GatewayTest() throws IOException {
    router.createContext(
        "/",
        exchange -> {
          try (exchange) {
            requests.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(answers.remove().getBytes(UTF_8));
          }
        });
    router.createContext(
        "/moved",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().add("Location", address.toString());
            exchange.sendResponseHeaders(307, -1);
          }
        });
    router.createContext("/silent", _ -> {});
    router.start();
  }

  @AfterEach
  void stop() {
    router.stop(0);
  }

  @Test
  void gatewayCanNameNoOtherHostThanItself() {
    String description = "<service><serviceType>%s</serviceType><controlURL>%s</controlURL>";
    String answer = "HTTP/1.1 200 OK\r\nLocation: " + address + "\r\n";
    answers.add(description.formatted(SERVICE, "/control"));
    answers.add(description.formatted(SERVICE, "http://127.0.0.2/control"));

    assertThat(Gateway.describedBy(answer, LOOPBACK))
        .containsExactly(new Gateway(address.resolve("/control"), SERVICE));
    assertThat(Gateway.describedBy(answer, LOOPBACK)).isEmpty();
    assertThat(Gateway.describedBy(answer, InetAddress.ofLiteral("127.0.0.2"))).isEmpty();
    assertThat(requests).hasSize(2);
  }

  @Test
  void answerCountsOnlyFromAnotherMachineOnTheLink() throws IOException {
    NetworkInterface link = NetworkInterface.getByInetAddress(LOOPBACK);

    assertThat(Gateway.isNeighbour(link, Loopback.assumeAddress("127.0.0.2"))).isTrue();
    assertThat(Gateway.isNeighbour(link, LOOPBACK)).isFalse();
    assertThat(Gateway.isNeighbour(link, InetAddress.ofLiteral("10.8.0.1"))).isFalse();
  }

  @Test
  void redirectsAndEntitiesAreNotFollowed() throws IOException {
    assertThat(new Gateway(address.resolve("/moved"), SERVICE).outerAddress()).isEmpty();
    answers.add(
        "<!DOCTYPE a [<!ENTITY e SYSTEM '%s'>]><NewExternalIPAddress>&e;</NewExternalIPAddress>"
            .formatted(address));
    assertThat(new Gateway(address, SERVICE).outerAddress()).isEmpty();

    assertThat(requests).hasSize(1);
  }

  @Test
  void routerThatIsEndlessSilentOrAtNoPortFails() {
    answers.add("x".repeat(100_000));

    for (String place : List.of("/", "/silent", "//127.0.0.1:99999/")) {
      assertThatThrownBy(new Gateway(address.resolve(place), SERVICE)::outerAddress)
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void outerAddressIsOneOfIpv4() throws IOException {
    answers.add("<NewExternalIPAddress>2001:db8::1</NewExternalIPAddress>");

    assertThat(new Gateway(address, SERVICE).outerAddress()).isEmpty();
  }

  @Test
  void mappingFallsBackToAPermanentLeaseAndTellsATakenPortFromARefusal() throws IOException {
    Gateway gateway = new Gateway(address, SERVICE);
    answers.addAll(
        List.of(
            "<errorCode>725</errorCode>",
            "<u:AddPortMappingResponse/>",
            "<errorCode>718</errorCode>",
            "<errorCode>606</errorCode>"));

    assertThat(gateway.map(4001, INNER, Duration.ofHours(1))).isTrue();
    assertThat(requests.getLast()).contains("<NewLeaseDuration>0<");
    assertThat(gateway.map(4001, INNER, Duration.ofHours(1))).isFalse();
    assertThatThrownBy(() -> gateway.map(4001, INNER, Duration.ofHours(1)))
        .hasMessageContaining("refuses");
  }

  @Test
  void routerBehindASecondNatHasNoOuterAddress() throws IOException {
    answers.add("<NewExternalIPAddress>100.64.0.9</NewExternalIPAddress>");

    assertThat(new Gateway(address, SERVICE).outerAddress()).isEmpty();
  }
}
