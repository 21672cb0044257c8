package io.grapevine.coordination.store;

import static io.grapevine.testing.CoordinationSamples.SELF;
import static io.grapevine.testing.CoordinationSamples.concluded;
import static io.grapevine.testing.CoordinationSamples.job;
import static io.grapevine.testing.CoordinationSamples.refused;
import static io.grapevine.testing.CoordinationSamples.submitted;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptId;
import io.grapevine.job.JobEvent;
import io.grapevine.job.Progress;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.Intakes;
import org.junit.jupiter.api.Test;

class InMemoryJobStoreTest extends JobStoreContract {
  @Override
  protected JobStore store() {
    return new InMemoryJobStore();
  }

  @Test
  void longHistoryHasNoFurtherProgressButTheOutcome() {
    InMemoryJobStore store = new InMemoryJobStore();
    Intakes.admit(store, submitted(1), null, null).join();
    for (int i = 0; i < 2 * JobStore.MAX_HISTORY; i++) {
      store
          .append(
              new JobEvent.ProgressReported(
                  job(1),
                  CoordinationSamples.T0,
                  new AttemptId(job(1), 1),
                  new Progress(i % 100, "")),
              null)
          .join();
    }
    JobEvent end = concluded(refused(job(1), SELF));
    store.append(end, null).join();
    assertThat(store.history(job(1))).hasSize(JobStore.MAX_HISTORY + 1).endsWith(end);
  }
}
