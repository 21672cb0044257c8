package io.grapevine.worker;

import static io.grapevine.testing.Settings.LONG_RUNNING;
import static io.grapevine.worker.WorkerFixture.LEASE;
import static io.grapevine.worker.WorkerFixture.OTHER;
import static io.grapevine.worker.WorkerFixture.REQUESTER;
import static io.grapevine.worker.WorkerFixture.RESULT;
import static io.grapevine.worker.WorkerFixture.TIME_LEFT;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptId;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.selection.Readiness;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Settings;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** An attempt of a long-running work type survives a restart of its worker. */
class WorkerResumeTest {
  private final WorkerConfig config = Settings.worker(Map.of(LONG_RUNNING, 1)).config();
  private final WorkerFixture before =
      new WorkerFixture(config)
          .offer(REQUESTER, LONG_RUNNING, 1)
          .start(REQUESTER, 1, LONG_RUNNING, 0);
  private final StoredAttempt stored = before.only(WorkerEffect.StoreAttempt.class).attempt();
  private final WorkerFixture after = new WorkerFixture(config, 2);

  @Test
  void stopNeitherWaitsForItNorHandsItBack() {
    assertThat(before.drain().worker.isDrained()).isTrue();
    assertThat(before.stop().lines()).isEmpty();
  }

  @Test
  void attemptIsDeletedAtItsEnd() {
    assertThat(before.cancelled(1).lines()).containsExactly("delete attempt #1", "stop #1");
  }

  @Test
  void resumedAttemptUsesItsSlot() {
    assertThat(found().lines()).containsExactly("resume #1");
    assertThat(after.offer(OTHER, LONG_RUNNING, 1).lines()).containsExactly("refuse BUSY");
  }

  @Test
  void requesterContinuesWithTheSameAward() {
    found();

    assertThat(awardAgain().lines()).containsExactly("confirm #1");
    assertThat(after.worker.nextDeadline()).contains(after.now.plus(LEASE.dividedBy(3)));
    assertThat(completed().lines()).containsExactly("delete attempt #1", "result #1");
  }

  /** The attempt of a late award may have run before the restart, which this worker cannot know. */
  @Test
  void lateAwardOnTheBidOfAResumedAttemptIsDeclined() {
    Assignment resumed = stored.assignment();
    Assignment late =
        new Assignment(
            resumed.requester(), new AttemptId(JobSamples.job(2), 1), resumed.reservation());
    found();
    completed();
    after.offer(REQUESTER, LONG_RUNNING, 1);

    after.send(WorkerFixture.award(late, LONG_RUNNING, 0, TIME_LEFT, LEASE));

    assertThat(after.only(WorkerEffect.DeclineAward.class).reason())
        .isEqualTo(DeclineReason.NO_BID);
  }

  @Test
  void resultWaitsForARequesterThatIsAway() {
    found();
    completed();

    assertThat(awardAgain().lines()).containsExactly("confirm #1", "result #1");
  }

  @Test
  void attemptWhoseTimeIsOverIsNotResumed() {
    after.after(TIME_LEFT);

    assertThat(found().lines()).containsExactly("delete attempt #1");
  }

  private WorkerFixture found() {
    return after.send(new WorkerEvent.AttemptFound(stored, Readiness.READY));
  }

  private WorkerFixture awardAgain() {
    return after.send(WorkerFixture.award(stored.assignment(), LONG_RUNNING, 0, TIME_LEFT, LEASE));
  }

  private WorkerFixture completed() {
    return after.send(
        new WorkerEvent.RunCompleted(stored.assignment(), RESULT, JobSamples.usage(RESULT)));
  }
}
