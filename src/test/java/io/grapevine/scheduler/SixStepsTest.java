package io.grapevine.scheduler;

import static io.grapevine.rest.model.JobEventView.EventKind.ATTEMPT_ENDED;
import static io.grapevine.rest.model.JobEventView.EventKind.ATTEMPT_STARTED;
import static io.grapevine.rest.model.JobEventView.EventKind.AWARDED;
import static io.grapevine.rest.model.JobEventView.EventKind.BID_RECEIVED;
import static io.grapevine.rest.model.JobEventView.EventKind.CONCLUDED;
import static io.grapevine.rest.model.JobEventView.EventKind.FAILED_OVER;
import static io.grapevine.rest.model.JobEventView.EventKind.OFFER_ANNOUNCED;
import static io.grapevine.rest.model.JobEventView.EventKind.OUTCOME_BROADCAST;
import static io.grapevine.rest.model.JobEventView.EventKind.PAYLOAD_SENT;
import static io.grapevine.rest.model.JobEventView.EventKind.RESULT_ACKNOWLEDGED;
import static io.grapevine.rest.model.JobEventView.EventKind.SUBMITTED;
import static io.grapevine.scheduler.SchedulerFixture.SECOND;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.store.EventCodec;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.rest.model.JobEventView;
import io.grapevine.rest.model.JobEventView.EventKind;
import io.grapevine.rest.model.JobTimeline;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.JobView.BidVerdict;
import io.grapevine.testing.NoArchive;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What clients see of the six steps of the protocol, from the histories of a real scheduler. */
class SixStepsTest {
  private static final Duration SHORT = Duration.ofMillis(10);
  private static final PeerNames NAMES =
      new PeerNames(SchedulerFixture.SELF, "me", new NoArchive());

  private final SchedulerFixture fixture = new SchedulerFixture();

  @Test
  void jobThatFailsOverNamesEachStep() {
    failOver();

    assertThat(events(1))
        .extracting(JobEventView::kind)
        .containsExactly(
            SUBMITTED,
            OFFER_ANNOUNCED,
            BID_RECEIVED,
            AWARDED,
            ATTEMPT_STARTED,
            PAYLOAD_SENT,
            ATTEMPT_ENDED,
            BID_RECEIVED,
            BID_RECEIVED,
            FAILED_OVER,
            AWARDED,
            ATTEMPT_STARTED,
            PAYLOAD_SENT,
            ATTEMPT_ENDED,
            RESULT_ACKNOWLEDGED,
            OUTCOME_BROADCAST,
            CONCLUDED);
    assertThat(first(1, FAILED_OVER))
        .containsEntry("previousWorker", peer(1).toString())
        .containsEntry("end", AttemptEnd.WORK_FAILED);
    assertThat(first(1, OFFER_ANNOUNCED)).containsEntry("earlier", false);
    assertThat(first(1, AWARDED)).containsEntry("reusedSlot", false);
    assertThat(first(1, AWARDED)).containsEntry("choice", ChoiceReason.ONLY_AVAILABLE);
  }

  @Test
  void jobInAReusedSlotShowsTheEarlierOfferAndBid() {
    fixture.worker(1, 1, SHORT);
    fixture.submit(1);
    fixture.run(SECOND);
    fixture.submit(2);
    fixture.run(SECOND);

    assertThat(fixture.offers).hasSize(1);
    long offer = fixture.offers.getFirst().id();
    assertThat(first(2, OFFER_ANNOUNCED))
        .isEqualTo(Map.of("offer", offer, "recipients", 1, "earlier", true));
    assertThat(first(2, BID_RECEIVED)).containsEntry("offer", offer).containsEntry("earlier", true);
    assertThat(first(2, AWARDED)).containsEntry("offer", offer).containsEntry("reusedSlot", true);
  }

