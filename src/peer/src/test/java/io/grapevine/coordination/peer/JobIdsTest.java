package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.T0;
import static io.grapevine.testing.CoordinationSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.JobId;
import io.grapevine.testing.Randomised;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class JobIdsTest {
  @Test
  void jobIdsSortByTheirCreationAndNeverRepeat() {
    JobIds ids = new JobIds(peer(1), () -> T0, Randomised.ofSeed(7));
    Set<JobId> drawn = new HashSet<>();
    JobId last = ids.next();
    for (int i = 0; i < 20_000; i++) {
      JobId next = ids.next();
      assertThat(next).isGreaterThan(last);
      assertThat(next.value().version()).isEqualTo(7);
      assertThat(next.value().variant()).isEqualTo(2);
      assertThat(next.mayBelongTo(peer(1))).isTrue();
      assertThat(next.mayBelongTo(peer(2))).isFalse();
      assertThat(drawn.add(next)).isTrue();
      last = next;
    }
  }

  @Test
  void jobIdsContinueAfterAStoredOneAlthoughTheClockWasSetBack() {
    JobId stored = JobId.of(peer(2), T0.plusSeconds(3_600).toEpochMilli(), 4_095, -1);
    JobIds ids = new JobIds(peer(1), () -> T0, Randomised.ofSeed(7));

    ids.continueAfter(stored);

    assertThat(ids.next()).isGreaterThan(stored).isLessThan(ids.next());
  }
}
