package io.grapevine.worker;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.usage;
import static io.grapevine.worker.WorkerFixture.RESULT;
import static io.grapevine.worker.WorkerFixture.former;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class WorkerSpillTest {
  @Test
  void resultOfALostRequesterGoesToDisk() {
    WorkerFixture fixture = spilling(100).lost(1).completed(1);
    assertThat(fixture.lines()).containsExactly("store #1");
  }

  @Test
  void resultOfAConnectedRequesterStaysInMemory() {
    WorkerFixture fixture = spilling(100).completed(1);
    assertThat(fixture.lines()).containsExactly("result #1 and keep the slot");
    assertThat(fixture.lost(1).lines()).containsExactly("store #1");
  }

  @Test
  void resultThatIsNotAcknowledgedSoonGoesToDisk() {
    WorkerFixture fixture = spilling(100).completed(1);
    assertThat(fixture.after(UnacknowledgedResults.ACKNOWLEDGEMENT_WAIT.minusMillis(1)).lines())
        .isEmpty();
    assertThat(fixture.whenDue().lines()).containsExactly("store #1");
    assertThat(fixture.lost(1).lines()).as("once is enough").isEmpty();
  }

  @Test
  void resultThatIsAcknowledgedAtOnceIsNotWritten() {
    WorkerFixture fixture = spilling(100).completed(1).acknowledged(1);
    assertThat(fixture.lines()).isEmpty();
    assertThat(fixture.after(UnacknowledgedResults.ACKNOWLEDGEMENT_WAIT).lines()).isEmpty();
  }

  @Test
  void resultAfterAnAcknowledgedOneGoesToDisk() {
    WorkerFixture fixture = spilling(100).completed(1).acknowledged(1);
    fixture.offer(1).start(2).completed(2);
    assertThat(fixture.worker.nextDeadline())
        .contains(fixture.now.plus(UnacknowledgedResults.ACKNOWLEDGEMENT_WAIT));
    assertThat(fixture.whenDue().lines()).containsExactly("store #2");
  }

  @Test
  void stoppingWorkerWritesItsResults() {
    WorkerFixture fixture = spilling(100).completed(1).stop();
    assertThat(fixture.lines()).containsExactly("store #1");
  }

  @Test
  void resultThatTheDiskRefusedIsWrittenAgainAfterGrowingPauses() {
    WorkerFixture fixture = spilling(100).lost(1).completed(1);
    for (int seconds : List.of(2, 4, 8, 16, 32, 60, 60)) {
      notStored(fixture);
      assertThat(fixture.after(Duration.ofSeconds(seconds).minusMillis(1)).lines())
          .isSubsetOf("check #1");
      assertThat(fixture.after(Duration.ofMillis(1)).lines()).containsExactly("store #1");
    }
    assertThat(stored(fixture, 1).stop().lines()).isEmpty();
  }

  @Test
  void stoppingWorkerWritesAResultThatTheDiskRefused() {
    WorkerFixture fixture = notStored(spilling(100).lost(1).completed(1));
    assertThat(fixture.stop().lines()).containsExactly("store #1");
  }

  @Test
  void acknowledgedResultIsNotWrittenAgain() {
    WorkerFixture fixture = notStored(spilling(100).lost(1).completed(1)).award(1).acknowledged(1);
    assertThat(notStored(fixture).after(Duration.ofMinutes(1)).lines()).isEmpty();
  }

  @Test
  void resultIsNotWrittenWithoutDiskSpace() {
    assertThat(spilling(0).lost(1).completed(1).lines()).isEmpty();
    assertThat(spilling(RESULT.size() - 1L).lost(1).completed(1).lines()).isEmpty();
  }

  @Test
  void resultFromBeforeARestartIsDelivered() {
    WorkerFixture fixture = reborn(10, found(1, START)).award(1);
    assertThat(fixture.lines()).containsExactly("confirm #1", "load #1");
    fixture.send(new WorkerEvent.ResultLoaded(fixture.assignment(1, 1), RESULT));
    assertThat(fixture.lines()).containsExactly("result #1");
    assertThat(fixture.award(2).lines()).containsExactly("decline #2 NO_BID");
    assertThat(fixture.acknowledged(1).lines()).containsExactly("delete #1");
    assertThat(fixture.worker.nextDeadline()).isEmpty();
  }

  @Test
  void newResultIsKeptWhenThoseFromBeforeARestartAreFound() {
    WorkerFixture fixture =
        new WorkerFixture(WorkerFixture.settings(1).maxResults(1).maxResultsDisk(100).config());
    fixture.offer(1).start(1).completed(1);
    fixture.send(new WorkerEvent.ResultsFound(List.of(found(2, at(-1)))));
    assertThat(fixture.lines()).containsExactly("delete #2");
    assertThat(fixture.award(1).lines()).containsExactly("confirm #1", "result #1");
  }

  @Test
  void resultFromBeforeARestartExpiresOnTime() {
    Duration retention = WorkerFixture.withSlots(1).config.resultRetention();
    WorkerFixture fixture = reborn(10, found(1, START.minus(retention).plusSeconds(5)));
    assertThat(fixture.whenDue().lines()).containsExactly("check #1");
    assertThat(fixture.worker.nextDeadline()).contains(START.plusSeconds(5));
    assertThat(fixture.whenDue().lines()).containsExactly("delete #1");
    WorkerFixture late = reborn(10, found(1, START.minus(retention)));
    assertThat(late.lines()).containsExactly("delete #1");
    assertThat(late.worker.nextDeadline()).isEmpty();
  }

  @Test
  void clockThatWasSetBackKeepsNoResultForLonger() {
    Duration retention = WorkerFixture.withSlots(1).config.resultRetention();
    WorkerFixture fixture = reborn(10, found(1, START.plus(Duration.ofDays(400))));
    fixture.after(retention.minusSeconds(1));
    assertThat(fixture.worker.nextDeadline()).contains(START.plus(retention));
  }

  @Test
  void oldestResultsFromBeforeARestartAreRemoved() {
    StoredResult[] three = {found(1, at(-1)), found(2, at(-3)), found(3, at(-2))};
    assertThat(reborn(10, three).lines()).isEmpty();
    assertThat(reborn(1, three).lines()).containsExactly("delete #2", "delete #3");
    WorkerFixture full = rebornWithRoomFor(RESULT.size() * 2L, 10, three);
    assertThat(full.lines()).containsExactly("delete #2");
  }

  @Test
  void resultOnDiskIsReadForARequesterThatReconnects() {
    WorkerFixture fixture = stored().award(1);
    assertThat(fixture.lines()).containsExactly("confirm #1", "load #1");
    fixture.send(new WorkerEvent.ResultLoaded(fixture.assignment(1, 1), RESULT));
    assertThat(fixture.lines()).containsExactly("result #1");
    assertThat(fixture.acknowledged(1).lines()).containsExactly("delete #1");
    assertThat(fixture.award(1).lines()).containsExactly("decline #1 ALREADY_ENDED");
  }

  @Test
  void resultThatIsBeingWrittenIsDeliveredFromMemory() {
    WorkerFixture fixture = spilling(100).lost(1).completed(1).award(1);
    assertThat(fixture.lines()).containsExactly("confirm #1", "result #1");
    assertThat(fixture.acknowledged(1).lines()).containsExactly("delete #1");
    assertThat(stored(fixture, 1).lines()).as("it came too late").isEmpty();
  }

  @Test
  void resultThatChangedOnDiskIsNotDelivered() {
    WorkerFixture fixture = stored().award(1);
    fixture.send(new WorkerEvent.ResultLoaded(fixture.assignment(1, 1), content("another")));
    assertThat(fixture.lines()).containsExactly("delete #1", "failure #1 WORK_FAILED");
    assertThat(fixture.award(1).lines()).containsExactly("decline #1 ALREADY_ENDED");
  }

  @Test
  void resultThatCannotBeReadIsARetryableFailure() {
    WorkerFixture fixture = stored().award(1);
    fixture.send(new WorkerEvent.ResultUnreadable(fixture.assignment(1, 1)));
    assertThat(fixture.lines()).containsExactly("delete #1", "failure #1 WORK_FAILED");
  }

  @Test
  void resultThatCannotBeWrittenStaysInMemory() {
    WorkerFixture fixture = spilling(100).lost(1).completed(1);
    assertThat(fixture.award(1).lines()).containsExactly("confirm #1", "result #1");
    assertThat(fixture.lost(1).lines()).as("it is not tried again").isEmpty();
  }

  @Test
  void resultOnDiskExpires() {
    WorkerFixture fixture = stored();
    fixture.after(fixture.config.resultRetention());

    assertThat(fixture.lines()).containsExactly("check #1", "delete #1");
    assertThat(fixture.reports())
        .contains(new WorkerReport.ResultExpired(fixture.assignment(1, 1)));
  }

  @Test
  void oldestResultIsRemovedWhenTheDiskIsFull() {
    WorkerFixture fixture = spilling(RESULT.size() * 2L);
    stored(fixture.lost(1).completed(1), 1);
    for (int job = 2; job <= 3; job++) {
      fixture.offer(1).start(job).lost(job).completed(job);
      stored(fixture, job);
    }
    assertThat(fixture.lines()).containsExactly("delete #1");
    assertThat(fixture.reports())
        .containsExactly(new WorkerReport.ResultExpired(fixture.assignment(1, 1)));
  }

  @Test
  void fullDiskRemovesNoResultThatIsOnlyInMemory() {
    WorkerFixture fixture = spilling(RESULT.size()).completed(1);
    for (int job = 2; job <= 3; job++) {
      stored(fixture.start(job).lost(job).completed(job), job);
    }
    assertThat(fixture.lines()).containsExactly("delete #2");
    assertThat(fixture.award(1).lines()).containsExactly("confirm #1", "result #1");
  }

  @Test
  void resultThatWasRemovedMeanwhileIsNotDelivered() {
    WorkerFixture fixture = stored().award(1).cancelled(1);
    assertThat(fixture.lines()).containsExactly("delete #1");
    fixture.send(new WorkerEvent.ResultLoaded(fixture.assignment(1, 1), RESULT));
    assertThat(fixture.lines()).isEmpty();
  }

  @Test
  void resultForTheOwnRequesterGoesToDiskOnlyWhenTheWorkerStops() {
    int self = 1;
    WorkerFixture fixture =
        new WorkerFixture(WorkerFixture.settings(1).maxResultsDisk(100).config());
    fixture.offer(self, 1).start(self, 1, ECHO, 0).completed(self, 1);

    assertThat(fixture.after(UnacknowledgedResults.ACKNOWLEDGEMENT_WAIT).lines()).isEmpty();
    assertThat(fixture.stop().lines()).containsExactly("store #1");
  }

  private static StoredResult found(int job, Instant since) {
    return new StoredResult(former(job), RESULT.digest(), RESULT.size(), usage(RESULT), since);
  }

  private static Instant at(int seconds) {
    return START.plusSeconds(seconds);
  }

  private static WorkerFixture reborn(int maxResults, StoredResult... found) {
    return rebornWithRoomFor(1_000, maxResults, found);
  }

  private static WorkerFixture rebornWithRoomFor(
      long maxDiskBytes, int maxResults, StoredResult... found) {
    return new WorkerFixture(
            WorkerFixture.settings(1).maxResults(maxResults).maxResultsDisk(maxDiskBytes).config())
        .send(new WorkerEvent.ResultsFound(List.of(found)));
  }

  private static WorkerFixture stored() {
    return stored(spilling(100).lost(1).completed(1), 1);
  }

  private static WorkerFixture stored(WorkerFixture fixture, int job) {
    return fixture.send(new WorkerEvent.ResultStored(fixture.assignment(job, 1)));
  }

  private static WorkerFixture notStored(WorkerFixture fixture) {
    return fixture.send(new WorkerEvent.ResultNotStored(fixture.assignment(1, 1)));
  }

  /** Attempt 1 of job 1 runs. */
  private static WorkerFixture spilling(long maxDiskBytes) {
    return new WorkerFixture(WorkerFixture.settings(1).maxResultsDisk(maxDiskBytes).config())
        .offer(1)
        .start(1);
  }
}
