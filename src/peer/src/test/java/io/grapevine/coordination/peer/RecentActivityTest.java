package io.grapevine.coordination.peer;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.reservation;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.Activity;
import io.grapevine.job.AttemptId;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecentActivityTest {
  private Instant now = START;
  private int waiting;
  private final RecentActivity activity = new RecentActivity(() -> now, () -> waiting);

  @Test
  void minuteHasTheDeepestQueueAndTheWaitForTheFirstWorker() {
    JobId job = JobId.of(peer(0), START.toEpochMilli(), 0, 0);
    for (int attempt = 1; attempt <= 2; attempt++) {
      now = now.plusSeconds(3);
      waiting = 10 - attempt;
      activity.deadlineReached(now);
      activity.jobEvent(
          new JobEvent.Awarded(
              job,
              now,
              new AttemptId(job, attempt),
              peer(1),
              reservation(1),
              JobSamples.TOKEN,
              JobSamples.SLOT_ORIGIN,
              List.of(),
              false,
              null));
    }

    assertThat(activity.minutes())
        .containsExactly(new Activity(START, 9, 0, 1, Duration.ofSeconds(3)));
  }

  @Test
  void minutesOlderThanAnHourAreForgotten() {
    for (int minute = 0; minute < 100; minute++) {
      now = now.plusSeconds(60);
      activity.deadlineReached(now);
    }

    assertThat(activity.minutes()).hasSize(60);
    assertThat(activity.minutes().getLast().minute()).isEqualTo(now);
  }
}
