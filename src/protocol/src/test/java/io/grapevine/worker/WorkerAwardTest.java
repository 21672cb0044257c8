package io.grapevine.worker;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.worker.WorkerFixture.LEASE;
import static io.grapevine.worker.WorkerFixture.OTHER;
import static io.grapevine.worker.WorkerFixture.PAYLOAD;
import static io.grapevine.worker.WorkerFixture.REQUESTER;
import static io.grapevine.worker.WorkerFixture.SCRAPE;
import static io.grapevine.worker.WorkerFixture.TIME_LEFT;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Client;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WorkerAwardTest {
  @Test
  void awardUsesAHeldSlot() {
    WorkerFixture fixture = WorkerFixture.withSlots(3).offer(2);
    assertThat(fixture.award(1).lines()).containsExactly("confirm #1");
    assertThat(fixture.held()).isEqualTo(1);
    assertThat(fixture.runs()).isEqualTo(1);
    assertThat(fixture.award(2).lines()).containsExactly("confirm #2");
    assertThat(fixture.held()).isZero();
  }

  @Test
  void awardWithoutABidIsDeclined() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).award(1);
    assertThat(fixture.lines()).containsExactly("decline #1 NO_BID");
    assertThat(fixture.reports())
        .containsExactly(new WorkerReport.Declined(fixture.assignment(1, 1), DeclineReason.NO_BID));
  }

  @Test
  void awardOnABidForAnotherRequesterIsDeclined() {
    WorkerFixture fixture = WorkerFixture.withSlots(2).offer(OTHER, 1);
    Assignment others = fixture.assign(OTHER, 1, 1, ECHO);
    Assignment stolen =
        new Assignment(WorkerFixture.former(1).requester(), others.attempt(), others.reservation());
    fixture.send(WorkerFixture.award(stolen, ECHO, 0, TIME_LEFT, LEASE));
    assertThat(fixture.lines()).containsExactly("decline #1 NO_BID");
  }

  /** The attempt may have run before the restart. */
  @Test
  void awardOnABidFromBeforeARestartIsDeclined() {
    WorkerFixture former = WorkerFixture.withSlots(1).offer(1).award(1);
    WorkerFixture fixture = new WorkerFixture(former.config, 2).offer(1);
    fixture.send(WorkerFixture.award(former.assignment(1, 1), ECHO, 0, TIME_LEFT, LEASE));
    assertThat(fixture.lines()).containsExactly("decline #1 NO_BID");
    assertThat(fixture.award(1).lines()).containsExactly("confirm #1");
  }

  @Test
  void awardOnAnExpiredBidUsesAFreeSlot() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1).after(Duration.ofSeconds(9));
    assertThat(fixture.held()).isZero();
    assertThat(fixture.award(1).lines()).containsExactly("confirm #1");
  }

  @Test
  void awardIsDeclinedIfItsSlotHasGoneToAnotherRequester() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1).after(Duration.ofMinutes(1));
    fixture.offer(OTHER, 1).start(OTHER, 2, ECHO, 0);
    assertThat(fixture.award(1).lines()).containsExactly("decline #1 NO_CAPACITY");
  }

  @Test
  void declinedAwardDoesNotBeginOnTheNextFreeSlot() {
    WorkerFixture fixture = WorkerFixture.running().award(2).completed(1);
    assertThat(fixture.award(2).lines()).containsExactly("decline #2 NO_CAPACITY");
    assertThat(fixture.award(3).lines()).containsExactly("confirm #3");
  }

  @Test
  void bidIsForgottenAfterAWhile() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1);
    assertThat(fixture.after(BidLog.MAX_AGE.minusMillis(1)).award(1).lines())
        .as("the worker knows that it has not begun")
        .containsExactly("decline #1 NO_CAPACITY");
    fixture = WorkerFixture.withSlots(1).offer(1).after(BidLog.MAX_AGE);
    assertThat(fixture.award(1).lines()).containsExactly("decline #1 NO_BID");
  }

  @Test
  void awardThatDoesNotMatchTheBidIsDeclined() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1);
    Assignment assignment = fixture.assign(REQUESTER, 1, 1, ECHO);
    fixture.send(WorkerFixture.award(assignment, SCRAPE, 0, TIME_LEFT, LEASE));
    assertThat(fixture.lines()).as("another type").containsExactly("decline #1 INVALID");
    fixture.send(WorkerFixture.award(assignment, ECHO, 0, Duration.ZERO, LEASE));
    assertThat(fixture.lines()).as("no time left").containsExactly("decline #1 INVALID");
    long tooLarge = fixture.config.maxPayloadSize() + 1;
    fixture.send(
        new WorkerEvent.AwardReceived(
            assignment,
            ECHO,
            0,
            tooLarge,
            PAYLOAD.digest(),
            TIME_LEFT,
            LEASE,
            null,
            false,
            1,
            Map.of(),
            false));
    assertThat(fixture.lines()).as("too large").containsExactly("decline #1 INVALID");
    assertThat(fixture.award(1).lines()).containsExactly("confirm #1");
  }

  @Test
  void runKnowsTheClientThatSubmittedItsJob() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1);

    assertThat(awardFor("ada", fixture).lines()).containsExactly("confirm #1");
    assertThat(fixture.payload(1, 1).only(WorkerEffect.StartRun.class).submitter())
        .isEqualTo(new Client("ada", JobSamples.peer(REQUESTER)));
  }

  private static WorkerFixture awardFor(String client, WorkerFixture fixture) {
    Assignment assignment = fixture.assign(REQUESTER, 1, 1, ECHO);
    return fixture.send(
        new WorkerEvent.AwardReceived(
            assignment,
            ECHO,
            0,
            PAYLOAD.size(),
            PAYLOAD.digest(),
            TIME_LEFT,
            LEASE,
            client,
            false,
            1,
            Map.of(),
            false));
  }

  // Payload

  @Test
  void payloadStartsTheHandler() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1).award(1);
    fixture.after(Duration.ofSeconds(1)).payload(1, 1);
    assertThat(fixture.lines()).containsExactly("start #1");
    assertThat(fixture.only(WorkerEffect.StartRun.class).limit()).isEqualTo(TIME_LEFT);
    assertThat(fixture.payload(1, 1).lines()).as("a second payload").isEmpty();
  }

  @Test
  void largePayloadRenewsTheLeaseWhileItComes() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1).award(1);
    for (int part = 1; part <= 3; part++) {
      fixture.after(LEASE.minusMillis(1));
      fixture.send(new WorkerEvent.PayloadArriving(fixture.assignment(1, 1)));
      assertThat(fixture.lines()).containsExactly("heartbeat #1");
    }
    assertThat(fixture.payload(1, 1).lines()).containsExactly("start #1");
  }

  @Test
  void payloadOfALocalRequesterMayTakeLongerThanTheLease() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1, 1).award(1, 1, 1, ECHO, 0);
    fixture.after(LEASE.multipliedBy(2));
    fixture.send(new WorkerEvent.PayloadReceived(fixture.assignment(1, 1, 1), PAYLOAD));
    assertThat(fixture.only(WorkerEffect.StartRun.class).payload()).isEqualTo(PAYLOAD);
  }

  @Test
  void wrongPayloadFreesTheSlot() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1).award(1);
    assertThat(fixture.payload(1, 1, content("Payload")).lines())
        .containsExactly("failure #1 WORK_FAILED, not started");
    assertThat(fixture.runs()).isZero();
    assertThat(fixture.payload(1, 1).lines()).isEmpty();
  }

  @Test
  void missingPayloadFreesTheSlot() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1).award(1).whenDue();
    assertThat(fixture.lines()).containsExactly("failure #1 WORK_FAILED, not started");
    assertThat(fixture.runs()).isZero();
    assertThat(fixture.payload(1, 1).lines()).isEmpty();
  }

  @Test
  void attemptThatWasReportedAsNotStartedNeverStarts() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1).award(1).whenDue();
    assertThat(fixture.award(1).lines()).containsExactly("decline #1 NO_CAPACITY");
    assertThat(fixture.payload(1, 1).lines()).isEmpty();
  }

  @Test
  void slotThatWaitsForThePayloadOfALostRequesterIsFreed() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1).award(1).lost(1);
    assertThat(fixture.runs()).isZero();
    assertThat(fixture.award(1).lines()).as("it never began").containsExactly("confirm #1");
    assertThat(fixture.payload(1, 1).lines()).containsExactly("start #1");
  }

  // Repeated awards

  @Test
  void awardThatIsRepeatedBeforeThePayloadIsConfirmedAgain() {
    WorkerFixture fixture = WorkerFixture.withSlots(2).offer(1).award(1).award(1);
    assertThat(fixture.lines()).containsExactly("confirm #1");
    assertThat(fixture.runs()).isEqualTo(1);
  }

  @Test
  void awardThatIsRepeatedDuringTheRunStartsNothing() {
    WorkerFixture fixture = WorkerFixture.running().lost(1).award(1);
    assertThat(fixture.lines()).containsExactly("confirm #1");
    assertThat(fixture.payload(1, 1).lines()).isEmpty();
    assertThat(fixture.whenDue().lines()).containsExactly("heartbeat #1");
  }

  @Test
  void awardThatIsRepeatedAfterTheRunGetsTheResult() {
    WorkerFixture fixture = WorkerFixture.running().lost(1).completed(1);
    assertThat(fixture.lines()).as("the requester is not connected").isEmpty();
    assertThat(fixture.drain().award(1).lines()).containsExactly("confirm #1", "result #1");
    assertThat(fixture.award(1).lines()).containsExactly("confirm #1", "result #1");
    assertThat(fixture.acknowledged(1).award(1).lines())
        .containsExactly("decline #1 ALREADY_ENDED");
  }

  @Test
  void attemptThatIsOverNeverRunsAgain() {
    assertThat(WorkerFixture.running().failed(1).award(1).lines())
        .containsExactly("confirm #1", "failure #1 WORK_FAILED");
    assertThat(WorkerFixture.running().cancelled(1).award(1).lines())
        .containsExactly("decline #1 ALREADY_ENDED");
    assertThat(WorkerFixture.withSlots(1).offer(1).award(1).cancelled(1).award(1).lines())
        .as("before its payload came")
        .containsExactly("decline #1 NO_CAPACITY");
    assertThat(WorkerFixture.running().failed(1).award(1, 2).lines())
        .as("another attempt")
        .containsExactly("confirm #1.2");
  }

  @Test
  void failedAttemptNeverRunsAgainAfterItsFailureIsForgotten() {
    WorkerFixture fixture = WorkerFixture.running().failed(1);
    for (int job = 2; job <= 1_001; job++) {
      fixture.start(job).failed(job);
    }
    assertThat(fixture.award(1).lines()).containsExactly("decline #1 ALREADY_ENDED");
  }

  /** A requester that died before it recorded an award gives its attempt number again. */
  @Test
  void attemptNumberOnAnotherBidIsAnotherAttempt() {
    WorkerFixture fixture = WorkerFixture.withSlots(2).offer(1).award(1);
    Assignment stale = fixture.assignment(1, 1);
    assertThat(fixture.offer(1).award(1).lines()).containsExactly("confirm #1");
    assertThat(fixture.assignment(1, 1)).isNotEqualTo(stale);
    assertThat(fixture.payload(1, 1).lines()).containsExactly("start #1");
    fixture.send(new WorkerEvent.RequesterLost(stale));
    assertThat(fixture.completed(1).lines()).contains("result #1 and keep the slot");
    fixture.send(WorkerFixture.award(stale, ECHO, 0, TIME_LEFT, LEASE));
    assertThat(fixture.lines()).as("no result of the other").containsExactly("confirm #1");
  }

  @Test
  void successorAttachesToARunningAttemptAndGetsItsResult() {
    WorkerFixture fixture = WorkerFixture.running().lost(1);
    assertThat(successor(fixture, true).lines()).containsExactly("confirm #1");
    assertThat(fixture.payload(1, 1).lines()).as("it does not start again").isEmpty();
    assertThat(fixture.completed(1).only(WorkerEffect.SendResult.class).result())
        .isEqualTo(WorkerFixture.RESULT);
  }

  @Test
  void successorGetsTheResultOrFailureThatItsPredecessorMissed() {
    assertThat(successor(WorkerFixture.running().lost(1).completed(1), true).lines())
        .containsExactly("confirm #1", "result #1");
    assertThat(successor(WorkerFixture.running().lost(1).failed(1), true).lines())
        .containsExactly("confirm #1", "failure #1 WORK_FAILED");
  }

  @Test
  void successorWithoutTheTokenGetsNeitherAttemptNorResult() {
    WorkerFixture fixture = WorkerFixture.running().lost(1);
    assertThat(successor(fixture, false).lines()).containsExactly("decline #1 NO_BID");
    assertThat(fixture.runs()).isOne();
    assertThat(successor(fixture.completed(1), false).lines()).containsExactly("decline #1 NO_BID");
  }

  @Test
  void successorNeverBeginsAnAttempt() {
    for (boolean isEntitled : new boolean[] {true, false}) {
      WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1);
      fixture.assign(REQUESTER, 1, 1, ECHO);
      assertThat(successor(fixture, isEntitled).lines()).containsExactly("decline #1 NO_CAPACITY");
      assertThat(fixture.payload(1, 1).runs()).isZero();
      assertThat(fixture.award(1).lines())
          .as("the first requester cannot begin it either")
          .containsExactly("decline #1 NO_CAPACITY");
    }
  }

  /** Another requester presents the award of job 1. */
  private static WorkerFixture successor(WorkerFixture fixture, boolean isEntitled) {
    var award = WorkerFixture.award(fixture.assignment(1, 1), ECHO, 0, TIME_LEFT, LEASE);
    return fixture.send(new WorkerEvent.SuccessorArrived(award, isEntitled));
  }

  @Test
  void durationsOfAnAwardAreLimited() {
    Duration absurd = Duration.ofSeconds(Long.MAX_VALUE);
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1).award(1, absurd, absurd);
    assertThat(fixture.worker.nextDeadline()).contains(fixture.now.plus(OpenAttempt.MAX_LEASE));
    fixture.payload(1, 1);
    assertThat(fixture.only(WorkerEffect.StartRun.class).limit())
        .isEqualTo(OpenAttempt.MAX_TIME_LEFT);
    fixture = WorkerFixture.withSlots(1).offer(1).award(1, TIME_LEFT, Duration.ofNanos(1));
    assertThat(fixture.worker.nextDeadline()).contains(fixture.now.plus(OpenAttempt.MIN_LEASE));
  }

  @Test
  void awardOnAWithdrawnBidIsDeclinedForGood() {
    WorkerFixture fixture =
        WorkerFixture.withSlots(1).offer(1).send(new WorkerEvent.BidsWithdrawn(ECHO));
    assertThat(fixture.award(1).lines()).containsExactly("decline #1 NO_CAPACITY");

    fixture.offer(1).send(WorkerFixture.award(fixture.assignment(1, 1), ECHO, 0, TIME_LEFT, LEASE));
    assertThat(fixture.lines()).containsExactly("decline #1 NO_CAPACITY");
    assertThat(fixture.award(1, 2).lines()).containsExactly("confirm #1.2");
  }

  @Test
  void payloadLimitOfBidsAndAwardsFollowsTheFreeDiskSpace() {
    WorkerFixture fixture =
        new WorkerFixture(WorkerFixture.settings(3).maxPayloadSize(1 << 30).config());
    fixture.send(new WorkerEvent.DiskSpaceMeasured(150 << 20));
    assertThat(fixture.offer(3).bid().maxPayloadSize()).isEqualTo(50 << 20);

    assertThat(fixture.hold(1, 30 << 20, TIME_LEFT).lines()).contains("confirm #1");
    assertThat(fixture.hold(2, 30 << 20, TIME_LEFT).lines()).contains("decline #2 NO_CAPACITY");
    assertThat(fixture.award(3).lines()).as("a small payload").contains("confirm #3");
    assertThat(fixture.cancelled(1).offer(1).bid().maxPayloadSize()).isEqualTo(50 << 20);

    fixture.send(new WorkerEvent.DiskSpaceMeasured(1L << 40));
    assertThat(fixture.offer(1).bid().maxPayloadSize()).isEqualTo(1 << 30);
  }
}
