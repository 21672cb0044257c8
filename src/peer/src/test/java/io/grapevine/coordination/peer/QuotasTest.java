package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreLimits;
import io.grapevine.coordination.StoredQueue;
import io.grapevine.coordination.StoredQueue.Size;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.machine.DiskRoom;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class QuotasTest {
  private static final Size PLENTY = new Size(100, 1_000);
  private static final JobRequest JOB = request("x");
  private static final JobRequest KEYED = request("x", "key");

  @Test
  void newJobsCountAgainstTheLimitsThemselves() {
    for (Size one : List.of(new Size(1, 1_000), new Size(100, JOB.payload().size()))) {
      assertThat(refusal(one, one, 0, JOB)).isEmpty();
      assertThat(refusal(PLENTY, one, 0, JOB, JOB)).containsInstanceOf(Submission.OverQuota.class);
      assertThat(refusal(one, PLENTY, 0, JOB, JOB)).containsInstanceOf(Submission.QueueFull.class);
    }
  }

  @Test
  void keysHaveAQuotaOfTheirOwnThatCountsEveryKeyOfACall() {
    assertThat(refusal(PLENTY, PLENTY, 9_999_999, KEYED)).isEmpty();
    assertThat(refusal(PLENTY, PLENTY, 9_999_999, KEYED, KEYED))
        .containsInstanceOf(Submission.OverQuota.class);
    assertThat(refusal(PLENTY, PLENTY, 10_000_000, JOB)).isEmpty();
  }

  private static Optional<Submission> refusal(
      Size store, Size quota, long keys, JobRequest... jobs) {
    StoredQueue queue =
        new StoredQueue() {
          @Override
          public long keys(String client) {
            return keys;
          }
        };
    return new Quotas(
            new StoreLimits(store, quota, 100),
            queue,
            () -> DiskRoom.UNKNOWN,
            InstantSource.system())
        .refusal(List.of(jobs));
  }
}
