package io.grapevine.worker;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.worker.WorkerFixture.PAYLOAD;
import static io.grapevine.worker.WorkerFixture.RESULT;
import static io.grapevine.worker.WorkerFixture.SCRAPE;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.WorkType;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Randomised;
import io.grapevine.testing.Settings;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/**
 * The guarantees of a worker, whatever its requesters do. The worker itself verifies after each
 * event that it uses no more slots than it has.
 */
class WorkerRandomTest {
  private static final int EVENTS = 200;

  @Test
  void attemptNeverRunsTwiceAndNoSlotIsLost() {
    Randomised.runs(30).check(WorkerRandomTest::check);
  }

  private static void check(RandomGenerator random) {
    int fixedLimit = random.nextInt(4);
    WorkerFixture fixture =
        new WorkerFixture(
            Settings.worker(Map.of(ECHO, 0, SCRAPE, fixedLimit))
                .sharedSlots(random.nextBoolean() ? 0 : 3)
                .config());
    List<Assignment> awarded = new ArrayList<>();
    Set<Assignment> started = new LinkedHashSet<>();
    for (int event = 0; event < EVENTS; event++) {
      fixture.now = fixture.now.plusMillis(random.nextInt(300));
      act(fixture, awarded, random);
      for (WorkerEffect effect : fixture.effects()) {
        if (effect instanceof WorkerEffect.StartRun start) {
          assertThat(started.add(start.assignment())).as("first run of %s", start).isTrue();
        }
      }
    }
    // All runs reach their deadline, and the requesters are silent.
    fixture.after(WorkerFixture.TIME_LEFT);
    Failure interrupted = Failure.transientFailure(FailureCode.CANCELLED, "interrupted");
    started.forEach(run -> fixture.send(new WorkerEvent.RunFailed(run, interrupted)));
    fixture.after(OpenAttempt.MAX_LEASE);
    assertThat(fixture.runs()).isZero();
    assertThat(fixture.held()).isZero();
    int timers = 0;
    while (fixture.worker.nextDeadline().isPresent()) {
      fixture.whenDue();
      assertThat(fixture.worker.nextDeadline()).isNotEqualTo(Optional.of(fixture.now));
      assertThat(++timers).as("timers of an idle worker").isLessThan(2 * EVENTS);
    }
    assertThat(fixture.worker.isIdle()).isTrue();
  }

  private static void act(WorkerFixture fixture, List<Assignment> awarded, RandomGenerator random) {
    int requester = 1 + random.nextInt(3);
    WorkType type = random.nextBoolean() ? ECHO : SCRAPE;
    if (random.nextInt(4) == 0) {
      fixture.offer(requester, type, 1 + random.nextInt(9));
      return;
    }
    if (awarded.isEmpty() || random.nextInt(3) == 0) {
      award(fixture, awarded, requester, type, random);
      return;
    }
    Assignment any = awarded.get(random.nextInt(awarded.size()));
    switch (random.nextInt(6)) {
      case 0 -> {
        fixture.send(
            WorkerFixture.award(any, type, 1, WorkerFixture.TIME_LEFT, WorkerFixture.LEASE));
        fixture.send(new WorkerEvent.PayloadReceived(any, PAYLOAD));
      }
      case 1 -> fixture.send(new WorkerEvent.RequesterLost(any));
      case 2 -> fixture.send(new WorkerEvent.CancelReceived(any));
      case 3 -> fixture.send(new WorkerEvent.RunCompleted(any, RESULT, JobSamples.usage(RESULT)));
      case 4 ->
          fixture.send(
              new WorkerEvent.RunFailed(
                  any, Failure.transientFailure(FailureCode.WORK_FAILED, "it broke")));
      default -> fixture.send(new WorkerEvent.ResultAcknowledged(any));
    }
  }

  private static void award(
      WorkerFixture fixture,
      List<Assignment> awarded,
      int requester,
      WorkType type,
      RandomGenerator random) {
    Assignment next = fixture.assign(requester, awarded.size(), 1, type);
    awarded.add(next);
    fixture.send(
        WorkerFixture.award(
            next, type, random.nextInt(9), WorkerFixture.TIME_LEFT, WorkerFixture.LEASE));
    if (random.nextInt(8) > 0) {
      fixture.send(new WorkerEvent.PayloadReceived(next, PAYLOAD));
    }
  }
}
