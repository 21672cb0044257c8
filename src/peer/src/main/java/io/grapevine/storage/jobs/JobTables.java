package io.grapevine.storage.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JobQuery.Scope;
import io.grapevine.coordination.JournalException;
import io.grapevine.coordination.ScheduledJobs.Reason;
import io.grapevine.coordination.journal.EventCodec;
import io.grapevine.job.Client;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.LargeContents;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.WhereClause;
import io.grapevine.storage.sql.WriteBatch;
import java.io.UncheckedIOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * The SQL for the job tables. Writes are meant to be idempotent, because the writer may repeat
 * them.
 */
final class JobTables {
  static final int PAYLOAD = 0;
  static final int RESULT = 1;

  /** The owner of scheduled jobs. */
  static final String NO_OWNER = "";

  private static final List<String> DELETES =
      List.of(
          "DELETE FROM jobs WHERE id = ?",
          "DELETE FROM job_labels WHERE job = ?",
          "DELETE FROM job_readers WHERE job = ?",
          "DELETE FROM job_events WHERE job = ?",
          "DELETE FROM job_contents WHERE job = ?",
          "DELETE FROM job_keys WHERE job = ?",
          "DELETE FROM job_predecessors WHERE job = ?",
          "DELETE FROM job_cancellations WHERE job = ?",
          "DELETE FROM callbacks WHERE job = ?");

  private final PeerId self;
  private final InstantSource clock;
  private final JdbcClient reads;
  private final LargeContents contents;

  JobTables(PeerId self, Database database, InstantSource clock) {
    this.clock = clock;
    this.self = self;
    this.reads = database.reads();
    this.contents = database.contents();
  }

  /**
   * Adds a new job with everything that its client sent.
   *
   * @param payload the payload as returned by {@link LargeContents#write}
   */
  void insert(
      WriteBatch batch,
      JobEvent.Submitted event,
      Content payload,
      String encoded,
      JobJournal.@Nullable Key key)
      throws SQLException {
    byte[] id = Columns.id(event.job());
    if (key != null) {
      batch.addRequired(
          "INSERT INTO job_keys (name, fingerprint, job) VALUES (?, ?, ?) ON CONFLICT (name)"
              + " DO UPDATE SET job = excluded.job WHERE job_keys.job = excluded.job",
          KeyTakenException::new,
          key.value(),
          key.fingerprint().toBytes(),
          id);
    }

    insertRow(batch, event, payload.size());
    insertLinks(batch, event.spec());
    String submitter = event.spec().client();
    for (Client client : Caller.clientsOf(event.spec())) {
      if (!client.toString().equals(submitter)) {
        batch.add(
            "INSERT INTO job_readers (job, client) VALUES (?, ?) ON CONFLICT DO NOTHING",
            id,
            client.toString());
      }
    }
    for (Map.Entry<String, String> label : event.spec().options().labels().entrySet()) {
      batch.add(
          "INSERT INTO job_labels (name, value, job) VALUES (?, ?, ?) ON CONFLICT DO NOTHING",
          label.getKey(),
          label.getValue(),
          id);
    }
    insertEvent(batch, event.job(), 0, encoded);
    insertContent(batch, event.job(), PAYLOAD, payload);
  }

  private void insertRow(WriteBatch batch, JobEvent.Submitted event, long size)
      throws SQLException {
    JobSpec job = event.spec();
    JobOptions options = job.options();
    boolean isScheduled = options.isScheduled();
    Reason reason = options.after() == null ? Reason.TIME : Reason.PREDECESSOR;
    Concurrency key = options.concurrency();
    batch.addRequired(
        """
        INSERT INTO jobs (id, owner, type, status, submitted_at, content_size, batch, client,
          waits_for, due_at, lane, concurrency_key, concurrency_limit, awaited)
        VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
        ON CONFLICT (id) DO UPDATE SET owner = excluded.owner
        WHERE jobs.owner = excluded.owner AND jobs.submitted_at = excluded.submitted_at
        """,
        () -> new IllegalStateException("job " + job.id() + " is in the journal already"),
        Columns.id(job.id()),
        isScheduled ? NO_OWNER : self.toString(),
        job.type().name(),
        Job.submitted(event).status().name(),
        Columns.nanos(event.at()),
        size,
        job.batch() == null ? null : Columns.id(job.batch()),
        job.client(),
        isScheduled ? reason.name() : null,
        isScheduled ? Columns.nanos(requireNonNullElse(options.runAt(), clock.instant())) : null,
        isScheduled || options.backoff() != null ? QueueRoom.laneOf(job) : null,
        key == null ? null : "%d %s %s".formatted(job.client().length(), job.client(), key.key()),
        key == null ? null : key.limit(),
        key == null ? null : 1);
  }

