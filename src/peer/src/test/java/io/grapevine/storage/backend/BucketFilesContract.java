package io.grapevine.storage.backend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestBucket;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.JobSamples;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The files of a store that has a bucket. */
@Tag("slow")
abstract class BucketFilesContract extends JobFilesContract {
  private static final String MARKER = "own/grapevine-store";
  private static final int SMALLEST = 16 << 10;
  private static final int PART = 128 << 10;
  private static final int WINDOW = 4 << 20;
  private static final int OBJECT = 32 << 20;

  @AutoClose private final TestBucket bucket = new TestBucket();
  private boolean usesBucket = true;

  @Override
  void configure(Database opened) {
    opened.useBucket(usesBucket ? bucket.url() : null, "own", false);
  }

  /** Also checks that the bucket has exactly the objects that the rows name. */
  @Override
  List<Digest> copies() {
    assertThat(objects()).containsExactlyInAnyOrderElementsOf(keysWhere("in_bucket = 1"));
    return TestSql.reads(database)
        .sql("SELECT digest FROM blobs")
        .query((row, _) -> Columns.digest(row, "digest"))
        .list();
  }

  @Override
  void damage(Blob blob) {
    byte[] bytes = bucket.get(keyOf(blob));
    bytes[SIZE - 1]++;
    bucket.put(keyOf(blob), bytes);
  }

  @Override
  void lose(Blob blob) {
    bucket.delete(keyOf(blob));
  }

  @Override
  void expireProtection() {
    database
        .writer()
        .submit(
            rows ->
                rows.add(TestSql.of(rows, "UPDATE blobs SET kept_until = 1 WHERE kept_until > 0")))
        .join();
  }

  @Test
  void filesAndRangesAreReadBackAtTheEdgesOfPartsWindowsAndObjects() throws IOException {
    byte[] all = new byte[OBJECT + 1];
    new Random(1).nextBytes(all);
    for (int size :
        List.of(
            0,
            SMALLEST - 1,
            SMALLEST,
            PART - 1,
            PART,
            PART + 1,
            WINDOW,
            WINDOW + 1,
            OBJECT,
            OBJECT + 1)) {
      Blob blob = Blob.of(Arrays.copyOf(all, size));
      database.blobs().put(JobSamples.job(1), Stream.of(blob));
      Bytes stored = database.blobs().open(blob.digest(), size);

      for (int edge : List.of(OBJECT, WINDOW, PART)) {
        if (edge < size) {
          assertThat(stored.slice(edge - 3, edge + 1).array())
              .isEqualTo(Arrays.copyOfRange(all, edge - 3, edge + 1));
        }
      }
      assertThat(Digest.of(stored.stream().readAllBytes()))
          .as("%d bytes", size)
          .isEqualTo(blob.digest());
    }
    // The first two files have no object, and the largest has two.
    assertThat(objects()).hasSize(9);
    assertThat(TestSql.reads(database).sql("SELECT place FROM blob_parts").query().listOfRows())
        .hasSize(1);

    expireProtection();
    assertThat(retain()).isEmpty();
  }

  @Test
  void deletionSparesForeignObjectsAndTheSameFileOfAnotherStore() throws IOException {
    try (Database other =
        Database.open(DatabaseConfig.of("jdbc:sqlite:" + directory.resolve("other.db")))) {
      other.useBucket(bucket.url(), "own2", false);
      other.blobs().put(JobSamples.job(1), Stream.of(blob("a")));
    }
    Stream.of("absent", "notes.txt", "own/notes.txt").forEach(key -> bucket.put(key, new byte[1]));
    List<String> before = bucket.keys();
    JobId job = run("ada", "a", file("A"));
    assertThat(objects()).hasSize(2);

    delete(job);
    restart();

    assertThat(retain()).isEmpty();
    assertThat(bucket.keys()).isEqualTo(before);
  }

  @Test
  void deletionThatAnOutageInterruptsIsCompletedLater() {
    delete(run("ada", "a", file("A")));
    bucket.refuse();
    assertThat(retain()).containsExactly("A", "a");

    bucket.recover();
    JobTreesContract.await(() -> store.files().outage().isEmpty());

    assertThat(retain()).isEmpty();
  }

  @Test
  void filesFromBeforeTheBucketStayReadableAndUsableByDigest() throws IOException {
    usesBucket = false;
    restart();
    JobId earlier = run("ada", "a", file("A"));
    assertThat(objects()).isEmpty();
    usesBucket = true;
    restart();
    retain();
    assertResult(earlier, "A");

    Blob known = store.files().ofClient("ada", blob("A").digest()).orElseThrow();
    answer("A", file("B"));
    JobId later = submit("ada", Content.ofFile("A", Content.BINARY, known), JobOptions.builder());
    assertResult(later, "B");
    delete(later);
    retain();
    assertResult(earlier, "A");

    delete(earlier);
    assertThat(retain()).isEmpty();
    assertThat(pathOf(blob("a"))).doesNotExist();
  }

