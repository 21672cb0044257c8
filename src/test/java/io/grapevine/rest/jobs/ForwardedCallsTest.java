package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.TunnelSecret;
import io.grapevine.job.Job;
import io.grapevine.rest.RestTest;
import io.grapevine.rest.jobs.ForwardedCallsConfiguration.ForwardedCallsConnector;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;

/** The socket on which the tunnel delivers calls, at a peer whose clients need no key. */
class ForwardedCallsTest extends RestTest {
  @Autowired private ForwardedCallsConnector connector;

  @Test
  void socketIsClosedToOtherUsers() throws IOException {
    assertThat(Files.getPosixFilePermissions(connector.socket.getParent()))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  void openPeerAnswersTheClientsOfMembersAndNotTheirStrangers() throws IOException {
    Job job = service.given("echo", "\"secret\"", Map.of());
    String payload = "/api/v1/jobs/" + job.id() + "/payload";

    assertThat(forwarded(payload, "Grapevine-Client: bob")).contains("secret");
    assertThat(forwarded(payload, "Grapevine-Proof: 00"))
        .startsWith("HTTP/1.1 404")
        .doesNotContain("Grapevine-Proof");
  }

  private String forwarded(String path, String header) throws IOException {
    String request =
        "GET %s HTTP/1.1\r\nHost: localhost\r\nGrapevine-Caller: %s\r\n%s%s\r\n\r\n"
            .formatted(path, Peers.numbered(7), TunnelSecret.line(), header);
    try (SocketChannel server = SocketChannel.open(UnixDomainSocketAddress.of(connector.socket))) {
      Channels.newOutputStream(server).write(request.getBytes(US_ASCII));
      return new String(Channels.newInputStream(server).readAllBytes(), US_ASCII);
    }
  }
}
