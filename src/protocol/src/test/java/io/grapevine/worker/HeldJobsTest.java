package io.grapevine.worker;

import static io.grapevine.worker.WorkerFixture.LEASE;
import static io.grapevine.worker.WorkerFixture.OTHER;
import static io.grapevine.worker.WorkerFixture.TIME_LEFT;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Settings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Jobs that wait at a worker whose only slot runs job 1. */
class HeldJobsTest {
  private static final String GIVEN_BACK = "failure #2 WORK_FAILED, not started";

  private final WorkerFixture fixture = WorkerFixture.running();

  @Test
  void heldJobsBeginInOrderAsTheSlotIsFreed() {
    assertThat(fixture.hold(2).lines()).containsExactly("confirm #2");
    assertThat(fixture.hold(3).payload(3, 1).lines()).isEmpty();
    assertThat(fixture.payload(2, 1).lines()).isEmpty();
    assertThat(fixture.runs()).isEqualTo(1);

    assertThat(fixture.completed(1).lines()).containsExactlyInAnyOrder("start #2", "result #1");
    assertThat(fixture.failed(2).lines())
        .containsExactlyInAnyOrder("start #3", "failure #2 WORK_FAILED");
    assertThat(fixture.completed(3).lines()).containsExactly("result #3 and keep the slot");
    assertThat(fixture.runs()).isZero();
  }

  @Test
  void slotIsFreeForOthersOnceTheLastHeldJobHasEnded() {
    fixture
        .hold(2, WorkerFixture.PAYLOAD.size(), TIME_LEFT, 0)
        .payload(2, 1)
        .completed(1)
        .completed(2);

    assertThat(fixture.offer(OTHER, 1).lines()).containsExactly("bid 1 for another");
  }

  @Test
  void heldJobThatGetsTheSlotWaitsForItsPayload() {
    assertThat(fixture.hold(2).completed(1).lines()).containsExactly("result #1");
    assertThat(fixture.payload(2, 1).lines()).containsExactly("start #2");
  }

  @Test
  void heldJobWithAWrongPayloadDoesNotRunAndLosesNoSlot() {
    fixture.hold(2).payload(2, 1, JobSamples.content("changed")).completed(1);
    assertThat(fixture.lines())
        .doesNotContain("start #2")
        .anyMatch(it -> it.startsWith("failure #2"));
    assertThat(fixture.runs()).isZero();
  }

  @Test
  void timeThatAJobIsHeldDoesNotCountTowardsItsLimit() {
    Duration wait = Duration.ofMillis(300);
    fixture.hold(2).payload(2, 1).after(wait).completed(1);
    assertThat(fixture.only(WorkerEffect.StartRun.class).limit()).isEqualTo(TIME_LEFT);
  }

  @Test
  void overdueJobGoesBackAndNeverRuns() {
    fixture.hold(2).payload(2, 1);
    for (int look = 0; look < 3; look++) {
      assertThat(fixture.whenDue().lines()).containsExactly("heartbeat #2");
    }
    assertThat(fixture.whenDue().lines()).containsExactly(GIVEN_BACK);
    assertThat(fixture.now).isEqualTo(JobSamples.START.plus(HeldJobs.MIN_WAIT));
    assertThat(fixture.completed(1).lines()).doesNotContain("start #2");
    assertThat(fixture.hold(2).lines()).containsExactly("decline #2 NO_CAPACITY");
  }

  @Test
  void jobBehindLongRunsWaitsThreeTimesAsLongAsExpected() {
    fixture.send(new WorkerEvent.RunTimesFound(JobSamples.ECHO, List.of(Duration.ofSeconds(5))));
    fixture.hold(2).payload(2, 1);
    assertThat(fixture.after(Duration.ofSeconds(15)).lines()).contains("heartbeat #2");
    assertThat(fixture.after(HeldJobs.MIN_WAIT).lines()).contains(GIVEN_BACK);
  }

  @Test
  void jobStaysOnlyAsLongAsItsPayloadKeepsArriving() {
    fixture.hold(2, 1 << 20, TIME_LEFT);
    for (int part = 0; part < 5; part++) {
      assertThat(fixture.after(LEASE.dividedBy(2)).lines()).contains("heartbeat #2");
      fixture.send(new WorkerEvent.PayloadArriving(fixture.assignment(2, 1)));
    }
    assertThat(fixture.after(LEASE).lines()).contains(GIVEN_BACK);
  }

  @Test
  void jobWithItsPayloadOvertakesOneWithout() {
    assertThat(fixture.hold(2).hold(3).payload(3, 1).completed(1).lines()).contains("start #3");
  }

  @Test
  void heldJobBeginsWhenTheSlotComesBackFromAnotherRequester() {
    fixture.hold(2).payload(2, 1).offer(OTHER, 1).after(Duration.ofMillis(600));
    assertThat(fixture.completed(1).lines())
        .contains("bid 1 for another")
        .doesNotContain("start #2");
    assertThat(fixture.start(OTHER, 3, JobSamples.ECHO, 0).completed(OTHER, 3).lines())
        .contains("start #2");
  }