  @Test
  void missingOrShortObjectIsDamageAndNoOutage() {
    List<JobId> jobs =
        List.of(
            run("ada", "a", file("missing")),
            run("ada", "a", file("empty")),
            run("ada", "a", file("short")));
    retain();
    bucket.delete(keyOf(blob("missing")));
    bucket.put(keyOf(blob("empty")), new byte[0]);
    bucket.put(keyOf(blob("short")), Arrays.copyOf(bucket.get(keyOf(blob("short"))), PART + 6));

    for (JobId job : jobs) {
      assertThatThrownBy(() -> read(store.result(job).orElseThrow()))
          .matches(DamagedDataException::isCauseOf);
    }
    assertThat(store.files().outage()).isEmpty();
  }

  @Test
  void missingObjectIsReadAgainOnceItIsRestored() {
    JobId job = run("ada", "a", file("A"));
    String key = keyOf(blob("A"));
    byte[] saved = bucket.get(key);
    bucket.delete(key);
    assertThatThrownBy(() -> assertResult(job, "A")).matches(DamagedDataException::isCauseOf);
    expireProtection();
    database.blobs().deleteUnused(() -> true);

    bucket.put(key, saved);

    assertThat(retain()).containsExactly("A", "a");
    assertResult(job, "A");
  }

  @Test
  void readerWhoseCopyIsDeletedTakesAnother() {
    Blob file = blob("a");
    // A second upload overtakes the first one, so each makes a copy.
    Bytes.Source overtaken =
        position -> {
          store.files().upload("bob", file);
          return file.bytes().pieceAt(position);
        };
    store.files().upload("ada", new Blob(Bytes.of(overtaken, SIZE), file.digest()));
    assertThat(stored()).containsExactly("a", "a");

    // The reader finds the row of the first copy, and then no object.
    bucket.delete(Collections.min(objects()));

    assertThat(Digest.of(database.blobs().open(file.digest(), SIZE).array()))
        .isEqualTo(file.digest());
  }

  @Test
  void fileWhoseObjectIsMissingIsStoredAgainByAnUploadPayloadOrResult() throws IOException {
    for (String name : List.of("named", "uploaded", "a", "A")) {
      store.files().upload("ada", blob(name));
      lose(blob(name));
    }
    restart();

    store.files().upload("ada", blob("uploaded"));

    assertThat(objects()).hasSize(1);
    assertThat(store.files().isLost(blob("named").digest(), SIZE)).isTrue();
    assertResult(run("ada", "a", file("A")), "A");
  }

  @Test
  void emptiedBucketIsAnOutageUntilItsObjectsAreBack() {
    JobId job = run("ada", "a", file("A"));
    Map<String, byte[]> saved =
        bucket.keys().stream().collect(Collectors.toMap(key -> key, bucket::get));
    saved.keySet().forEach(bucket::delete);

    assertThatThrownBy(() -> assertResult(job, "A")).hasStackTraceContaining(MARKER);
    JobTreesContract.await(() -> store.files().outage().isPresent());
    assertThat(store.files().isLost(blob("A").digest(), SIZE)).isFalse();

    saved.forEach(bucket::put);

    JobTreesContract.await(() -> store.files().outage().isEmpty());
    assertResult(job, "A");
  }

  @Test
  void readAheadDoesNotHideAKnownOutage() {
    store.files().upload("ada", blob("a"));
    store.files().upload("ada", blob("b"));
    Supplier<byte[]> firstByte =
        () -> database.blobs().open(blob("a").digest(), SIZE).slice(0, 1).array();
    assertThat(firstByte.get()).containsExactly('a');
    bucket.refuse();
    assertThatThrownBy(() -> database.blobs().open(blob("b").digest(), SIZE).array())
        .hasRootCauseInstanceOf(StoreAccessException.class);
    JobTreesContract.await(() -> store.files().outage().isPresent());

    assertThatThrownBy(firstByte::get).hasMessageContaining("the bucket is unavailable");
  }

  private List<String> objects() {
    return bucket.keys().stream().filter(key -> key.matches("own/.*\\.\\d+")).toList();
  }

  private String keyOf(Blob blob) {
    return keysWhere("digest = ?", (Object) blob.digest().toBytes()).getFirst();
  }

  private List<String> keysWhere(String condition, Object... values) {
    return TestSql.reads(database)
        .sql("SELECT id FROM blobs WHERE " + condition)
        .params(values)
        .query((row, _) -> "own/" + Columns.digest(row, "id").hex() + ".0")
        .list();
  }
}
