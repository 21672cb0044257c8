package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.FailureCode;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.StopSignal;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerFixture.Machine;
import io.grapevine.testing.Settings;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** An item of a long-running type survives what a single job survives. */
class LongRunningBatchTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration WORK = Duration.ofMinutes(10);

  private final SchedulerFixture fixture = new SchedulerFixture();

  @Test
  void itemsStayAtTheirWorkerThroughAGapInTheNetwork() {
    Machine only = fixture.worker(1, 3, WORK);
    start(3);

    fixture.disconnect(only);
    fixture.run(MINUTE.multipliedBy(5));
    fixture.reconnect(only);
    fixture.run(WORK);

    assertThat(outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(fixture.started).hasSize(3);
  }

  @Test
  void requesterThatWasCutOffLooksForItsWorkersBeforeItReplacesThem() {
    Machine busy = fixture.worker(1, 1, WORK);
    start(1);
    fixture.disconnect(busy);
    fixture.run(MINUTE);

    fixture.worker(2, 1, WORK);
    int offers = fixture.offers.size();
    while (fixture.offers.size() == offers) {
      fixture.run(Duration.ofMillis(100));
    }
    fixture.run(Duration.ofSeconds(3));
    fixture.reconnect(busy);
    fixture.run(WORK);

    assertThat(outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(fixture.started).hasSize(1);
  }

  @Test
  void itemGoesToAnotherWorkerIfItsOwnStaysAway() {
    Machine first = fixture.worker(1, 1, WORK);
    start(1);

    fixture.lose(first);
    fixture.worker(2, 1, WORK);
    fixture.run(WORK.plus(MINUTE));

    assertThat(outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(fixture.started).hasSize(2);
  }

  @Test
  void pinnedItemWaitsInItsBatchIfItsWorkerIsLostBetweenBidAndAward() {
    fixture.plan =
        new BatchPlan() {
          @Override
          public Optional<PeerId> worker(String item) {
            return Optional.of(peer(1));
          }
        };
    fixture.worker(2, 1, WORK);
    start(1);
    long offer = fixture.offers.getLast().id();

    fixture.handle(new SchedulerEvent.BidReceived(SchedulerFixture.bid(offer, 1, 1)));
    fixture.run(MINUTE);

    assertThat(fixture.awardsByWorker()).containsOnlyKeys(1);
    assertThat(fixture.waitReason(1)).isPresent();

    fixture.worker(1, 1, WORK);
    fixture.run(WORK.plus(MINUTE));

    assertThat(outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(fixture.started).hasSize(1);
  }

  @Test
  void itemIsStartedNoMoreOftenThanASingleJob() {
    Machine machine = fixture.worker(1, 1, WORK);
    start(1);

    for (int next = 2; next < 8; next++) {
      fixture.lose(machine);
      machine = fixture.worker(next, 1, WORK);
      fixture.run(MINUTE.multipliedBy(2));
    }

    assertThat(outcome().status()).isEqualTo(JobStatus.FAILED);
    assertThat(fixture.started).hasSize(3);
  }

  @Test
  void defectInABatchStopsItsShares() {
    fixture.worker(1, 2, WORK);
    start(5);

    fixture.handle(new SchedulerEvent.EffectFailed(job(1), "a test", new IllegalStateException()));
    fixture.handle(new SchedulerEvent.DeadlineReached());
    fixture.handle(new SchedulerEvent.HistoriesRead(fixture.journal.keySet(), fixture.journal));

    assertThat(outcome().failure()).extracting("code").isEqualTo(FailureCode.INTERNAL);
    assertThat(fixture.effects)
        .filteredOn(SchedulerEffect.AbandonAttempt.class::isInstance)
        .hasSize(2);
    assertThat(fixture.scheduler.load().unfinished()).isZero();
  }

  @Test
  void interruptedBatchStartsNoFurtherItemAndWaitsForThoseThatRun() {
    fixture.worker(1, 2, WORK);
    start(5);

    fixture.handle(new SchedulerEvent.CancelRequested(job(1), "enough", StopSignal.INTERRUPT));

    assertThat(fixture.effects)
        .filteredOn(SchedulerEffect.SignalAttempt.class::isInstance)
        .hasSize(2);
    assertThat(fixture.outcome(1)).isEmpty();
    fixture.run(WORK.plus(MINUTE));
    assertThat(outcome().status()).isEqualTo(JobStatus.CANCELLED);
    assertThat(fixture.started).hasSize(2);
  }

  private void start(int items) {
    fixture.submitBatch(1, items, Settings.LONG_RUNNING, Duration.ofDays(1));
    fixture.run(Duration.ofSeconds(10));
  }

  private Outcome outcome() {
    return fixture.outcome(1).orElseThrow();
  }
}
