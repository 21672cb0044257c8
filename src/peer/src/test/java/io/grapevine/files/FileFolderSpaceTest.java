package io.grapevine.files;

import static io.grapevine.testing.JobSamples.blob;
import static io.grapevine.testing.JobSamples.files;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.reservation;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.AttemptId;
import io.grapevine.job.data.Blob;
import io.grapevine.worker.Assignment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FileFolderSpaceTest {
  private final FakeDisk disk = new FakeDisk();
  @TempDir Path root;

  /** The sizes are in MiB. There are 10 above the reserve's margin, and 80 more to its half. */
  @ParameterizedTest
  @CsvSource({
    "10, false, 0, 0, true",
    "11, false, 0, 0, false",
    "30, false, 20, 0, true",
    "30, true, 0, 20, false",
    "30, true, 10, 10, false",
    "30, true, 10, 9, true",
    "90, true, 0, 0, true",
    "91, true, 0, 0, false",
    "95, true, 5, 0, true"
  })
  void resultGetsHalfOfTheReserveOnlyIfFinishedJobsWillNeverFreeEnough(
      long size, boolean mayUseReserve, long oldResults, long expiring, boolean fits)
      throws IOException {
    disk.room = 10 << 20;
    disk.oldResults = oldResults << 20;
    disk.expiring = expiring << 20;
    FileFolder.Scope result = disk.open(root).forResultOf(job(1), peer(1), mayUseReserve);

    if (fits) {
      result.allowance().requireSpace(size << 20);
    } else {
      assertThatThrownBy(() -> result.allowance().requireSpace(size << 20))
          .isInstanceOf(DiskFullException.class);
    }
    assertThat(result.allowance().hasRunOut()).isEqualTo(!fits);
  }

  @Test
  void cacheDropsWhatWasUnusedForAWeek() throws IOException {
    Path old = cached(blob(1), Duration.ofDays(7).plusHours(1));
    Path recent = cached(blob(2), Duration.ofDays(7).minusHours(1));
    Path usedAgain = cached(blob(3), Duration.ofDays(8));
    FileFolder restarted = disk.open(root);
    assertThat(attempt(restarted).pin(blob(3).digest(), 3)).isTrue();

    Sweeps.unpinJobs(restarted);
    Sweeps.unpinJobs(disk.open(root));

    assertThat(old).doesNotExist();
    assertThat(recent).exists();
    assertThat(usedAgain).exists();
  }

  private Path cached(Blob blob, Duration age) throws IOException {
    var _ = attempt(disk.open(root)).add(files(blob));
    return Files.setLastModifiedTime(
        root.resolve("cache", peer(1).toString(), blob.digest().hex()),
        FileTime.from(Instant.now().minus(age)));
  }

  private static FileFolder.Scope attempt(FileFolder folder) {
    return folder.of(new Assignment(peer(1), new AttemptId(job(1), 1), reservation(1)), peer(0));
  }
}
