package io.grapevine.coordination.store;

import static io.grapevine.testing.CoordinationSamples.SELF;
import static io.grapevine.testing.CoordinationSamples.T0;
import static io.grapevine.testing.CoordinationSamples.concluded;
import static io.grapevine.testing.CoordinationSamples.job;
import static io.grapevine.testing.CoordinationSamples.peer;
import static io.grapevine.testing.CoordinationSamples.refused;
import static io.grapevine.testing.CoordinationSamples.submitted;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptId;
import io.grapevine.job.JobEvent;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HistoryWriterTest {
  private final InMemoryJobStore store = new InMemoryJobStore();
  private final List<SchedulerEvent> answers = new ArrayList<>();
  private final HistoryWriter writer = new HistoryWriter(store, Runnable::run, answers::add);

  @Test
  void entryThatTheStoreDoesNotAcceptIsAnswered() {
    Intakes.admit(store, submitted(1), null, null).join();
    writer.write(List.of(new SchedulerEffect.Write(2, concluded(refused(job(1), SELF)), null)));
    JobEvent.Awarded late =
        new JobEvent.Awarded(
            job(1),
            T0,
            new AttemptId(job(1), 1),
            peer(1),
            ReservationId.NONE,
            JobSamples.TOKEN,
            JobSamples.SLOT_ORIGIN,
            List.of(),
            false,
            null);
    writer.write(List.of(new SchedulerEffect.Write(3, late, null)));
    assertThat(answers)
        .containsExactly(
            new SchedulerEvent.Stored(job(1), 2), new SchedulerEvent.StoreFailed(job(1), 3));
  }
}