  /** Links a new job to its predecessors, and to the job that it retries. */
  private static void insertLinks(WriteBatch batch, JobSpec job) throws SQLException {
    byte[] id = Columns.id(job.id());
    for (JobId predecessor : requireNonNullElse(job.options().after(), List.<JobId>of())) {
      batch.add(
          "INSERT INTO job_predecessors (predecessor, job) VALUES (?, ?) ON CONFLICT DO NOTHING",
          Columns.id(predecessor),
          id);
      batch.addRequired(
          "UPDATE jobs SET awaited = 1 WHERE id = ?",
          () -> new JournalException("job " + predecessor + " has just been deleted"),
          (Object) Columns.id(predecessor));
    }
    JobId repeated = job.options().retryOf();
    if (repeated != null) {
      batch.add("UPDATE jobs SET retried_by = ? WHERE id = ?", id, Columns.id(repeated));
    }
  }

  /** Adds an entry to a history. The write fails if a different entry has this sequence number. */
  static void insertEvent(WriteBatch batch, JobId job, int seq, String encoded)
      throws SQLException {
    batch.addRequired(
        "INSERT INTO job_events (job, seq, version, checksum, event) VALUES (?, ?, ?, ?, ?)"
            + " ON CONFLICT (job, seq) DO UPDATE SET event = excluded.event"
            + " WHERE job_events.event = excluded.event",
        () -> new JournalException("another entry has the place " + seq + " in the history"),
        Columns.id(job),
        seq,
        EventCodec.VERSION,
        checksum(WellFormedText.of(encoded)),
        encoded);
  }

  private static long checksum(String event) {
    return Columns.checksum(event.getBytes(UTF_8));
  }

  void insertContent(WriteBatch batch, JobId job, int kind, Content content) throws SQLException {
    List<@Nullable Object> row = new ArrayList<>(contents.attach(batch, content));
    Collections.addAll(row, Columns.id(job), kind);
    batch.add(
        "INSERT INTO job_contents (media_type, digest, content, large, job, kind)"
            + " VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
        row.toArray());
  }

  /** Replaces the payload of a finished job, unless the job was deleted meanwhile. */
  void replacePayload(WriteBatch batch, JobId job, Content content) throws SQLException {
    List<@Nullable Object> row = new ArrayList<>(contents.attach(batch, content));
    Collections.addAll(row, Columns.id(job), PAYLOAD);
    batch.add(
        "UPDATE job_contents SET media_type = ?, digest = ?, content = ?, large = ?"
            + " WHERE job = ? AND kind = ?",
        row.toArray());
  }

  /** Updates the columns that queries use, if an event changed them. */
  void update(WriteBatch batch, UnfinishedJob.Entry entry, long contentSize) throws SQLException {
    Job before = entry.before();
    Job after = entry.after();
    PeerId worker = after.worker();
    if (after.status().isFinal()) {
      batch.addRequired(
          "UPDATE jobs SET status = ?, outcome = ?, finished_at = ?, content_size = ?"
              + " WHERE id = ? AND owner = ?",
          () -> takenOver(after.id()),
          after.status().name(),
          after.status().name(),
          Columns.nanos(after.finishedAt() == null ? after.submittedAt() : after.finishedAt()),
          contentSize,
          Columns.id(after.id()),
          self.toString());
    } else if (after.spec().options().backoff() != null) {
      updateWithBackoff(batch, entry);
    } else if (after.status() != before.status() || !Objects.equals(worker, before.worker())) {
      batch.addRequired(
          "UPDATE jobs SET status = ?, worker = ? WHERE id = ? AND owner = ?",
          () -> takenOver(after.id()),
          after.status().name(),
          worker == null ? null : worker.toString(),
          Columns.id(after.id()),
          self.toString());
    }
  }

