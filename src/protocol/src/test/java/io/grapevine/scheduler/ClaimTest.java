package io.grapevine.scheduler;

import static io.grapevine.scheduler.SchedulerFixture.SELF;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect.Claim;
import io.grapevine.scheduler.SchedulerEvent.Recovered;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Which jobs the store awards in a claim, and which it leaves to the scheduler. */
class ClaimTest {
  private static final JobSpec SAMPLE = JobSamples.spec(1, 3, Delivery.AT_LEAST_ONCE);
  private static final Instant NOW = START.plusSeconds(10);
  private static final Duration TIME_LEFT = Duration.ofSeconds(50);
  private static final int FREE = 0;
  private static final int HELD = 1;

  private final Claim claim = claim(SELF, true);

  @Test
  void freshJobIsAwardedTheGrantAtItsPositionInTheClaim() {
    for (int place : List.of(FREE, HELD)) {
      assertThat(claim.award(place, stored(SAMPLE))).containsExactly(firstAward(place));
    }
  }

  @Test
  void jobOfAnotherRequesterChangesItsOwnerAndKeepsItsDeadline() {
    assertThat(claim(peer(7), true).award(FREE, stored(SAMPLE)))
        .containsExactly(new JobEvent.Claimed(SAMPLE.id(), NOW, peer(7), START), firstAward(FREE));
  }

  @Test
  void awardIsNeverOlderThanTheSubmission() {
    Instant later = NOW.plusSeconds(1);
    JobEvent entry = new JobEvent.Submitted(SAMPLE.id(), later, SAMPLE, SELF);
    assertThat(claim.award(FREE, new Recovered(List.of(entry), null, TIME_LEFT)))
        .extracting(JobEvent::at)
        .containsExactly(later);
  }

  @Test
  void retriedCancelledAndExpiredJobsAreNotAwarded() {
    List<JobEvent> fresh = stored(SAMPLE).history();
    List<JobEvent> failed = JobFixture.running().workFailed(1, true).history();
    var cancellation = new SchedulerEvent.CancelRequested(SAMPLE.id(), "");
    assertThat(claim.award(FREE, new Recovered(failed, null, TIME_LEFT))).isEmpty();
    assertThat(claim.award(FREE, new Recovered(fresh, cancellation, TIME_LEFT))).isEmpty();
    assertThat(claim.award(FREE, new Recovered(fresh, null, Duration.ZERO))).isEmpty();
  }

  @Test
  void claimWithoutAwardsLeavesAFreshJobToTheScheduler() {
    assertThat(claim(SELF, false).award(FREE, stored(SAMPLE))).isEmpty();
  }

  @Test
  void payloadMustFitTheWorkerOfItsGrant() {
    assertThat(claim.award(FREE, stored(SAMPLE.withPayload(content("x".repeat(100)))))).hasSize(1);
    assertThat(claim.award(FREE, stored(SAMPLE.withPayload(content("x".repeat(101)))))).isEmpty();
  }

  @Test
  void jobThatMayNotRunTwiceGetsOnlyAFreeSlot() {
    Recovered once = storedWith(options -> options.delivery(Delivery.AT_MOST_ONCE));
    assertThat(claim.award(FREE, once)).containsExactly(firstAward(FREE));
    assertThat(claim.award(HELD, once)).isEmpty();
  }

  @Test
  void jobWithOtherPreferencesThanTheSampleIsNotAwarded() {
    var soft =
        new Requirements(List.of(), List.of(new Requirement("name", Comparison.EQUALS, "attic")));

    assertThat(claim.award(FREE, storedWith(it -> it.requirements(soft)))).isEmpty();
  }

  private static Claim claim(PeerId requester, boolean awards) {
    return new Claim(
        Lanes.of(SAMPLE),
        requester,
        SAMPLE,
        List.of(grant(FREE), grant(HELD)),
        awards,
        Long.MAX_VALUE);
  }

  private static Grant grant(int place) {
    return new Grant(
        NOW,
        peer(place),
        JobSamples.reservation(place),
        JobFixture.token(place),
        JobSamples.SLOT_ORIGIN,
        List.of(),
        place == HELD,
        100,
        ChoiceReason.SOONEST);
  }

  private static JobEvent firstAward(int place) {
    return grant(place).award(new AttemptId(SAMPLE.id(), 1), NOW);
  }

  private static Recovered storedWith(UnaryOperator<JobOptionsBuilder> change) {
    JobOptions options = change.apply(SAMPLE.options().toBuilder()).build();
    return stored(new JobSpec(SAMPLE.id(), SAMPLE.type(), SAMPLE.payload(), options, null, "ada"));
  }

  private static Recovered stored(JobSpec job) {
    return new Recovered(
        List.of(new JobEvent.Submitted(job.id(), START, job, SELF)), null, TIME_LEFT);
  }
}
