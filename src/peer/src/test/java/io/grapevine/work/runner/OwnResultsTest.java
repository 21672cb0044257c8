package io.grapevine.work.runner;

import static io.grapevine.testing.JobSamples.ECHO;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.FakeDisk;
import io.grapevine.files.FileFolder;
import io.grapevine.job.Content;
import io.grapevine.testing.JobSamples;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnResultsTest {
  private static final Content RESULT = JobSamples.files(JobSamples.blob(10_000));
  private static final Content SMALL = JobSamples.content("small");
  private static final long SIZE = RESULT.size();

  private final FakeDisk disk = new FakeDisk();
  private final FileFolder folder;
  private final OwnResults results;

  OwnResultsTest(@TempDir Path root) {
    folder = disk.open(root);
    results = new OwnResults(folder);
    results.succeeded(ECHO, RESULT);
  }

  @Test
  void largeResultLetsOneJobOfItsTypeRunAtATime() {
    disk.room = SIZE / 2;
    disk.expiring = SIZE;

    assertThat(admits(1)).isTrue();
    assertThat(results.exceedsDiskSpace(ECHO, SMALL, () -> 1)).isFalse();
    assertThat(results.exceedsDiskSpace(ECHO, SMALL, () -> 2)).isTrue();

    results.succeeded(ECHO, SMALL);
    assertThat(results.exceedsDiskSpace(ECHO, SMALL, () -> 2)).isFalse();
  }

  @Test
  void runThatFilledTheDiskWaitsForTheSizeOfTheLatestResult() {
    disk.room = SIZE - 1;
    disk.expiring = SIZE;
    assertThat(results.ranOut(JobSamples.job(1), ECHO, true)).isTrue();
    assertThat(admits(1)).isFalse();
    assertThat(results.admit(JobSamples.job(2), ECHO, () -> 1)).isTrue();

    disk.room = SIZE;

    assertThat(admits(1)).isTrue();
    assertThat(results.ranOut(JobSamples.job(1), ECHO, true)).isFalse();
  }

  @Test
  void furtherRunNeedsSpaceAboveTheReserveForThePayloadsAndResultsOfAll() {
    disk.room = 3 * 2 * SIZE;

    assertThat(results.exceedsDiskSpace(ECHO, RESULT, () -> 3)).isFalse();
    assertThat(results.exceedsDiskSpace(ECHO, RESULT, () -> 4)).isTrue();
  }

  @Test
  void runsWhoseResultsReachedIntoTheReserveContinueOneAtATime() {
    disk.room = -1;
    results.succeeded(ECHO, RESULT);
    disk.room = 600 << 20;

    assertThat(results.exceedsDiskSpace(ECHO, RESULT, () -> 1)).isFalse();
    assertThat(results.exceedsDiskSpace(ECHO, RESULT, () -> 2)).isTrue();
  }

  @Test
  void runsThatFilledTheDiskTogetherAreRepeatedOnceAndOneAtATimeUntilASuccess() {
    disk.room = 600 << 20;

    assertThat(results.ranOutTogether(JobSamples.job(1), ECHO, true)).isTrue();
    assertThat(results.ranOutTogether(JobSamples.job(1), ECHO, true)).isFalse();
    assertThat(results.exceedsDiskSpace(ECHO, RESULT, () -> 1)).isFalse();
    assertThat(results.exceedsDiskSpace(ECHO, RESULT, () -> 2)).isTrue();

    results.succeeded(ECHO, RESULT);
    assertThat(results.exceedsDiskSpace(ECHO, RESULT, () -> 2)).isFalse();
  }

  @Test
  void estimatedResultSizeEvictsReleasedFilesButNoResults() {
    disk.released = SIZE;
    disk.oldResults = SIZE;
    assertThat(admits(1)).isTrue();
    assertThat(admits(2)).isTrue();
    assertThat(disk.released).isZero();
    assertThat(disk.oldResults).isEqualTo(SIZE);
  }

  @Test
  void runThatFilledTheDiskWaitsAndThenEvictsResults() {
    disk.room = SIZE;
    disk.expiring = 100 << 20;
    assertThat(results.ranOut(JobSamples.job(1), ECHO, true)).isTrue();
    assertThat(admits(1)).isFalse();

    disk.oldResults = disk.expiring;
    disk.expiring = 0;

    assertThat(admits(1)).isTrue();
    assertThat(disk.room).isEqualTo(SIZE / 2 + (50 << 20));
  }

  @Test
  void runThatFilledTheDiskIsNotRetriedIfStoredResultsAreSmallerThanTheSpaceItHad() {
    disk.room = 600 << 20;
    disk.oldResults = 500 << 20;

    assertThat(results.ranOut(JobSamples.job(1), ECHO, true)).isFalse();
  }

  @Test
  void runThatFilledTheDiskFailsIfNoMoreSpaceCanBeFreed() {
    results.succeeded(ECHO, SMALL);
    disk.room = 1;
    disk.expiring = SIZE;
    assertThat(results.ranOut(JobSamples.job(1), ECHO, true)).isFalse();
    assertThat(admits(1)).isTrue();
  }

  @Test
  void runWithinTheReserveWaitsEvenIfNothingExpires() {
    disk.room = -1;
    assertThat(results.ranOut(JobSamples.job(1), ECHO, true)).isTrue();
    assertThat(admits(1)).isFalse();
    disk.room = 1;
    assertThat(admits(1)).isTrue();
  }

  @Test
  void jobThatWritesEndlesslyBlocksNoOtherJobAndIsRetriedOnceWithMoreDiskSpace() {
    disk.room = SIZE;
    disk.expiring = 100 << 20;
    assertThat(results.ranOut(JobSamples.job(2), ECHO, true)).isTrue();

    assertThat(admits(1)).isTrue();
    assertThat(results.ranOut(JobSamples.job(2), ECHO, true)).isFalse();
  }

  @Test
  void outOfSpaceErrorWithoutAFullDiskEvictsOnlyDisposableFiles() {
    disk.room = SIZE;
    disk.released = 100 << 20;
    disk.oldResults = 100 << 20;

    assertThat(results.ranOut(JobSamples.job(1), ECHO, false)).isTrue();
    assertThat(admits(1)).isTrue();
    assertThat(disk.released).isEqualTo(5 << 20);
    assertThat(disk.oldResults).isEqualTo(100 << 20);
  }

  private boolean admits(long runs) {
    return results.admit(JobSamples.job(1), ECHO, () -> runs);
  }
}