  /**
   * Updates a job that has a backoff policy. Deferring such a job clears its owner, after which an
   * earlier update would no longer match. All its non-final updates therefore use this one
   * statement, because a group preserves the order of rows only within a statement.
   */
  private void updateWithBackoff(WriteBatch batch, UnfinishedJob.Entry entry) throws SQLException {
    Job job = entry.after();
    // Rebase the delay on the wall clock, because the scheduler's clock stops while the machine
    // sleeps.
    Instant dueAt =
        entry.event() instanceof JobEvent.Deferred(var _, Instant at, Instant until)
            ? clock.instant().plus(Duration.between(at, until))
            : null;
    batch.addRequired(
        "UPDATE jobs SET status = ?, worker = ?, owner = ?, waits_for = ?, due_at = ?"
            + " WHERE id = ? AND owner = ?",
        () -> takenOver(job.id()),
        job.status().name(),
        Objects.toString(job.worker(), null),
        dueAt == null ? self.toString() : NO_OWNER,
        dueAt == null ? null : Reason.TIME.name(),
        dueAt == null ? null : Columns.nanos(dueAt),
        Columns.id(job.id()),
        self.toString());
  }

  /** Ends a job of this requester whose history is damaged, and leaves that history as it is. */
  void markDamaged(WriteBatch batch, JobId job, Instant at) throws SQLException {
    batch.addRequired(
        "UPDATE jobs SET status = 'DAMAGED', outcome = 'FAILED', finished_at = ?"
            + " WHERE id = ? AND owner = ? AND (outcome IS NULL OR finished_at = ?)",
        () -> takenOver(job),
        Columns.nanos(at),
        Columns.id(job),
        self.toString(),
        Columns.nanos(at));
  }

  private static JournalException takenOver(JobId job) {
    return new JournalException("job " + job + " was taken over by another requester");
  }

  static void delete(WriteBatch batch, JobId job) throws SQLException {
    for (String sql : DELETES) {
      batch.add(sql, (Object) Columns.id(job));
    }
  }

  /** Signals that the idempotency key is already in use. */
  static final class KeyTakenException extends RuntimeException {}

  /** A key and the job for which it was used. */
  record KeyUse(JobJournal.Key key, JobId job) {}

  Optional<KeyUse> keyUse(String name) {
    return reads
        .sql("SELECT fingerprint, job FROM job_keys WHERE name = ?")
        .param(name)
        .query(
            (row, number) ->
                new KeyUse(
                    new JobJournal.Key(name, Digest.ofDigest(row.getBytes(1))),
                    Columns.job(row.getBytes(2))))
        .optional();
  }

  /** The history without the bytes of the payload; empty if there is no such job. */
  List<JobEvent> history(JobId id) {
    try {
      return reads
          .sql("SELECT seq, version, checksum, event FROM job_events WHERE job = ? ORDER BY seq")
          .param(Columns.id(id))
          .query(
              (row, number) -> {
                if (row.getInt("seq") != number) {
                  throw new DamagedJobException("The history of a job has a gap");
                }
                return decode(row);
              })
          .list();
    } catch (DamagedJobException damaged) {
      return ofDamaged(id).orElseThrow(() -> damaged);
    }
  }

  /**
   * The history that stands in for that of a job which was {@linkplain #markDamaged marked as
   * damaged}: its submission and its failure. Empty if it is not marked, or its submission is
   * damaged.
   */
  Optional<List<JobEvent>> ofDamaged(JobId id) {
    String sql =
        "SELECT version, checksum, event, finished_at FROM jobs JOIN job_events ON job = id WHERE"
            + " id = ? AND seq = 0 AND status = 'DAMAGED'";
    try {
      return reads
          .sql(sql)
          .param(Columns.id(id))
          .query(
              (row, _) -> {
                JobEvent first = decode(row);
                Outcome failure = Outcome.faulted(UnfinishedJob.fold(List.of(first)), true);
                return List.of(
                    first,
                    new JobEvent.Concluded(id, Instant.EPOCH.plusNanos(row.getLong(4)), failure));
              })
          .optional();
    } catch (DamagedJobException _) {
      return Optional.empty();
    }
  }

