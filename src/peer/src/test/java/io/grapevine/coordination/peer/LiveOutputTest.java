package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.concluded;
import static io.grapevine.testing.CoordinationSamples.job;
import static io.grapevine.testing.CoordinationSamples.peer;
import static io.grapevine.testing.CoordinationSamples.refused;
import static io.grapevine.testing.CoordinationSamples.submitted;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.LiveJob.Step;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Job;
import io.grapevine.job.JobStatus;
import io.grapevine.job.data.Bytes;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class LiveOutputTest {
  private static final AttemptId FIRST = new AttemptId(job(1), 1);
  private static final AttemptId SECOND = new AttemptId(job(1), 2);

  private final LiveOutput output = new LiveOutput(Job.submitted(submitted(1)), _ -> {});

  /** Adds pieces until there is no room, and returns how many there were. */
  private int fill(int size) throws InterruptedException {
    int count = 0;
    while (output.add(piece(size), Duration.ZERO)) {
      count++;
    }
    return count;
  }

  private static Step.Output piece(int size) {
    return new Step.Output(peer(1), "text/plain", Bytes.wrap(new byte[size]));
  }

  @Test
  void emptyPiecesHaveALimitToo() throws InterruptedException {
    assertThat(fill(0)).isLessThan(1_000);
    output.next(Duration.ZERO);
    assertThat(fill(0)).isEqualTo(1);
  }

  @Test
  void clientGetsTheOutputOfOneAttempt() {
    assertThat(output.accepts(FIRST, () -> true)).isTrue();
    assertThat(output.accepts(SECOND, () -> true)).isFalse();
    assertThat(output.accepts(FIRST, () -> false)).as("it has begun already").isTrue();
  }

  @Test
  void outputThatCannotBeginLeavesRoomForAnotherAttempt() {
    assertThat(output.accepts(FIRST, () -> false)).isFalse();
    assertThat(output.accepts(SECOND, () -> true)).isTrue();
  }

  @Test
  void clientGetsTheOutputBeforeTheEnd() throws InterruptedException {
    output.add(piece(1), Duration.ZERO);
    output.apply(concluded(refused(job(1), peer(2))), null);
    assertThat(output.next(Duration.ZERO)).contains(piece(1));
    assertThat(output.next(Duration.ZERO).orElseThrow())
        .isInstanceOfSatisfying(
            Step.Over.class, over -> assertThat(over.job().status()).isEqualTo(JobStatus.REFUSED));
  }

  @Test
  void workerDoesNotWaitForAClientThatHasGone() throws InterruptedException {
    fill(1_000);
    output.close();
    assertThat(output.add(piece(1), Duration.ZERO)).isTrue();
    assertThat(output.accepts(FIRST, () -> true)).isFalse();
  }
}