  /** These are the entries that recovery needs. The other steps ride on them. */
  @Test
  void stepsCostNoWritesOfTheirOwnHoweverManyWorkersBid() {
    IntStream.rangeClosed(1, 12).forEach(worker -> fixture.worker(worker, 1, SHORT));
    fixture.submit(100);
    fixture.run(SECOND);
    fixture.effects.clear();

    fixture.submit(IntStream.rangeClosed(1, 40).toArray());
    fixture.run(SECOND);

    for (int job = 1; job <= 40; job++) {
      assertThat(events(job)).extracting(JobEventView::step).contains(1, 2, 3, 4, 6);
      assertThat(history(job))
          .hasExactlyElementsOfTypes(
              JobEvent.Submitted.class,
              JobEvent.Awarded.class,
              JobEvent.AttemptStarted.class,
              JobEvent.AttemptEnded.class,
              JobEvent.Concluded.class);
    }
    assertThat(events(1)).filteredOn(event -> event.kind() == BID_RECEIVED).hasSize(12);
    assertThat(fixture.effects)
        .as("three writes for each job after its award")
        .filteredOn(
            effect ->
                effect instanceof SchedulerEffect.Write it
                    && !(it.event() instanceof JobEvent.Submitted
                        || it.event() instanceof JobEvent.Awarded))
        .hasSize(40 * 3);
  }

  @Test
  void longerHistoryOnlyAppendsEventsAlsoAfterARestart() {
    failOver();
    List<JobEvent> stored =
        history(1).stream().map(EventCodec::encode).map(EventCodec::decode).toList();

    for (int size = 1; size <= stored.size(); size++) {
      List<JobEventView> early = JobTimeline.of(stored.subList(0, size), NAMES);
      assertThat(early).isEqualTo(events(1).subList(0, early.size()));
    }
  }

  @Test
  void awardThatWasNeverConfirmedClaimsNoPayload() {
    List<JobEvent> history = JobFixture.dialing().connectionLost(1).cancel().history();

    assertThat(JobTimeline.of(history, NAMES))
        .extracting(JobEventView::kind)
        .contains(ATTEMPT_STARTED)
        .doesNotContain(PAYLOAD_SENT);
  }

  @Test
  void cancelledJobIsBroadcastAndHasNoAcknowledgement() {
    fixture.submit(1);
    fixture.cancel(1);

    assertThat(events(1))
        .extracting(JobEventView::kind)
        .containsExactly(SUBMITTED, OUTCOME_BROADCAST, CONCLUDED);
  }

  @Test
  void idleWorkerWhoseBidHasExpiredIsNotCalledBusy() {
    fixture.worker(1, 1, Duration.ofMillis(900));
    fixture.worker(2, 1, SHORT);
    fixture.submit(1);
    fixture.run(Duration.ofMillis(3_500));
    fixture.submit(2);

    assertThat(verdicts(2)).containsExactly(BidVerdict.CHOSEN, BidVerdict.NO_SLOT_RESERVED);
  }

  @Test
  void workerWhoseSlotsAreAllTakenIsCalledBusy() {
    fixture.worker(1, 1, SECOND);
    fixture.worker(2, 1, SECOND);
    fixture.submit(1, 2);
    fixture.run(SHORT);

    assertThat(verdicts(2)).containsExactly(BidVerdict.CHOSEN, BidVerdict.BUSY);
  }

  @Test
  void workerThatHasFailedTheJobIsExcludedAndAnotherIsOutbid() {
    failOver();

    assertThat(verdicts(1))
        .containsExactlyInAnyOrder(
            BidVerdict.FAILED, BidVerdict.CHOSEN, BidVerdict.EXCLUDED, BidVerdict.OUTBID);
  }

  /** Worker 1 bids first and fails job 1; one of two others delivers. */
  private void failOver() {
    fixture.worker(1, 1, SHORT).failing(Failure.transientFailure(FailureCode.WORK_FAILED, "no"));
    fixture.worker(2, 1, SHORT);
    fixture.worker(3, 1, SHORT);
    fixture.submit(1);
    fixture.run(SECOND);
  }

  private List<JobEvent> history(int number) {
    return Objects.requireNonNull(fixture.store.get(job(number)));
  }

  private List<JobEventView> events(int number) {
    return JobTimeline.of(history(number), NAMES);
  }

  private Map<String, Object> first(int number, EventKind kind) {
    return events(number).stream()
        .filter(event -> event.kind() == kind)
        .findFirst()
        .orElseThrow()
        .members();
  }

  private List<BidVerdict> verdicts(int number) {
    return JobView.summary(Job.of(history(number)), NAMES).bids().stream()
        .map(JobView.BidView::verdict)
        .toList();
  }
}
