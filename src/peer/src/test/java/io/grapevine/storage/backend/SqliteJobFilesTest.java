package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.tree.Child;
import io.grapevine.files.DiskGauge;
import io.grapevine.files.DiskSpace;
import io.grapevine.files.Sweeps;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import io.grapevine.scheduler.market.StalledTrees;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.maintenance.FileRetention;
import io.grapevine.storage.parents.ParentWatch;
import io.grapevine.storage.sql.Columns;
import io.grapevine.testing.JobSamples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.test.util.ReflectionTestUtils;

/** The tests of a full disk are here, because a peer cannot measure the disk of PostgreSQL. */
@Tag("slow")
class SqliteJobFilesTest extends JobFilesContract {
  @Override
  String url() {
    return "jdbc:sqlite:" + directory.resolve("store.db");
  }

  @Override
  List<Digest> copies() {
    return Stream.of(directory.resolve("store-files").toFile().list())
        .filter(name -> name.length() == 2 * Digest.SIZE_BYTES)
        .map(Digest::new)
        .toList();
  }

  @Override
  void damage(Blob blob) throws IOException {
    byte[] bytes = Files.readAllBytes(pathOf(blob));
    bytes[SIZE - 1]++;
    Files.write(pathOf(blob), bytes);
  }

  @Test
  void fileThatCannotBeStoredIsReportedAsAFaultOfTheDisk() {
    Blob.Source unreadable = database.folder().open(DiskSpace::forFiles);
    Content payload = file("a").withBlobsIn(unreadable);

    assertThatThrownBy(() -> store.keep(JobSamples.job(1), payload))
        .isInstanceOfSatisfying(
            StoreAccessException.class, it -> assertThat(it.fault()).isEqualTo(StoreFault.FAILING));
  }

  @Test
  void backupMarkStopsDeletionsForADayAtMost() throws IOException {
    delete(run("ada", "a", file("A")));
    Path mark = Files.createFile(database.folder().root().resolve("backup"));
    assertThat(retain()).containsExactly("A", "a");

    Files.setLastModifiedTime(mark, FileTime.from(Instant.now().minus(Duration.ofHours(25))));

    assertThat(retain()).isEmpty();
  }

  @Test
  void parentWithoutDiskSpaceReportsItAndFailsRetryablyAfterTenMinutes() throws Exception {
    answer(
        "video",
        children(new Child(TYPE, Content.of(Content.BINARY, blob("body")), JobOptions.DEFAULTS)));
    JobId tree = submit("ada", file("video"), JobOptions.builder().timeout(Duration.ofHours(1)));
    JobTreesContract.await(() -> store.find(tree).orElseThrow().isParent());
    leaveMebibytesFree(140);
    Instant start = Instant.now();
    AtomicReference<Instant> now = new AtomicReference<>(start);

    try (ParentWatch watch = new ParentWatch(context(() -> requireNonNull(now.get())))) {
      watch.start();
      for (Instant time : List.of(start, start.plusSeconds(599))) {
        now.set(time);
        JobTreesContract.await(() -> !parents("wake_at > " + Columns.nanos(time)).isEmpty());
        assertThat(store.trees().obstacle(tree)).contains(Cause.DISK_FULL);
      }
      now.set(start.plusSeconds(610));
      JobTreesContract.await(() -> store.find(tree).orElseThrow().status().isFinal());
    }

    assertThat(ended(tree).failure()).isEqualTo(StalledTrees.NO_SPACE);
    leaveMebibytesFree(150);
    answer("", file("A"));
    assertResult(retry(tree), "A");
  }

  @Test
  void lowDiskSpaceEvictsOnlyThePayloadsOfSucceededJobs() {
    run("ada", "a", file("A"));
    run("ada", "dead", FAILURE);
    leaveMebibytesFree(200);
    ReflectionTestUtils.setField(
        database.folder().quota(), "disk", (Supplier<DiskSpace>) database::diskSpace);

    assertThat(retain(PLENTY, AFTER_THE_HOUR)).containsExactly("A", "dead");
  }

  @Test
  void diskThatIsFullForAWhileCostsNoResultEvenAtARestart() {
    run("ada", "a", file("A"));
    ReflectionTestUtils.setField(
        database.folder().quota(), "disk", (Supplier<DiskSpace>) database::diskSpace);
    Instant start = Instant.now().plus(AFTER_THE_HOUR);
    AtomicReference<Instant> now = new AtomicReference<>(start);

    storageOf(store).maintenance.fileRetention().close();
    Sweeps.unpinJobs(database.folder());
    var retention = withDefaultLimit(() -> requireNonNull(now.get()));

    for (long mebibytes : List.of(900, 0)) {
      leaveMebibytesFree(mebibytes);
      var _ = retention.apply();
    }
    var restarted = withDefaultLimit(() -> start);
    var _ = restarted.apply();
    assertThat(stored()).containsExactly("A");

    now.set(start.plus(Duration.ofHours(25)));
    var _ = retention.apply();
    assertThat(stored()).isEmpty();
  }

  @Test
  void resultThatWasFreshAtAStopSurvivesAStartOnAFullDisk() {
    run("ada", "a", file("A"));
    storageOf(store).maintenance.fileRetention().close();
    retain();
    leaveMebibytesFree(0);
    ReflectionTestUtils.setField(
        database.folder().quota(), "disk", (Supplier<DiskSpace>) database::diskSpace);

    var restarted = withDefaultLimit(InstantSource.offset(InstantSource.system(), AFTER_THE_HOUR));
    var _ = restarted.apply();
    var _ = restarted.apply();

    assertThat(stored()).containsExactly("A");
  }

  private FileRetention withDefaultLimit(InstantSource clock) {
    Duration week = Duration.ofDays(7);
    var config =
        new JobStoreConfig(week, week, Duration.ofHours(1), 1_000, 1 << 30, null, week, true);
    return JobStores.fileRetention(storageOf(store).tables, config, clock);
  }

  private void leaveMebibytesFree(long mebibytes) {
    DiskSpace room = new DiskSpace(mebibytes << 20, 1 << 30);
    ReflectionTestUtils.setField(database, "gauge", new DiskGauge(() -> room));
    JobTreesContract.await(() -> database.diskSpace().equals(room));
  }
}
