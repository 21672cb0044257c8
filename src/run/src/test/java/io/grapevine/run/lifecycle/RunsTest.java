package io.grapevine.run.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.run.FakeRuns;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RunsTest {
  @Test
  void runWhoseJobIsNoLongerKnownEndsAndSaysSo(@TempDir Path home) throws IOException {
    try (FakeRuns peer = new FakeRuns(home);
        Runs runs = new Runs(peer.store, peer.jobs, peer.cache)) {
      peer.submit(peer.create("run", "make"));
      peer.service.reset();

      runs.resume();

      assertThat(peer.grapevine("wait", "1")).isEqualTo(Run.FAILED);
      assertThat(peer.user.errors()).contains("run 1 is no longer known to your peer");
      assertThat(peer.reopenStore().open()).isEmpty();
    }
  }
}
