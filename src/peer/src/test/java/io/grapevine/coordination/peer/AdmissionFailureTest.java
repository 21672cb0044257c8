package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.peer;
import static io.grapevine.testing.CoordinationSamples.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.Submission;
import io.grapevine.coordination.peer.HeldStore.Admissions;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.scheduler.SchedulerEffect;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A store that fails to keep jobs. One job may have a worker at a time. */
@Tag("slow")
class AdmissionFailureTest {
  private final HeldStore store = new HeldStore();
  private final PeerFixture bench =
      new PeerFixture(PeerFixture.bounds(1, Duration.ZERO), setup -> setup.store(store));

  @AfterEach
  void stop() {
    bench.close();
  }

  @Test
  void jobThatCannotBeStoredIsRefusedAndLeavesNoTrace() {
    store.admitting(Admissions.FAIL);
    for (int i = 0; i < 3; i++) {
      assertThat(bench.peer.submit(request("x")))
          .isInstanceOfSatisfying(
              Submission.StorageUnavailable.class,
              answer -> assertThat(answer.retryAfter()).isPositive());
    }
    store.admitting(Admissions.KEEP);
    assertThat(bench.peer.submit(request("x"))).isInstanceOf(Submission.Accepted.class);
  }

  @Test
  void repeatedRequestMakesOneJobAfterAFailure() {
    store.admitting(Admissions.FAIL);
    assertThat(bench.peer.submit(request("x", "key")))
        .isInstanceOf(Submission.StorageUnavailable.class);
    store.admitting(Admissions.KEEP);
    Submission taken = bench.peer.submit(request("x", "key"));
    assertThat(taken).isInstanceOf(Submission.Accepted.class);
    assertThat(bench.peer.submit(request("x", "key"))).isInstanceOf(Submission.Repeated.class);
    Job job = ((Submission.Accepted) taken).job();
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), job);
    assertThat(bench.network.all())
        .filteredOn(SchedulerEffect.Dial.class::isInstance)
        .containsExactly(dial);
    assertThat(store.unfinished(_ -> true)).hasSize(1);
  }

  @Test
  void storedJobContinuesThoughItsSubmissionSeemedToFail() {
    store.admitting(Admissions.FAIL_THOUGH_KEPT);
    assertThat(bench.peer.submit(request("x", "key")))
        .isInstanceOf(Submission.StorageUnavailable.class);
    store.admitting(Admissions.KEEP);
    store.showLanes();
    bench.bidFrom(peer(1));
    JobId job = bench.network.sent(SchedulerEffect.SendPayload.class).attempt().job();
    assertThat(bench.peer.submit(request("x", "key")))
        .isInstanceOfSatisfying(
            Submission.Repeated.class, again -> assertThat(again.job().id()).isEqualTo(job));
    await()
        .atMost(Duration.ofSeconds(20))
        .alias("the one place is taken by that job")
        .until(() -> bench.peer.snapshot().activeJobs() == 1);
  }
}
