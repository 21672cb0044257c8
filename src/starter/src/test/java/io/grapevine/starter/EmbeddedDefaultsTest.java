package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobId;
import io.grapevine.network.membership.Membership;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.WorkerProperties;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.util.FileSystemUtils;

@Tag("slow")
class EmbeddedDefaultsTest {
  @Test
  void applicationsWithoutSettingsStayOnLoopbackAndHaveADirectoryEach() throws IOException {
    Path data = Path.of("grapevine-data");
    assumeTrue(Files.notExists(data), "The test must not delete the data of a real application.");
    try (var applications = new TestApplications()) {
      var first = applications.start(List.of());
      var second = applications.start(List.of());
      NetworkProperties network = first.getBean(NetworkProperties.class);
      Peer peer = first.getBean(Peer.class);

      assertThat(first.getBean(Membership.class).keys())
          .hasSize(1)
          .isNotEqualTo(second.getBean(Membership.class).keys());
      assertThat(network.mdns()).isFalse();
      assertThat(peer.addresses()).singleElement().asString().startsWith("/ip4/127.0.0.1/");
      assertThat(second.getBean(Peer.class).peerId()).isNotEqualTo(peer.peerId());
      assertThat(data.resolve("2/grapevine.db")).exists();

      JobId id = first.getBean(JobClient.class).submit("unserved", 1);
      first.close();
      assertThat(applications.start(List.of()).getBean(JobClient.class).find(id)).isPresent();
    } finally {
      FileSystemUtils.deleteRecursively(data);
    }
  }

  @Test
  void disabledStarterHasNoBeans() {
    try (var applications = new TestApplications()) {
      assertThat(applications.start(List.of("grapevine.enabled=false")).getBeanDefinitionNames())
          .noneMatch(name -> name.contains("grapevine"));
    }
  }

  @ParameterizedTest
  @CsvSource({"10, 6", "50, 16"})
  void slotsFollowTheSizeOfThePool(int connections, int slots) {
    try (var applications = new TestApplications()) {
      var settings =
          List.of(
              "grapevine.test=true",
              "database.url=" + TestApplications.freshH2Url(),
              "database.maximum-pool-size=" + connections);
      assertThat(
              applications
                  .start(settings, TestApplications.WithDatabase.class)
                  .getBean(WorkerProperties.class)
                  .slots())
          .isEqualTo(slots);
    }
  }
}
