package io.grapevine.storage.maintenance;

import io.grapevine.files.FileFolder;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.files.SqlJobFiles;
import io.grapevine.storage.files.SqlJobFiles.Role;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.StoreLock;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.jdbc.core.RowMapper;

/**
 * A single transaction of {@link FileRetention}, which updates the states of some files or evicts
 * some files. Its cost does not depend on the number of files in the store.
 *
 * <p>Whether a file must be retained can be derived from its jobs' rows, but doing so for every
 * file would scan the entire store. The result is therefore materialized at three levels: each row
 * of {@code file_uses} (a <em>use</em>, that is, a job's reference to a file) has a {@link
 * FileState}, {@code client_files} has the highest state per file, and {@code file_accounts} has
 * the total sizes. Each use also records the job and the time that can change its state.
 *
 * <p>For example, a waiting job's payload is {@code NEEDED} and depends on that job. The
 * transaction that fails the job inserts it into {@code changed_jobs}. The next review finds the
 * use through that row, and makes it {@code PROTECTED}. When the protection has ended, another
 * review makes it a {@code DEAD_PAYLOAD}.
 *
 * <p>Other transactions only insert such change records, and reviews are serialized by {@link
 * StoreLock#BLOBS}. So if a review misses a change, a later review always sees its record.
 */
final class FileReview {
  /** How long an upload is retained if no job references it. */
  private static final long UPLOAD_KEPT_NANOS = Duration.ofHours(1).toNanos();

  /**
   * The interval after which a {@code NEEDED} file reference is reviewed even without a change
   * record, as a safety net.
   */
  private static final long MAX_UNREVIEWED_NANOS = Duration.ofDays(1).toNanos();

  /** Maximum number of rows that one statement reads. */
  private static final int BATCH_SIZE = 1_000;

  private static final int EVICTIONS = 100;

  private final WriteBatch batch;
  private final Database database;
  private final SqlJobFiles files;
  private final long now;
  private final long protectedSince;

  /** The updates that have not been sent yet, grouped by their SQL. */
  private final Map<String, List<Sql>> changes = new LinkedHashMap<>();

  /** The files whose uses have changed. */
  private final Set<FileKey> touched = new LinkedHashSet<>();

  /** An evicted file, with the root jobs of the trees that used it. */
  record Eviction(FileState state, long size, Set<JobId> jobs) {}

  private record FileKey(Digest digest, String client) {
    static FileKey of(ResultSet row) throws SQLException {
      return new FileKey(Columns.digest(row, "digest"), row.getString("client"));
    }
  }

  /** A row of {@code client_files}. */
  private record CountedFile(FileKey key, FileState state, long since, long size) {
    static CountedFile of(ResultSet row, int number) throws SQLException {
      long size = Math.max(FileFolder.MIN_FILE_BYTES, row.getLong("size"));
      return new CountedFile(FileKey.of(row), FileState.of(row), row.getLong("since"), size);
    }
  }

  /** The caller must hold {@link StoreLock#BLOBS}. */
  FileReview(
      WriteBatch batch, Database database, SqlJobFiles files, JobStoreConfig config, Instant now) {
    this.batch = batch;
    this.database = database;
    this.files = files;
    this.now = Columns.nanos(now);
    this.protectedSince = config.protectedSince(now);
  }

  // States

  /** Reviews one batch of changes, and returns whether more may remain. */
  boolean reviewChanges() throws SQLException {
    List<Map.Entry<JobId, Long>> jobs =
        batch.query(
            sql("next_changed_jobs").with("limit", BATCH_SIZE),
            (row, _) -> Map.entry(Columns.job(row, "job"), row.getLong("nonce")));
    int dependent =
        forEach(
            sql("dependent_uses")
                .with("jobs", jobs.stream().map(Map.Entry::getKey).toList())
                .with("limit", BATCH_SIZE),
            use -> change(ofUse("make_use_due", use)));
    send();
    if (dependent == BATCH_SIZE) {
      // Mark all dependent uses as due before reviewing any. A reviewed use may still depend on the
      // same job, so this query would otherwise keep returning that use.
      return true;
    }
    jobs.forEach(
        it ->
            change(
                sql("delete_changed_job").with("job", it.getKey()).with("nonce", it.getValue())));
    int downloaded =
        forEach(
            sql("next_downloads").with("limit", BATCH_SIZE),
            download -> {
              change(ofDownload("make_downloaded_due", download));
              change(ofDownload("mark_download_reviewed", download));
            });
    send();
    int due = forEach(sql("due_uses").with("now", now).with("limit", BATCH_SIZE), this::review);
    send();
    int expired =
        forEach(
            sql("expired_uses").with("protected_since", protectedSince).with("limit", BATCH_SIZE),
            this::review);
    int deleted =
        forEach(
            sql("next_changed_files").with("limit", BATCH_SIZE),
            file -> {
              touched.add(FileKey.of(file));
              change(
                  ofFile("delete_changed_file", FileKey.of(file))
                      .with("nonce", file.getLong("nonce")));
            });
    recount();
    return List.of(jobs.size(), downloaded, due, expired, deleted).contains(BATCH_SIZE);
  }