  @Test
  void heldJobGetsTheSlotOfAnotherTypeInItsPool() {
    var pool =
        new WorkerFixture(
            Settings.worker(Map.of(JobSamples.ECHO, 0, WorkerFixture.SCRAPE, 0))
                .sharedSlots(1)
                .config());
    pool.offer(1).start(1).completed(1).offer(WorkerFixture.REQUESTER, WorkerFixture.SCRAPE, 1);
    assertThat(pool.start(WorkerFixture.REQUESTER, 2, WorkerFixture.SCRAPE, 0).lines())
        .contains("start #2");
    assertThat(pool.hold(3).payload(3, 1).lines()).isEmpty();
    assertThat(pool.completed(2).lines()).contains("start #3");
  }

  @Test
  void payloadsOnTheHeapAreLimited() {
    IntStream.range(2, 193).forEach(job -> fixture.hold(job, 128 << 10, TIME_LEFT));
    assertThat(fixture.hold(193, 128 << 10, TIME_LEFT).lines()).containsExactly("confirm #193");
    assertThat(fixture.hold(194).lines()).containsExactly("decline #194 NO_CAPACITY");
    assertThat(fixture.cancelled(2).hold(195).lines()).containsExactly("confirm #195");
  }

  @Test
  void drainGivesHeldJobsBackAndHoldsNoMore() {
    assertThat(fixture.hold(2).payload(2, 1).drain().lines())
        .containsExactly(GIVEN_BACK, "announce stop #1");
    assertThat(fixture.hold(3).lines()).singleElement().asString().startsWith("decline #3");
    assertThat(fixture.completed(1).lines()).containsExactly("result #1");
  }

  @Test
  void cancelledJobNeverRuns() {
    assertThat(fixture.hold(2).payload(2, 1).cancelled(2).lines()).isEmpty();
    assertThat(fixture.completed(1).lines()).doesNotContain("start #2");
    assertThat(fixture.hold(2).lines()).containsExactly("decline #2 NO_CAPACITY");
  }

  @Test
  void jobOfALostRequesterBeginsOnlyIfItsAwardIsPresentedAgain() {
    fixture.hold(2).payload(2, 1).lost(2);
    assertThat(fixture.completed(1).lines()).doesNotContain("start #2");
    assertThat(fixture.award(2).lines()).contains("confirm #2");
    assertThat(fixture.payload(2, 1).lines()).containsExactly("start #2");
  }

  @Test
  void repeatedAwardOfAHeldJobRunsItOnce() {
    fixture.hold(2).payload(2, 1).hold(2).payload(2, 1);
    assertThat(fixture.completed(1).lines()).contains("start #2");
    assertThat(fixture.completed(2).lines()).containsExactly("result #2 and keep the slot");
  }

  @Test
  void successorEndsAHeldJobForWhichNoSlotIsFree() {
    fixture.hold(2).payload(2, 1);
    var again = WorkerFixture.award(fixture.assignment(2, 1), JobSamples.ECHO, 0, TIME_LEFT, LEASE);
    assertThat(fixture.send(new WorkerEvent.SuccessorArrived(again, true)).lines())
        .containsExactly("decline #2 NO_CAPACITY");
    assertThat(fixture.completed(1).lines()).doesNotContain("start #2");
  }

  @Test
  void successorLearnsThatADeclinedAwardNeverBegan() {
    fixture.award(2);
    var again = WorkerFixture.award(fixture.assignment(2, 1), JobSamples.ECHO, 0, TIME_LEFT, LEASE);
    assertThat(fixture.send(new WorkerEvent.SuccessorArrived(again, false)).lines())
        .containsExactly("decline #2 NO_CAPACITY");
  }

  @Test
  void jobIsHeldOnlyIfItsAwardAllowsIt() {
    assertThat(fixture.award(2).lines()).containsExactly("decline #2 NO_CAPACITY");
    assertThat(fixture.hold(3).lines()).containsExactly("confirm #3");
  }

  @Test
  void numberOfHeldJobsIsLimited() {
    IntStream.range(2, 257).forEach(fixture::hold);
    assertThat(fixture.hold(257).lines()).containsExactly("confirm #257");
    assertThat(fixture.hold(258).lines()).containsExactly("decline #258 NO_CAPACITY");
  }

  @Test
  void heldJobDoesNotTakeTheSlotOfAnotherRequester() {
    WorkerFixture shared = WorkerFixture.withSlots(2).offer(1).start(1).offer(OTHER, 1);
    shared.start(OTHER, 2, JobSamples.ECHO, 1).hold(3).payload(3, 1);
    assertThat(shared.completed(OTHER, 2).lines()).containsExactly("result #2 and keep the slot");
  }

  @Test
  void heldJobsDoNotKeepAnotherRequesterFromItsShare() {
    WorkerFixture shared = WorkerFixture.withSlots(2).offer(100).start(1).start(2);
    shared.hold(3).payload(3, 1).hold(4).payload(4, 1).offer(OTHER, 100);
    assertThat(shared.completed(1).lines())
        .containsExactlyInAnyOrder("result #1", "bid 1 for another");
    assertThat(shared.completed(2).lines()).contains("start #3");
  }

  @Test
  void jobWithItsPayloadTakesTheSlotOfOneThatStillWaitsForItsOwn() {
    fixture.hold(2).hold(3).completed(1);
    assertThat(fixture.payload(3, 1).lines()).containsExactly("start #3");
    assertThat(fixture.payload(2, 1).lines()).isEmpty();
    assertThat(fixture.completed(3).lines()).contains("start #2");
  }
}
