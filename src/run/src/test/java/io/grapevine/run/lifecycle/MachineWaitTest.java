package io.grapevine.run.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.Job;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WaitReason;
import io.grapevine.job.batch.BatchProgress;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.FakeMembers;
import io.grapevine.run.FakeRuns;
import io.grapevine.run.request.Items;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A run with {@code --on all} for the attic, which is off, and for this machine. */
class MachineWaitTest {
  @ParameterizedTest
  @CsvSource({
    "busy, 2, ''",
    "no-program, 2, not run;not run",
    "not-lent, 2, not run;not lent",
    "no-program, 1, ''"
  })
  void machinesAreGivenUpUnlessOneIsBusyOrAResultIsOnItsWay(
      String code, int queued, String statuses, @TempDir Path home) throws IOException {
    try (FakeRuns peer = new FakeRuns(home)) {
      PeerId self = peer.service.names().self();
      Run run =
          peer.create(
              List.of("run", "--on", "all", "true"),
              new Items(Map.of("machine", List.of("attic", "box"))),
              List.of(FakeMembers.OTHER.toString(), self.toString()),
              Map.of());
      Job job = peer.submit(run);
      Refusal refusal =
          new Refusal(
              1,
              self,
              code.equals("busy") ? RefusalReason.BUSY : RefusalReason.UNAVAILABLE,
              "",
              code);
      peer.service.waits(
          job.id(), new WaitReason(WaitReason.Cause.NO_WORKER, List.of(), List.of(refusal), 1));
      BatchProgress items = new BatchProgress(2, 0, 2 - queued, 0, 0, 0);
      MachineWait wait = new MachineWait(run, peer.jobs);

      // The first second of a wait passes without a look at the machines.
      await()
          .pollDelay(Duration.ofMillis(1100))
          .atMost(Duration.ofMinutes(1))
          .until(() -> wait.look(job, items).isPresent());

      assertThat(
              run.rows().values().stream()
                  .map(row -> row.status().words())
                  .collect(Collectors.joining(";")))
          .isEqualTo(statuses);
    }
  }
}
