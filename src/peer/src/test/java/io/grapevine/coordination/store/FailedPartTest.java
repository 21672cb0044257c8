package io.grapevine.coordination.store;

import static io.grapevine.testing.JobSamples.SLOT_ORIGIN;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.TOKEN;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.reservation;
import static io.grapevine.testing.JobSamples.spec;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.testing.NoArchive;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FailedPartTest {
  private static final Failure BROKEN =
      Failure.transientFailure(FailureCode.WORK_FAILED, "no encoder").with("in stamp");

  private Job part =
      Job.submitted(
          new JobEvent.Submitted(job(1), START, spec(1, 3, Delivery.AT_LEAST_ONCE), peer(0)));

  @Test
  void stackTraceOfAnEarlierWorkerIsNotAttributedToTheLatestOne() {
    attempt(1, AttemptEnd.WORK_FAILED, BROKEN);
    assertThat(new FailedPart(part, "child 1").stackTrace()).contains("in stamp");

    attempt(2, AttemptEnd.CONNECTION_LOST, null);
    assertThat(new FailedPart(part, "child 1").stackTrace()).isEmpty();
  }

  @Test
  void descriptionNamesAnotherWorkerThatHasFailedThePart() {
    PeerNames names = new PeerNames(peer(0), "me", new NoArchive());
    names.heard(peer(1), "broken", null);
    names.heard(peer(3), "healthy", null);
    attempt(1, AttemptEnd.WORK_FAILED, BROKEN);
    assertThat(new FailedPart(part, "child 1").describe(names)).doesNotContain("Before");

    attempt(2, AttemptEnd.NOT_BEGUN, null);
    attempt(3, AttemptEnd.CONNECTION_LOST, null);

    assertThat(new FailedPart(part, "child 1").describe(names))
        .endsWith("on healthy. Before that, it failed on broken.");
  }

  @ParameterizedTest
  @EnumSource(names = {"DECLINED", "CONNECTION_LOST", "HEARTBEATS_MISSED"})
  void errorAfterACrashSaysThatTheWorkerWasLost(AttemptEnd end) {
    attempt(1, end, null);

    assertThat(part.error()).contains("The worker was lost while running the job.");
  }

  /** Adds an attempt at the worker of the same number. */
  private void attempt(int number, AttemptEnd end, @Nullable Failure failure) {
    AttemptId id = new AttemptId(job(1), number);
    part =
        part.apply(
                new JobEvent.Awarded(
                    job(1),
                    START,
                    id,
                    peer(number),
                    reservation(number),
                    TOKEN,
                    SLOT_ORIGIN,
                    List.of(),
                    false,
                    null))
            .apply(new JobEvent.AttemptStarted(job(1), START, id, true))
            .apply(new JobEvent.AttemptEnded(job(1), START, id, end, "", failure));
  }
}
