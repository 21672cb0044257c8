package io.grapevine.network;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.channel.PeerHttp;
import io.grapevine.coordination.channel.TunnelSecret;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HttpTunnelTest {
  private static final String JOB = "/api/v1/jobs/01977f2e-1c2d-7abc-8def-0123456789ab";
  private static final String END = " HTTP/1.1\r\nHost: localhost\r\n\r\n";
  private static final PeerId PEER = PeerId.ofPublicKey(new byte[] {1, 2, 3});

  private static final String ADMITTED =
      " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nGrapevine-Caller: "
          + PEER
          + "\r\n"
          + TunnelSecret.line()
          + "\r\n";

  @Test
  void callAboutOneJobReachesTheServerBelowItsContextPath() throws MalformedException {
    assertThat(HttpTunnel.admitted("GET " + JOB + "/events?x=1" + END, "/work", PEER))
        .isEqualTo("GET /work" + JOB + "/events?x=1" + ADMITTED);
    assertThat(HttpTunnel.admitted("POST " + JOB + "/cancel" + END, "", PEER))
        .isEqualTo("POST " + JOB + "/cancel" + ADMITTED);
    for (String call : List.of("POST " + JOB + "/run", "DELETE " + JOB)) {
      assertThat(HttpTunnel.admitted(call + END, "", PEER)).isEqualTo(call + ADMITTED);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Grapevine-Caller: another",
        " continues the header before",
        "Authorization: Bearer guess",
        "Content-Length: 9",
        "Transfer-Encoding: chunked",
        "X-Forwarded-Prefix: /x",
        "Accept: a\nGrapevine-Caller: another",
        "Accept: a\n\nGET /api/v1/jobs HTTP/1.1"
      })
  void headerThatCouldPoseOrSmuggleIsDropped(String header) throws MalformedException {
    assertThat(HttpTunnel.admitted("GET " + JOB + " HTTP/1.1\r\n" + header + "\r\n\r\n", "", PEER))
        .isEqualTo("GET " + JOB + ADMITTED);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /api/v1/jobs;x",
        "GET /api/v1/jobs/../network",
        "GET " + JOB + "/../../network",
        "GET " + JOB + "/%2e%2e",
        "GET " + JOB + "/result;x",
        "POST " + JOB + "?/cancel ",
        "GET http://elsewhere" + JOB,
        " GET " + JOB
      })
  void targetThatIsNoPlainPathIsRefused(String request) {
    assertThatThrownBy(() -> HttpTunnel.admitted(request + END, "", PEER))
        .isInstanceOf(MalformedException.class);
  }

  @Test
  void responseToHeadHasLengthAndNoBody() throws IOException {
    PeerHttp.Response response = response("HEAD", "Content-Length: 35", "");

    assertThat(response.status()).isEqualTo(200);
    assertThat(response.headers()).containsEntry("content-length", "35");
    assertThat(response.body()).isEmpty();
  }

  @Test
  void chunkedResponseIsReadToItsEnd() throws IOException {
    assertThat(response("GET", "Transfer-Encoding: chunked", "2\r\nhi\r\n0\r\n\r\n").body())
        .hasContent("hi");
  }

  @ParameterizedTest
  @ValueSource(strings = {"Content-Length: many", "Content-Length: -1", "no header"})
  void malformedResponseIsRefused(String header) {
    assertThatIOException().isThrownBy(() -> response("GET", header, ""));
  }

  @Test
  void responseWithAnEndlessHeaderIsRefused() {
    assertThatIOException().isThrownBy(() -> response("GET", "X: " + "x".repeat(1 << 20), ""));
  }

  @Test
  void bodyThatEndsEarlyFails() throws IOException {
    PeerHttp.Response response = response("GET", "Content-Length: 9999", "<");

    assertThatIOException().isThrownBy(() -> response.body().readAllBytes());
  }

  private static PeerHttp.Response response(String method, String header, String body)
      throws IOException {
    InputStream stream =
        new ByteArrayInputStream(
            "HTTP/1.1 200 OK\r\n%s\r\n\r\n%s".formatted(header, body).getBytes(ISO_8859_1));
    return HttpTunnel.response(method, stream, stream, () -> {});
  }
}
