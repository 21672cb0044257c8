package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.StoreLimits;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.queue.StoredQueue.Size;
import io.grapevine.files.DiskSpace;
import io.grapevine.testing.StubJobFiles;
import io.grapevine.testing.StubStoredQueue;
import java.time.Duration;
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
    Size one = new Size(1, 1_000);
    assertThat(refusal(one, one, 0, JOB)).isEmpty();
    assertThat(refusal(PLENTY, one, 0, JOB, JOB)).containsInstanceOf(Submission.OverQuota.class);
    assertThat(refusal(one, PLENTY, 0, JOB, JOB)).containsInstanceOf(Submission.QueueFull.class);
  }

  @Test
  void requestThatExceedsASizeByItselfIsRefusedForGood() {
    Size one = new Size(100, JOB.payload().size());
    assertThat(refusal(one, one, 0, JOB)).isEmpty();
    assertThat(refusal(PLENTY, one, 0, JOB, JOB)).containsInstanceOf(Submission.TooLarge.class);
    assertThat(refusal(one, PLENTY, 0, JOB, JOB)).containsInstanceOf(Submission.TooLarge.class);
  }

  @Test
  void keysHaveAQuotaOfTheirOwnThatCountsEveryKeyOfACall() {
    assertThat(refusal(PLENTY, PLENTY, 9_999_999, KEYED)).isEmpty();
    assertThat(refusal(PLENTY, PLENTY, 9_999_999, KEYED, KEYED))
        .containsInstanceOf(Submission.OverQuota.class);
    assertThat(refusal(PLENTY, PLENTY, 10_000_000, JOB)).isEmpty();
  }

  @Test
  void clientMayUseAtMostHalfOfTheAvailableDiskSpaceAboveTheReserve() {
    Size tenMebibytes = new Size(1, 10 << 20);
    assertThat(refusalOnDisk(128 + 11, tenMebibytes)).isEmpty();
    assertThat(refusalOnDisk(128 + 10, tenMebibytes))
        .containsInstanceOf(Submission.OverQuota.class);
    assertThat(refusalOnDisk(128 + 10, new Size(10_000, 0)))
        .as("rows count too")
        .containsInstanceOf(Submission.OverQuota.class);
  }

  @Test
  void newJobIsRefusedWhenOnlyTheDiskReserveIsFree() {
    assertThat(refusalOnDisk(129, Size.ZERO)).isEmpty();
    assertThat(refusalOnDisk(128, Size.ZERO))
        .contains(new Submission.StorageUnavailable(StoreFault.FULL, Duration.ofSeconds(10)));
  }

  private static Optional<Submission> refusalOnDisk(long freeMebibytes, Size waiting) {
    StoredQueue queue =
        new StubStoredQueue() {
          @Override
          public Size size(String client) {
            return waiting;
          }
        };
    Size limit = new Size(1 << 30, 1 << 30);
    DiskSpace disk = new DiskSpace(freeMebibytes << 20, 1 << 30);
    return new Quotas(
            new StoreLimits(limit, limit, 100),
            queue,
            new StubJobFiles() {},
            () -> disk,
            _ -> Optional.empty(),
            InstantSource.system())
        .refusal(List.of(JOB));
  }

  private static Optional<Submission> refusal(
      Size store, Size quota, long keys, JobRequest... jobs) {
    StoredQueue queue =
        new StubStoredQueue() {
          @Override
          public long keys(String client) {
            return keys;
          }
        };
    return new Quotas(
            new StoreLimits(store, quota, 100),
            queue,
            new StubJobFiles() {},
            () -> DiskSpace.UNKNOWN,
            _ -> Optional.empty(),
            InstantSource.system())
        .refusal(List.of(jobs));
  }
}
