package io.grapevine.service.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.service.doctor.EndpointCheck.Server;
import io.grapevine.work.http.BoundedHttpClient;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class EndpointCheckTest {
  @Test
  @Tag("slow")
  void serverThatHangsOrIsAbsentIsFound() throws Exception {
    try (ServerSocket hung = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
        var client = new BoundedHttpClient(SSLContext.getDefault(), Duration.ofSeconds(5), 2)) {
      URI url = URI.create("http://127.0.0.1:" + hung.getLocalPort() + "/secret?key=secret");
      URI absent = URI.create("http://127.0.0.1:1");

      List<Finding> found =
          new EndpointCheck(client, List.of(new Server("hung", url), new Server("stopped", absent)))
              .examine();

      assertThat(found).extracting(Finding::subject).containsExactly("hung", "stopped");
      assertThat(found.getFirst().message()).contains("does not answer").doesNotContain("secret");
    }
  }
}