  /**
   * Recomputes the state of a file reference, or deletes the reference if it is no longer needed.
   */
  private void review(ResultSet use) throws SQLException {
    long since = use.getLong("since");
    if (roleOf(use) == Role.UPLOAD) {
      if (since + UPLOAD_KEPT_NANOS > now) {
        setState(use, FileState.NEEDED, since + UPLOAD_KEPT_NANOS, null);
      } else {
        delete(use);
      }
      return;
    }
    // The job's reference replaces the upload's temporary reference to the file, if there is one.
    change(
        sql("delete_use")
            .with("job", SqlJobFiles.uploadsOf(use.getString("client")))
            .with("digest", use.getBytes("digest"))
            .with("role", Role.UPLOAD)
            .with("since", since));
    if (use.getBoolean("is_spent")) {
      delete(use);
    } else if (use.getBytes("needed_by") != null) {
      setState(use, FileState.NEEDED, now + MAX_UNREVIEWED_NANOS, use.getBytes("needed_by"));
    } else if (use.getObject("protects_from") != null
        && use.getLong("protects_from") > protectedSince) {
      setState(use, FileState.PROTECTED, null, use.getBytes("latest_job"));
    } else {
      setState(use, evictableState(use), null, use.getBytes("latest_job"));
    }
  }

  private static FileState evictableState(ResultSet use) throws SQLException {
    boolean isOwnPayload =
        roleOf(use) == Role.PAYLOAD && Arrays.equals(use.getBytes("job"), use.getBytes("root"));
    if (isOwnPayload && !use.getBoolean("is_dead")) {
      return FileState.SPENT_PAYLOAD;
    }
    if (use.getInt("released") == 1) {
      return FileState.RELEASED;
    }
    return isOwnPayload ? FileState.DEAD_PAYLOAD : FileState.RESULT;
  }

  private static Role roleOf(ResultSet use) throws SQLException {
    return Role.valueOf(use.getString("role"));
  }

  private void setState(
      ResultSet use, FileState state, @Nullable Long reviewAt, byte @Nullable [] dependsOn)
      throws SQLException {
    touched.add(FileKey.of(use));
    change(
        ofUse("set_state", use)
            .with("state", state.column())
            .with("review_at", reviewAt)
            .with(
                "protected_since",
                state == FileState.PROTECTED ? use.getLong("protects_from") : null)
            .with("depends_on", dependsOn));
  }

  private void delete(ResultSet use) throws SQLException {
    touched.add(FileKey.of(use));
    change(ofUse("delete_use", use).with("since", use.getLong("since")));
  }

  // Accounts

  /**
   * Updates {@code client_files} and {@code file_accounts} for the files whose references have
   * changed.
   */
  private void recount() throws SQLException {
    send();
    if (touched.isEmpty()) {
      return;
    }
    Map<FileKey, CountedFile> before = readTouched("counted_file");
    Map<FileKey, CountedFile> after = readTouched("highest_use");
    List<Digest> unused = new ArrayList<>();
    for (FileKey key : touched) {
      CountedFile file = after.get(key);
      if (file == null) {
        change(ofFile("delete_file", key));
        unused.add(key.digest());
      } else if (!file.equals(before.get(key))) {
        change(
            ofFile("put_file", key)
                .with("state", file.state().column())
                .with("since", file.since())
                .with("size", file.size()));
      }
    }
    Map<Map.Entry<String, FileState>, Long> growth = new HashMap<>();
    before.forEach(
        (key, it) -> growth.merge(Map.entry(key.client(), it.state()), -it.size(), Long::sum));
    after.forEach(
        (key, it) -> growth.merge(Map.entry(key.client(), it.state()), it.size(), Long::sum));
    growth.forEach(
        (account, bytes) -> {
          change(
              sql("add_to_account")
                  .with("client", account.getKey())
                  .with("state", account.getValue().column())
                  .with("bytes", bytes));
          change(
              sql("delete_empty_account")
                  .with("client", account.getKey())
                  .with("state", account.getValue().column()));
        });
    send();
    database.blobs().mayBeUnused(batch, unused);
  }

