package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobHandler;
import io.grapevine.files.DiskGauge;
import io.grapevine.files.DiskSpace;
import io.grapevine.files.FileFolder;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.test.util.ReflectionTestUtils;

@Tag("slow")
class PeerHealthTest {
  static class SmallDisk {
    private volatile long free;

    /** The store makes the folder, so its gauge can only be replaced afterwards. */
    SmallDisk(FileFolder folder) {
      ReflectionTestUtils.setField(
          folder.quota(), "gauge", new DiskGauge(() -> new DiskSpace(free, 1 << 30)));
    }

    @JobHandler("print")
    void print() {}
  }

  @Test
  void workerIsOutOfServiceWhileItsDiskIsFull() {
    try (TestApplications applications = new TestApplications()) {
      var context = applications.start(List.of("grapevine.test=true"), SmallDisk.class);
      var worker = PeerHealth.worker(context.getBean(Peer.class));
      await()
          .untilAsserted(
              () ->
                  assertThat(worker.health())
                      .asString()
                      .startsWith("OUT_OF_SERVICE")
                      .contains("print=the disk of this worker is full"));

      context.getBean(SmallDisk.class).free = 1 << 30;

      await().untilAsserted(() -> assertThat(worker.health()).hasToString("UP {}"));
    }
  }
}
