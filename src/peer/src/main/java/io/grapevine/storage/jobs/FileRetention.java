package io.grapevine.storage.jobs;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.machine.DiskRoom;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.springframework.jdbc.core.RowMapper;

/**
 * Releases the files that jobs no longer need or that exceed the limit, counts the others for the
 * quota, and deletes the blobs that nothing uses. It never deletes a job. Each pass decides from
 * the rows alone, so it may be interrupted, and all requesters on a store may run it.
 *
 * <p>For example, a video is split into parts, which are converted and merged. Each part is
 * released when its child has succeeded, and the converted parts when the tree has. The merged
 * video is then <em>held</em> for an hour, in which it counts in its client's quota. The original
 * counts against {@code max-kept-size} at once, and is the first to go.
 */
final class FileRetention implements AutoCloseable {
  /**
   * How long an upload without a job, the result of a tree, and each file of a dead job are held.
   */
  private static final Duration MIN_KEPT = Duration.ofHours(1);

  private static final Duration MIN_INTERVAL = Duration.ofSeconds(5);

  /** The rest is left to the next pass, because only a new count frees the quotas. */
  private static final Duration MAX_DELETION_TIME = Duration.ofSeconds(30);

  private static final int ROWS_PER_QUERY = 10_000;
  private static final int ROWS_PER_WRITE = 250;

  private final Database database;
  private final SqlJobFiles files;
  private final long maxKeptBytes;
  private final InstantSource clock;
  private final PeriodicTask task = new PeriodicTask("store-files", MIN_INTERVAL, this::apply);

  private volatile long storedBytes;

  /** The bytes of one client's files in one state. */
  private record Account(String client, boolean isHeld, boolean isDead, long bytes) {}

  private record Candidate(Digest digest, long size) {}

  FileRetention(Database database, SqlJobFiles files, JobStoreConfig config, InstantSource clock) {
    this.database = database;
    this.files = files;
    this.maxKeptBytes = config.maxKeptBytes();
    this.clock = clock;
  }

  void start() {
    task.start();
  }

  /** Makes one pass, and returns the pause before the next. */
  synchronized Duration apply() {
    files.countBegins();
    boolean hasFiles = !files.query("any_use", JobTables::id).isEmpty();
    if (hasFiles) {
      releaseSpent();
    }
    long begin = System.nanoTime();
    List<Account> accounts =
        hasFiles ? files.scan("accounts", FileRetention::account, youngSince()) : List.of();
    long took = System.nanoTime() - begin;
    storedBytes = accounts.stream().mapToLong(Account::bytes).sum();
    files.counted(bytesByClient(accounts, Account::isHeld));
    applyLimit(bytesByClient(accounts, it -> !it.isHeld() && !it.isDead()), false);
    applyLimit(bytesByClient(accounts, it -> !it.isHeld() && it.isDead()), true);
    long end = System.nanoTime() + MAX_DELETION_TIME.toNanos();
    StoreFailures.run(
        () -> database.blobs().deleteUnused(() -> !task.isClosed() && System.nanoTime() - end < 0));
    return PeriodicTask.pauseAfter(took, MIN_INTERVAL);
  }

  long storedBytes() {
    return storedBytes;
  }

  private long youngSince() {
    return Columns.nanos(clock.instant().minus(MIN_KEPT));
  }

  private static Account account(ResultSet row, int number) throws SQLException {
    return new Account(
        row.getString("client"),
        row.getInt("is_held") == 1,
        row.getInt("is_dead") == 1,
        row.getLong("bytes"));
  }

  private static Map<String, Long> bytesByClient(
      List<Account> accounts, Predicate<Account> wanted) {
    return accounts.stream()
        .filter(wanted)
        .collect(Collectors.toMap(Account::client, Account::bytes, Long::sum, HashMap::new));
  }

  private Write release(ResultSet use, int number) throws SQLException {
    Object[] key = {use.getBytes("job"), use.getBytes("digest"), use.getString("role")};
    return batch -> batch.add(files.sql("release"), key);
  }

  private void releaseSpent() {
    List<Write> releases;
    do {
      releases = files.scan("spent_uses", this::release, youngSince(), ROWS_PER_QUERY);
      releases.stream()
          .gather(Gatherers.windowFixed(ROWS_PER_WRITE))
          .forEach(some -> StoreFailures.join(database.writer().submit(Write.all(some))));
    } while (releases.size() == ROWS_PER_QUERY && !task.isClosed());
  }

  /**
   * Below the limit, successes still lose their payloads while SQLite's disk is near its reserve.
   */
  private void applyLimit(Map<String, Long> bytesByClient, boolean isDead) {
    long surplus = bytesByClient.values().stream().mapToLong(Long::longValue).sum() - maxKeptBytes;
    if (surplus > 0) {
      evict(bytesByClient, surplus, isDead, true);
    } else if (!isDead && !bytesByClient.isEmpty()) {
      DiskRoom disk = database.room();
      evict(bytesByClient, disk.reserve() - disk.forNewJobs(), false, false);
    }
  }

  /** Releases files of so many bytes, each from the client that then has the most. */
  private void evict(
      Map<String, Long> bytesByClient, long bytes, boolean isDead, boolean takesAny) {
    Map<String, Iterator<Candidate>> candidates = new HashMap<>();
    RowMapper<Candidate> mapper =
        (row, _) -> new Candidate(Columns.digest(row, "digest"), row.getLong("size"));
    for (long left = bytes; left > 0 && !bytesByClient.isEmpty() && !task.isClosed(); ) {
      String client =
          Collections.max(bytesByClient.entrySet(), Map.Entry.comparingByValue()).getKey();
      Iterator<Candidate> own =
          candidates.compute(
              client,
              (_, earlier) ->
                  earlier != null && earlier.hasNext()
                      ? earlier
                      : files
                          .scan(
                              "next_to_evict",
                              mapper,
                              youngSince(),
                              client,
                              isDead ? 1 : 0,
                              takesAny ? 1 : 0,
                              maxKeptBytes,
                              ROWS_PER_QUERY)
                          .iterator());
      if (own.hasNext()) {
        Candidate file = own.next();
        for (boolean hasMore = true; hasMore; ) {
          hasMore =
              StoreFailures.join(
                  database.writer().call(batch -> evict(batch, client, file.digest())));
        }
        bytesByClient.merge(client, -file.size(), Long::sum);
        left -= file.size();
      } else {
        bytesByClient.remove(client);
      }
    }
  }

  /** Releases some uses of a file that are still not held, and returns whether it may have more. */
  private boolean evict(WriteBatch batch, String client, Digest digest) throws SQLException {
    Set<JobId> roots = new HashSet<>();
    RowMapper<Write> mapper =
        (row, number) -> {
          roots.add(Columns.job(row, "root"));
          return release(row, number);
        };
    List<Write> releases =
        batch.query(
            files.sql("evictable_uses"),
            mapper,
            youngSince(),
            digest.toBytes(),
            client,
            ROWS_PER_WRITE);
    batch.execute(files.sql("forbid_reuse"), database.dialect().anyOf(roots));
    Write.all(releases).addTo(batch);
    return releases.size() == ROWS_PER_WRITE;
  }

  @Override
  public void close() {
    task.close();
  }
}
