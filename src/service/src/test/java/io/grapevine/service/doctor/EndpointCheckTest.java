package io.grapevine.service.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.service.doctor.EndpointCheck.Server;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class EndpointCheckTest {
  @Test
  @Tag("slow")
  void serverThatHangsOrIsAbsentIsFound() throws IOException {
    try (ServerSocket hung = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      URI url = URI.create("http://127.0.0.1:" + hung.getLocalPort() + "/secret?key=secret");
      URI absent = URI.create("http://127.0.0.1:1");

      List<Finding> found =
          new EndpointCheck(List.of(new Server("hung", url), new Server("stopped", absent)))
              .examine();

      assertThat(found).extracting(Finding::subject).containsExactly("hung", "stopped");
      assertThat(found.getFirst().message()).contains("does not answer").doesNotContain("secret");
    }
  }
}