  private Map<FileKey, CountedFile> readTouched(String query) throws SQLException {
    List<Sql> keys = touched.stream().map(it -> ofFile(query, it)).toList();
    return batch.queryAll(keys, CountedFile::of).stream()
        .collect(Collectors.toMap(CountedFile::key, it -> it));
  }

  // Eviction

  /**
   * Evicts one batch of the files in the given states, if their total size exceeds the target. It
   * reads the accounts within this transaction, so two requesters never both evict for the same
   * excess.
   *
   * @param target the target size in bytes
   * @param maxFileSize the size above which a file is evicted first, so that it does not displace
   *     others
   */
  List<Eviction> evict(Set<FileState> states, long target, long maxFileSize) throws SQLException {
    FileAccounts accounts =
        new FileAccounts(batch.query(sql("accounts"), FileAccounts.Account::of));
    long surplus = accounts.bytes(states) - target;
    if (surplus <= 0) {
      return List.of();
    }
    FileAccounts.Account victim = accounts.nextToEvict(states);
    List<CountedFile> candidates = new ArrayList<>();
    for (FileState state : EnumSet.copyOf(states)) {
      candidates.addAll(
          batch.query(
              sql("oversized_file").with("state", state.column()).with("max_size", maxFileSize),
              CountedFile::of));
    }
    if (candidates.isEmpty()) {
      candidates =
          batch.query(
              sql("next_to_evict")
                  .with("state", victim.state().column())
                  .with("client", victim.client())
                  .with("limit", EVICTIONS),
              CountedFile::of);
    }
    // Evict only a fraction of the account's bytes at a time, because another account may be nearly
    // as large.
    List<Eviction> evicted = evict(candidates, Math.min(surplus, victim.bytes() / 16));
    recount();
    return evicted;
  }

  private List<Eviction> evict(List<CountedFile> candidates, long bytes) throws SQLException {
    List<Eviction> evicted = new ArrayList<>();
    long bytesLeft = bytes;
    int rowsLeft = BATCH_SIZE;
    for (Iterator<CountedFile> each = candidates.iterator();
        each.hasNext() && bytesLeft > 0 && rowsLeft > 0; ) {
      CountedFile file = each.next();
      Set<JobId> roots = new LinkedHashSet<>();
      Set<JobId> incomplete = new HashSet<>();
      rowsLeft -=
          forEach(
              ofFile("evictable_uses", file.key())
                  .with("protected_since", protectedSince)
                  .with("limit", rowsLeft),
              use -> {
                roots.add(Columns.job(use, "root"));
                Optional.ofNullable(use.getBytes("reused_by"))
                    .map(Columns::job)
                    .ifPresent(incomplete::add);
                delete(use);
              });
      batch.execute(sql("forbid_reuse").with("jobs", incomplete));
      send();
      // If a reference remains, the file is still needed. Reviewing that reference updates the
      // file's state, so that it is no longer an eviction candidate.
      if (forEach(ofFile("any_use_of_file", file.key()), this::review) == 0 && !roots.isEmpty()) {
        evicted.add(new Eviction(file.state(), file.size(), roots));
      }
      touched.add(file.key());
      bytesLeft -= file.size();
    }
    return evicted;
  }

  // Statements

  /** Passes each row of a query to a reader, and returns their number. */
  private int forEach(Sql query, RowCallbackHandler reader) throws SQLException {
    RowMapper<Boolean> mapper =
        (row, _) -> {
          reader.processRow(row);
          return true;
        };
    return batch.query(query, mapper).size();
  }

  private void change(Sql row) {
    changes.computeIfAbsent(row.text(), _ -> new ArrayList<>()).add(row);
  }

  private void send() throws SQLException {
    for (List<Sql> rows : changes.values()) {
      batch.executeAll(rows);
    }
    changes.clear();
  }

  private Sql sql(String name) {
    return files.sql(name);
  }

  private Sql ofFile(String name, FileKey file) {
    return sql(name).with("digest", file.digest()).with("client", file.client());
  }

  private Sql ofDownload(String name, ResultSet download) throws SQLException {
    return sql(name)
        .with("job", download.getBytes("job"))
        .with("digest", download.getBytes("digest"));
  }

  private Sql ofUse(String name, ResultSet use) throws SQLException {
    return sql(name)
        .with("job", use.getBytes("job"))
        .with("digest", use.getBytes("digest"))
        .with("role", use.getString("role"));
  }
}
