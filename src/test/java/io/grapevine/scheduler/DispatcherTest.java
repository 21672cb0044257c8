package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Delivery;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Offer;
import io.grapevine.job.WorkType;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Settings;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DispatcherTest {
  private final SchedulerConfig config = Settings.scheduler(peer(100));
  private final JobQueue queue = new JobQueue(config.queue());
  private final Effects effects = new Effects(1);
  private final JobSpec job = JobSamples.spec(1, 3, Delivery.AT_LEAST_ONCE);

  @Test
  void kindsWithoutWaitingJobsAreForgottenWhenThereAreMany() {
    Dispatcher dispatcher = dispatcher(job);
    WorkerPool waiting = dispatcher.pool(Kind.of(job));
    WorkerPool idle = dispatcher.pool(kind(0));

    for (int number = 1; number < 3 * Dispatcher.KINDS_MAX; number++) {
      dispatcher.pool(kind(number));
    }

    assertThat(dispatcher.pool(Kind.of(job))).isSameAs(waiting);
    assertThat(dispatcher.pool(kind(0))).isNotSameAs(idle);
  }

  @Test
  void namedWorkersAreAllAsked() {
    JobOptions named = job.options().toBuilder().workers(Set.of(peer(7))).build();
    Offer offer =
        offer(
            dispatcher(new JobSpec(job.id(), job.type(), job.payload(), named, null, null)), START);

    assertThat(offer.samplingRate()).isEqualTo(Offer.SAMPLE_ALL);
    assertThat(offer.workers()).containsExactly(peer(7));
  }

  @Test
  void answerToAnUnknownOfferIsIgnored() {
    Dispatcher dispatcher = dispatcher(job);
    dispatcher.bidReceived(SchedulerFixture.bid(offer(dispatcher, START).id() + 1, 1, 1), START);
    assertThat(dispatcher.pool(Kind.of(job)).workers()).isEmpty();
  }

  /** This job waits, in a network of thousands of workers. */
  private Dispatcher dispatcher(JobSpec waiting) {
    queue.resume(waiting);
    queue.await(waiting.id(), Line.of(waiting, Set.of()), 1);
    return new Dispatcher(
        config.self(),
        _ -> 3_200,
        queue,
        new Matching(config.policy(), _ -> 0),
        effects,
        _ -> JobFixture.of(waiting).attempts,
        (_, _, _, _) -> {});
  }

  private Offer offer(Dispatcher dispatcher, Instant now) {
    dispatcher.changed();
    dispatcher.dispatch(now);
    return ((SchedulerEffect.PublishOffer) effects.take().getLast()).offer();
  }

  private static Kind kind(int number) {
    return new Kind(new WorkType("type-" + number), List.of());
  }
}
