package io.grapevine.worker;

import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Client;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Settings;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HandedOverJobTest {
  @Test
  void workerMustAllowEachPeerThatHadTheJob() {
    WorkerConfig worker =
        Settings.worker(Map.of(JobSamples.ECHO, 1)).requesters(Set.of(peer(1), peer(2))).config();
    assertThat(worker.allows(peer(1), "ann@example.org")).isTrue();
    assertThat(worker.allows(peer(1), "ann@" + peer(2))).isTrue();
    assertThat(worker.allows(peer(1), "ann@" + peer(3))).isFalse();
    assertThat(worker.allows(peer(1), "ann@" + peer(3) + "@" + peer(2))).isFalse();
    assertThat(worker.allows(peer(3), "ann@" + peer(2))).isFalse();
  }

  @Test
  void submitterNamesEachPeerThatHadTheJob() {
    assertThat(new Client("ann@" + peer(3) + "@" + peer(2), peer(1)).peers())
        .containsExactly(peer(1), peer(2), peer(3));
  }
}