  private static JobEvent decode(ResultSet row) throws SQLException {
    String stored = row.getString("event");
    if (checksum(stored) != row.getLong("checksum")) {
      throw new DamagedJobException("The store holds an event that does not match its checksum");
    }
    return decode(row.getInt("version"), stored);
  }

  /**
   * @throws StoreException if a newer version wrote the event
   * @throws DamagedJobException if it is damaged
   */
  static JobEvent decode(int version, String stored) {
    if (version < 1) {
      throw new DamagedJobException("The store holds an event of version " + version);
    }
    if (version > EventCodec.VERSION) {
      throw new StoreException(
          ("The store holds events of version %d, and this version of Grapevine reads version %d."
                  + " Start the version that wrote them, or a newer one.")
              .formatted(version, EventCodec.VERSION));
    }
    try {
      return EventCodec.decode(stored);
    } catch (IllegalArgumentException damaged) {
      throw new DamagedJobException(
          "The store holds an event that cannot be read: " + damaged.getMessage(), damaged);
    }
  }

  /** The history with the bytes of the payload, which may be damaged. */
  List<JobEvent> fullHistory(JobId id) {
    List<JobEvent> history = history(id);
    if (!history.isEmpty() && history.getFirst() instanceof JobEvent.Submitted first) {
      Content payload =
          content(id, PAYLOAD).orElseGet(() -> contents.lost(first.spec().payload().digest()));
      if (first.spec().batch() != null) {
        // The scheduler reads the items, and must not wait for the store.
        payload = onHeap(payload);
      }
      return JobEvent.withSpec(history, first.spec().withPayload(payload));
    }
    return history;
  }

  /**
   * Loads a content onto the heap. A damaged one is returned unchanged, so that only its own job
   * fails.
   */
  private static Content onHeap(Content content) {
    try {
      return content.from(Bytes.wrap(content.bytes().array()));
    } catch (UncheckedIOException unreadable) {
      if (content.bytes().isDamaged()) {
        return content;
      }
      throw unreadable;
    }
  }

  /** Histories of several jobs, without those that are gone or damaged. */
  Map<JobId, List<JobEvent>> histories(List<JobId> ids) {
    Map<JobId, List<JobEvent>> histories = new LinkedHashMap<>();
    if (ids.isEmpty()) {
      return histories;
    }
    Set<JobId> damaged = new HashSet<>();
    reads
        .sql(
            "SELECT job, version, checksum, event FROM job_events WHERE job IN (?"
                + ", ?".repeat(ids.size() - 1)
                + ") ORDER BY job, seq")
        .params(ids.stream().<Object>map(Columns::id).toList())
        .query(
            (ResultSet row) -> {
              JobId job = Columns.job(row.getBytes(1));
              try {
                JobEvent event = decode(row);
                histories.computeIfAbsent(job, _ -> new ArrayList<>()).add(event);
              } catch (DamagedJobException unreadable) {
                damaged.add(job);
              }
            });
    histories.keySet().removeAll(damaged);
    damaged.forEach(id -> ofDamaged(id).ifPresent(history -> histories.put(id, history)));
    return histories;
  }

  Optional<Content> content(JobId id, int kind) {
    return reads
        .sql("SELECT " + LargeContents.COLUMNS + " FROM job_contents c WHERE job = ? AND kind = ?")
        .params(Columns.id(id), kind)
        .query((row, number) -> contents.read(row))
        .optional();
  }

  /** Unfinished jobs of this requester, the oldest first. */
  List<JobId> unfinished() {
    return ids(unfinishedOfSelf(), "ORDER BY id");
  }

  /**
   * The 100 oldest unfinished jobs and batches of this requester, without the shares of batches.
   *
   * @param withScheduled whether to include scheduled jobs, because no other requester would run
   *     them
   */
  List<JobId> open(boolean withScheduled) {
    WhereClause where =
        new WhereClause()
            .and("owner IN (?, ?)", self.toString(), withScheduled ? NO_OWNER : self.toString())
            .and("outcome IS NULL AND coalesce(batch, id) = id");
    return ids(where, "ORDER BY id LIMIT 100");
  }

