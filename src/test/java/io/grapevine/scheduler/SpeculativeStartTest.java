package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.receipt;
import static io.grapevine.testing.JobSamples.spec;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.scheduler.SchedulerEffect.AbandonAttempt;
import io.grapevine.scheduler.SchedulerEffect.AcknowledgeResult;
import io.grapevine.scheduler.SchedulerEffect.Detach;
import io.grapevine.scheduler.SchedulerEffect.Dial;
import io.grapevine.scheduler.SchedulerEffect.Publish;
import io.grapevine.scheduler.SchedulerEffect.SendPayload;
import io.grapevine.scheduler.SchedulerEffect.Write;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Job 2 finds the slot that job 1 has left, and the journal answers only when a test says so. */
class SpeculativeStartTest {
  private static final JobSpec PLAIN = spec(2, 3, Delivery.AT_LEAST_ONCE);

  private final SchedulerFixture fixture = new SchedulerFixture();
  private final List<SchedulerEffect> effects = new ArrayList<>();

  @BeforeEach
  void leaveASlot() {
    fixture.worker(1, 1, Duration.ofMillis(1));
    fixture.submit(1);
    fixture.run(Duration.ofSeconds(1));
  }

  @Test
  void payloadLeavesWithTheAwardWhichIsWrittenWithTheSubmission() {
    submit(PLAIN, true);

    assertThat(all(SendPayload.class)).hasSize(1);
    assertThat(all(Write.class).getFirst().awardAmong(effects)).contains(all(Write.class).get(1));
  }

  @Test
  void resultIsAcknowledgedAndPublishedOnlyWhenTheOutcomeIsDurable() {
    submit(PLAIN, true);
    deliver();

    assertThat(all(Write.class).getLast().event()).isInstanceOf(JobEvent.Concluded.class);
    assertThat(all(AcknowledgeResult.class)).isEmpty();
    assertThat(all(Publish.class)).isEmpty();
    all(Write.class).forEach(write -> handle(new SchedulerEvent.Stored(job(2), write.write())));
    assertThat(all(AcknowledgeResult.class)).hasSize(1);
    assertThat(all(Publish.class)).hasSize(1);
  }

  @Test
  void payloadIsRepeatedToTheSameWorkerAfterAReconnect() {
    submit(PLAIN, true);
    Dial dial = all(Dial.class).getFirst();
    handle(new AttemptEvent.AwardConfirmed(dial.attempt()));
    handle(new AttemptEvent.ConnectionLost(dial.attempt(), "reset"));
    handle(new AttemptEvent.AwardConfirmed(dial.attempt()));

    assertThat(all(SendPayload.class))
        .extracting(SendPayload::attempt)
        .containsExactly(dial.attempt(), dial.attempt());
  }

  @Test
  void payloadOfTheSecondAttemptWaitsForItsAward() {
    submit(PLAIN, true);
    Dial first = all(Dial.class).getFirst();
    handle(new AttemptEvent.DialFailed(first.attempt(), "refused"));
    long offer = all(SchedulerEffect.PublishOffer.class).getLast().offer().id();
    handle(new SchedulerEvent.BidReceived(SchedulerFixture.bid(offer, 2, 1)));
    Dial second = all(Dial.class).getLast();
    handle(new AttemptEvent.AwardConfirmed(second.attempt()));

    assertThat(second.attempt()).isNotEqualTo(first.attempt());
    assertThat(all(SendPayload.class))
        .extracting(SendPayload::attempt)
        .containsExactly(first.attempt());
  }

  @Test
  void payloadWaitsUnlessTheSubmissionAllowsSpeculation() {
    assertWaits(PLAIN, false);
  }

  @Test
  void payloadOfAnAtMostOnceJobWaits() {
    assertWaits(spec(2, 3, Delivery.AT_MOST_ONCE), true);
  }

  @Test
  void payloadOfAJobWithOneAttemptWaits() {
    assertWaits(spec(2, 1, Delivery.AT_LEAST_ONCE), true);
  }

  @Test
  void payloadWaitsIfTheSlotComesAfterTheSubmission() {
    fixture.run(Duration.ofMinutes(1));
    submit(PLAIN, true);
    long offer = all(SchedulerEffect.PublishOffer.class).getLast().offer().id();
    handle(new SchedulerEvent.BidReceived(SchedulerFixture.bid(offer, 1, 1)));

    assertThat(all(Dial.class)).hasSize(1);
    assertThat(all(SendPayload.class)).isEmpty();
  }

  @Test
  void workerIsStoppedIfTheSubmissionCannotBeStored() {
    submit(PLAIN, true);
    failWrites();

    assertThat(all(AbandonAttempt.class)).hasSize(1);
  }

  @Test
  void resultIsNotAcknowledgedIfTheSubmissionCannotBeStored() {
    submit(PLAIN, true);
    deliver();
    failWrites();

    assertThat(all(Detach.class)).containsExactly(new Detach(job(2)));
    assertThat(all(AcknowledgeResult.class)).isEmpty();
    assertThat(all(Publish.class)).isEmpty();
    assertThat(fixture.scheduler.load().unfinished()).isZero();
  }

  private void assertWaits(JobSpec spec, boolean maySpeculate) {
    submit(spec, maySpeculate);
    handle(new AttemptEvent.AwardConfirmed(all(Dial.class).getFirst().attempt()));

    assertThat(all(SendPayload.class)).isEmpty();
  }

  private void submit(JobSpec spec, boolean maySpeculate) {
    var entry = new JobEvent.Submitted(spec.id(), fixture.now, spec, SchedulerFixture.SELF);
    handle(new SchedulerEvent.Submitted(entry, fixture.client, maySpeculate));
  }

  private void deliver() {
    Dial dial = all(Dial.class).getFirst();
    Content result = content("result");
    var receipt = receipt(dial.attempt(), SchedulerFixture.SELF, dial.worker(), result);
    handle(new AttemptEvent.AwardConfirmed(dial.attempt()));
    handle(new AttemptEvent.ResultReceived(dial.attempt(), result, receipt, Duration.ZERO));
  }

  private void failWrites() {
    all(Write.class)
        .forEach(write -> handle(new SchedulerEvent.StoreFailed(job(2), write.write())));
  }

  private void handle(SchedulerEvent event) {
    effects.addAll(fixture.scheduler.handle(event, fixture.now));
  }

  private <T> List<T> all(Class<T> kind) {
    return effects.stream().filter(kind::isInstance).map(kind::cast).toList();
  }
}