  Optional<JobId> retriedBy(JobId id) {
    return reads
        .sql("SELECT retried_by FROM jobs WHERE id = ? AND retried_by IS NOT NULL")
        .param(Columns.id(id))
        .query((row, _) -> Columns.job(row.getBytes(1)))
        .optional();
  }

  /** Whether this is an unfinished job of this requester. */
  boolean isUnfinished(JobId id) {
    return !ids(unfinishedOfSelf().and("id = ?", Columns.id(id)), "").isEmpty();
  }

  private WhereClause unfinishedOfSelf() {
    return new WhereClause().and("owner = ?", self.toString()).and("outcome IS NULL");
  }

  /**
   * The newest jobs that match the query, with one extra row to show whether another page follows.
   */
  List<JobId> page(JobQuery query) {
    WhereClause where = new WhereClause();
    switch (query.scope()) {
      case Scope.Jobs _ -> where.and("batch IS NULL");
      case Scope.Batches _ -> where.and("batch = id");
      case Scope.SharesOf(JobId batch) ->
          where.and("batch = ?", Columns.id(batch)).and("id <> ?", Columns.id(batch));
    }
    if (!query.statuses().isEmpty()) {
      restrict(where, query.statuses());
    }
    if (query.isRetried() != null) {
      where.and(query.isRetried() ? "retried_by IS NOT NULL" : "retried_by IS NULL");
    }
    where
        .andIfPresent("type = ?", query.type(), type -> type.name())
        .andIfPresent("worker = ?", query.worker(), PeerId::toString)
        .andIfPresent("submitted_at > ?", query.submittedAfter(), Columns::nanos)
        .andIfPresent("submitted_at < ?", query.submittedBefore(), Columns::nanos)
        .andIfPresent("id < ?", query.before(), Columns::id);
    query
        .labels()
        .forEach(
            (name, value) ->
                where.and(
                    "id IN (SELECT job FROM job_labels WHERE name = ? AND value = ?)",
                    name,
                    value));
    if (!query.caller().isAdministrator()) {
      restrict(where, query.caller());
    }
    return ids(where, "ORDER BY id DESC LIMIT " + (query.limit() + 1));
  }

  /**
   * Filters by status. The redundant conditions are needed because SQLite uses a partial index only
   * if the query repeats the index's condition.
   */
  private static void restrict(WhereClause where, Set<JobStatus> statuses) {
    if (statuses.stream().noneMatch(JobStatus::isFinal)) {
      // Look only at jobs that have an owner, to avoid scanning up to a million scheduled ones.
      where.and(
          statuses.contains(JobStatus.SCHEDULED)
              ? "outcome IS NULL"
              : "id IN (SELECT id FROM jobs WHERE outcome IS NULL AND owner > '')");
    } else if (statuses.stream().allMatch(JobStatus::isDead)) {
      where.and("outcome <> 'SUCCEEDED'");
    }
    where.and(
        "coalesce(outcome, status) IN (?" + ", ?".repeat(statuses.size() - 1) + ")",
        statuses.stream().map(Enum::name).toArray());
  }

  /**
   * Applies the access rule in SQL, so that {@link JobQuery#matches} does not thin out pages
   * afterwards.
   */
  private static void restrict(WhereClause where, Caller caller) {
    StringBuilder any = new StringBuilder("(1 = 0");
    List<String> values = new ArrayList<>();
    for (Client name : caller.names()) {
      any.append(" OR client = ? OR EXISTS (SELECT 1 FROM job_readers readers")
          .append(" WHERE readers.job = jobs.id AND readers.client = ?)");
      values.addAll(List.of(name.toString(), name.toString()));
    }
    where.and(any + ")", values.toArray());
  }

  private List<JobId> ids(WhereClause where, String order) {
    return reads
        .sql("SELECT id FROM jobs" + where + order)
        .params(where.values())
        .query((row, number) -> Columns.job(row.getBytes(1)))
        .list();
  }
}
