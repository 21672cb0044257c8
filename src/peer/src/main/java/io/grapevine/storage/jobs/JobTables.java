package io.grapevine.storage.jobs;

import static io.grapevine.limits.Comparables.min;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JobQuery.Scope;
import io.grapevine.coordination.JobStore;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.StoredQueue.Reason;
import io.grapevine.coordination.store.EventCodec;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.ReaderName;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.sql.BlobStore;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.ContentColumns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.StoreLock;
import io.grapevine.storage.sql.WhereClause;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * Reads and writes the rows of jobs. The statements of the queue are in {@code jobs.sql}. Writes
 * are meant to be idempotent, because the writer may repeat them.
 */
final class JobTables {
  /** The tables with further rows of a job. */
  private static final List<String> DETAILS =
      List.of(
          "file_uses",
          "job_labels",
          "job_logs",
          "job_links",
          "job_readers",
          "job_predecessors",
          "submissions",
          "unique_jobs",
          "callbacks");

  private static final String HISTORY =
      "SELECT id, status, finished_at, version, coalesce((SELECT submission FROM submissions WHERE"
          + " job = id), '') || history AS history FROM jobs WHERE id ";

  /** Longer timeouts are cut, so that a deadline fits into its column. */
  private static final Duration MAX_TIMEOUT = Duration.ofDays(36_500);

  /**
   * A job with a unique key answers any number of submissions, and so has any number of idempotency
   * keys.
   */
  private static final int MAX_KEYS_AT_ONCE = 1_000;

  private final PeerId self;
  private final InstantSource clock;
  private final JdbcClient reads;
  private final Dialect dialect;
  private final Statements sql;
  private final BlobStore blobs;
  final SqlJobFiles files;
  private final WriteBatch.ListWrite<Insertion> insertAll = this::insertAll;

  JobTables(PeerId self, Database database, InstantSource clock) {
    this.clock = clock;
    this.self = self;
    this.reads = database.reads();
    this.dialect = database.dialect();
    this.sql = new Statements(JobTables.class, "jobs.sql", dialect);
    this.blobs = database.blobs();
    this.files = new SqlJobFiles(database, clock);
  }

  /** The text of a statement in {@code jobs.sql}. */
  String sql(String name) {
    return sql.get(name);
  }

  /**
   * A job that is about to be stored.
   *
   * @param job its state
   * @param isClaimed whether this requester keeps it, or leaves it in the store
   */
  record NewJob(Job job, String history, JobStore.@Nullable Key key, boolean isClaimed) {
    Content payload() {
      return job.spec().payload();
    }
  }

  private record Insertion(NewJob row, Consumer<JobId> answer) {}

  /**
   * Adds a new job with everything that its client sent, unless another job has its unique key. All
   * new jobs of a commit share the round trips for their keys and predecessors.
   *
   * @param answer gets the id of the job that answers the submission, before the commit
   */
  void insert(WriteBatch batch, NewJob row, Consumer<JobId> answer) {
    batch.gather(insertAll, new Insertion(row, answer));
  }

  private void insertAll(WriteBatch batch, List<Insertion> insertions) throws SQLException {
    Map<JobId, JobId> holders =
        takeUniqueKeys(batch, insertions.stream().map(it -> it.row().job().spec()).toList());
    List<JobSpec> inserted = new ArrayList<>();
    for (Insertion insertion : insertions) {
      NewJob row = insertion.row();
      JobSpec job = row.job().spec();
      JobId holder = holders.getOrDefault(job.id(), job.id());
      insertion.answer().accept(holder);
      if (row.key() != null) {
        batch.addRequired(
            sql("insert_key"), KeyTakenException::new, keyRow(row.job(), row.key(), holder));
      }
      if (holder.equals(job.id())) {
        Reason first = row.isClaimed() ? null : firstReason(job);
        insertRow(batch, row, first);
        files.use(batch, job, SqlJobFiles.Role.PAYLOAD, job.payload());
        insertDetails(batch, job);
        inserted.add(job);
      }
    }
    insertLinks(batch, inserted);
  }

  /**
   * Takes the unique keys of these jobs. For each job whose key another one has, it returns that
   * other one.
   */
  Map<JobId, JobId> takeUniqueKeys(WriteBatch batch, List<JobSpec> jobs) throws SQLException {
    Map<JobId, Digest> names = new HashMap<>();
    Map<Digest, JobId> holders = new HashMap<>();
    List<@Nullable Object[]> rows = new ArrayList<>();
    for (JobSpec job : jobs) {
      String key = job.options().uniqueKey();
      if (key != null) {
        Digest name =
            Digest.of(String.join("\n", job.client(), job.type().name(), key).getBytes(UTF_8));
        names.put(job.id(), name);
        if (holders.putIfAbsent(name, job.id()) == null) {
          rows.add(new Object[] {name.toBytes(), Columns.id(job.id())});
        }
      }
    }
    if (rows.isEmpty()) {
      return Map.of();
    }
    lockUniqueKeys(batch);
    batch
        .queryAll(
            sql("take_unique_keys"),
            (row, _) -> Map.entry(Digest.ofDigest(row.getBytes("name")), Columns.job(row, "job")),
            rows)
        .forEach(taken -> holders.put(taken.getKey(), taken.getValue()));
    Map<JobId, JobId> others = new HashMap<>();
    names.forEach((job, name) -> others.put(job, holders.get(name)));
    others.keySet().removeAll(Set.copyOf(holders.values()));
    return others;
  }

  /**
   * Adds a new job without reading or changing any other row. If it has a key or predecessors, it
   * waits among the arrivals.
   */
  void insertArrival(WriteBatch batch, NewJob row) throws SQLException {
    JobSpec job = row.job().spec();
    JobStore.Key key = row.key();
    Reason first =
        key == null && job.options().uniqueKey() == null ? firstReason(job) : Reason.PREDECESSOR;
    files.insert(batch, job);
    insertRow(batch, row, first);
    insertDetails(batch, job);
    if (first == Reason.PREDECESSOR) {
      batch.add(sql("insert_arrival"), arrivalRow(job, key, 0));
    }
  }

  /**
   * The values of the statement {@code insert_arrival}.
   *
   * @param triedAt when a lock has kept the job from going on, or 0. A job that then waits for its
   *     predecessors does not hold up its concurrency key
   */
  static @Nullable Object[] arrivalRow(JobSpec job, JobStore.@Nullable Key key, long triedAt) {
    boolean keepsPlace =
        job.options().runAt() == null && (triedAt == 0 || job.options().predecessors().isEmpty());
    return new @Nullable Object[] {
      Columns.id(job.id()),
      key == null ? null : key.value(),
      key == null ? null : key.fingerprint().toBytes(),
      keepsPlace ? concurrencyKey(job) : null,
      triedAt
    };
  }

  private static byte @Nullable [] idOf(@Nullable JobId job) {
    return job == null ? null : Columns.id(job);
  }

  /** Makes the next step due for those of these jobs that are parents. */
  void wakeParents(WriteBatch batch, List<JobId> jobs) throws SQLException {
    if (!jobs.isEmpty()) {
      batch.execute(sql("wake_parents"), Columns.nanos(clock.instant()), dialect.anyOf(jobs));
    }
  }

  private void insertDetails(WriteBatch batch, JobSpec job) throws SQLException {
    byte[] id = Columns.id(job.id());
    if (job.isBatch() || job.options().retryOf() != null) {
      batch.add(
          sql("insert_fan_out"),
          id,
          idOf(job.parent()),
          self.toString(),
          null,
          job.isBatch() ? null : idOf(job.options().retryOf()));
    }
    for (JobId predecessor : job.options().predecessors()) {
      batch.add(sql("insert_link"), Columns.id(predecessor), id);
    }
    for (JobId needed : Arrays.asList(job.options().retryOf(), job.options().payloadFrom())) {
      if (needed != null) {
        files.noteChange(batch, needed);
      }
    }
    if (job.options().readers() != null) {
      for (ReaderName reader : job.options().readers()) {
        batch.add(
            "INSERT INTO job_readers (job, client) VALUES (?, ?) ON CONFLICT DO NOTHING",
            id,
            reader.name());
      }
    }
    for (Map.Entry<String, String> label : job.options().labels().entrySet()) {
      batch.add(
          "INSERT INTO job_labels (name, value, job) VALUES (?, ?, ?) ON CONFLICT DO NOTHING",
          label.getKey(),
          label.getValue(),
          id);
    }
  }

  /**
   * @param first what the job waits for; absent if it is claimed
   */
  private void insertRow(WriteBatch batch, NewJob row, @Nullable Reason first) throws SQLException {
    JobSpec job = row.job().spec();
    JobOptions options = job.options();
    Concurrency key = options.concurrency();
    long dueAt = Columns.nanos(requireNonNullElse(options.runAt(), clock.instant()));
    long timeout = min(job.timeout(), MAX_TIMEOUT).toNanos();
    boolean isDue = first == null || first == Reason.WORKER;
    List<@Nullable Object> values = new ArrayList<>();
    Collections.addAll(
        values,
        Columns.id(job.id()),
        row.isClaimed() ? self.toString() : null,
        job.client(),
        job.type().name(),
        row.job().status().name(),
        Objects.toString(row.job().worker(), null),
        job.isBatch() ? Columns.id(job.id()) : null,
        idOf(job.parent()),
        Columns.nanos(row.job().submittedAt()),
        row.payload().size(),
        row.payload().hasBlobs() ? row.payload().inlineSize() : null,
        first == null ? null : first.name(),
        Lanes.of(job),
        dueAt,
        timeout,
        isDue ? dueAt + timeout : null,
        isDue ? dueAt + timeout : dueAt,
        concurrencyKey(job),
        key == null ? null : key.limit(),
        key == null ? null : 1,
        idOf(options.payloadFrom()),
        EventCodec.VERSION,
        HistoryText.afterSubmission(row.history()));
    batch.addRequired(
        sql("insert_job"),
        () -> new IllegalStateException("job " + job.id() + " is in the store already"),
        values.toArray());
    List<@Nullable Object> submission =
        new ArrayList<>(List.of(Columns.id(job.id()), HistoryText.submission(row.history())));
    submission.addAll(ContentColumns.of(row.payload()));
    batch.add(sql("insert_submission"), submission.toArray());
  }

  /** The values of the statement {@code insert_key}. */
  static Object[] keyRow(Job job, JobStore.Key key, JobId answer) {
    return new Object[] {
      key.value(),
      key.fingerprint().toBytes(),
      Columns.id(answer),
      job.spec().client(),
      Columns.nanos(job.submittedAt())
    };
  }

  /** The value of the column {@code concurrency_key}, in which clients cannot meet. */
  static @Nullable String concurrencyKey(JobSpec job) {
    Concurrency key = job.options().concurrency();
    return key == null ? null : job.client().length() + " " + job.client() + " " + key.key();
  }

  private static Reason firstReason(JobSpec job) {
    if (!job.options().predecessors().isEmpty()) {
      return Reason.PREDECESSOR;
    }
    return job.needsPromotion() ? Reason.TIME : Reason.WORKER;
  }

  /**
   * Links new jobs to their predecessors, and to the jobs that they retry. The commit never waits
   * for the row of a predecessor: if that is locked, the job waits among the arrivals.
   */
  private void insertLinks(WriteBatch batch, List<JobSpec> jobs) throws SQLException {
    Set<JobId> predecessors = predecessorsOf(jobs);
    Set<JobId> locked = lockedElsewhere(batch, predecessors);
    predecessors.removeAll(locked);
    predecessors.removeAll(awaitEnds(batch, predecessors));
    if (!predecessors.isEmpty()) {
      throw new StoreAccessException(
          "job " + predecessors.iterator().next() + " has just been deleted");
    }
    for (JobSpec job : jobs) {
      if (Collections.disjoint(locked, job.options().predecessors())) {
        for (@Nullable Object[] row : predecessorRows(job)) {
          batch.add(sql("insert_predecessor"), row);
        }
      } else {
        batch.add(sql("insert_arrival"), arrivalRow(job, null, 0));
      }
      JobId repeated = job.options().retryOf();
      if (repeated != null) {
        batch.add(
            "UPDATE jobs SET retried_by = ? WHERE id = ?",
            Columns.id(job.id()),
            Columns.id(repeated));
      }
    }
  }

  static Set<JobId> predecessorsOf(List<JobSpec> jobs) {
    Set<JobId> predecessors = new HashSet<>();
    jobs.forEach(job -> predecessors.addAll(job.options().predecessors()));
    return predecessors;
  }

  /** The rows of the statement {@code insert_predecessor}. */
  static List<@Nullable Object[]> predecessorRows(JobSpec job) {
    List<@Nullable Object[]> rows = new ArrayList<>();
    for (JobId predecessor : job.options().predecessors()) {
      rows.add(
          new Object[] {
            Columns.id(predecessor),
            Columns.id(job.id()),
            job.options().needsSuccessOf(predecessor) ? 1 : 0
          });
    }
    return rows;
  }

  /** Marks jobs, so that {@link Promotion} notices their ends. Returns those that exist. */
  Set<JobId> awaitEnds(WriteBatch batch, Collection<JobId> jobs) throws SQLException {
    return among(batch, "await_ends", jobs);
  }

  private Set<JobId> among(WriteBatch batch, String statement, Collection<JobId> jobs)
      throws SQLException {
    return jobs.isEmpty()
        ? Set.of()
        : Set.copyOf(batch.query(sql(statement), JobTables::id, dialect.anyOf(jobs)));
  }

  /** Writes the history of a claimed job, and with it the outcome or the return to the store. */
  void update(WriteBatch batch, UnfinishedJob.Change change) throws SQLException {
    Job job = change.job();
    Duration backoff = change.backoff();
    List<@Nullable Object> values = new ArrayList<>();
    String statement = "record_history";
    if (job.finishedAt() != null) {
      statement = "finish_job";
      files.noteEnd(batch, job);
      long size =
          job.spec().payload().inlineSize()
              + (change.result() == null ? 0 : change.result().inlineSize());
      Collections.addAll(
          values,
          Columns.nanos(job.finishedAt()),
          size,
          job.spec().parent() == null ? null : job.codeVersion());
      values.addAll(ContentColumns.of(change.result()));
    } else if (job.isParent()) {
      statement = "await_children";
      values.addAll(ContentColumns.of(change.result()));
      batch.add(
          sql("insert_fan_out"),
          Columns.id(job.id()),
          idOf(job.spec().parent()),
          self.toString(),
          Columns.nanos(clock.instant()),
          null);
    } else if (backoff != null) {
      statement = "give_back";
      // The backoff counts from now, by the store's clock.
      boolean waits = backoff.isPositive() || job.status() == JobStatus.SCHEDULED;
      values.add((waits ? Reason.TIME : Reason.WORKER).name());
      values.add(waits ? Columns.nanos(clock.instant().plus(backoff)) : null);
    } else {
      values.add(change.starts());
    }
    Collections.addAll(
        values,
        job.status().name(),
        Objects.toString(job.worker(), null),
        EventCodec.VERSION,
        HistoryText.afterSubmission(change.history()),
        Columns.id(job.id()),
        self.toString());
    batch.addRequired(sql(statement), () -> takenOver(job.id()), values.toArray());
    Outcome outcome = job.outcome();
    if (outcome != null && outcome.reward() > 0) {
      batch.add(
          sql("add_rewards"),
          Columns.id(job.id()),
          String.valueOf(outcome.worker()),
          self.toString(),
          outcome.reward());
    }
    freeUniqueKey(batch, job);
  }

  void lockUniqueKeys(WriteBatch batch) throws SQLException {
    StoreLock.KEYS_AND_RATES.acquire(batch, dialect);
  }

  /** Frees the unique key of a job that has had an award, or is over. */
  void freeUniqueKey(WriteBatch batch, Job job) throws SQLException {
    if (job.spec().options().uniqueKey() != null
        && (job.worker() != null || job.status().isFinal())) {
      lockUniqueKeys(batch);
      batch.add(sql("free_unique_key"), (Object) Columns.id(job.id()));
    }
  }

  /** Why a history cannot be continued. The column {@code status} has it. */
  enum Fault {
    DAMAGED,
    REJECTED
  }

  /**
   * Ends a job of this requester whose history cannot be continued, and leaves that history as it
   * is.
   */
  void markDamaged(WriteBatch batch, JobId job, Fault fault, Instant at) throws SQLException {
    batch.add(sql("free_unique_key"), (Object) Columns.id(job));
    files.noteChange(batch, job);
    batch.addRequired(
        sql("mark_damaged"),
        () -> takenOver(job),
        fault.name(),
        Columns.nanos(at),
        Columns.id(job),
        self.toString());
  }

  private static StoreAccessException takenOver(JobId job) {
    return new StoreAccessException(
        "job " + job + " was cancelled, or was taken over by another requester");
  }

  /**
   * Deletes finished jobs, except those whose successors have yet to hear of their end. Returns the
   * deleted ones.
   */
  List<JobId> delete(WriteBatch batch, List<JobId> jobs) throws SQLException {
    boolean hasMoreKeys = true;
    while (hasMoreKeys) {
      hasMoreKeys = keepKeys(batch, jobs);
    }
    batch.execute(sql("keep_outcomes_of_schedules"), dialect.anyOf(jobs));
    List<JobId> deleted = batch.query(sql("delete_jobs"), JobTables::id, dialect.anyOf(jobs));
    wakeParents(batch, deleted);
    files.noteFilesOf(batch, deleted);
    for (String table : DETAILS) {
      batch.execute("DELETE FROM " + table + " WHERE job " + sql("anyOf"), dialect.anyOf(deleted));
    }
    return deleted;
  }

  /**
   * Lets some idempotency keys remember how their jobs have ended, and returns whether there may be
   * more.
   */
  boolean keepKeys(WriteBatch batch, List<JobId> jobs) throws SQLException {
    return batch.execute(sql("keep_keys"), dialect.anyOf(jobs), MAX_KEYS_AT_ONCE)
        == MAX_KEYS_AT_ONCE;
  }

  /** Locks jobs without waiting, and returns those that another transaction has locked. */
  Set<JobId> lockedElsewhere(WriteBatch batch, Collection<JobId> jobs) throws SQLException {
    return among(batch, "locked_jobs", jobs);
  }

  /** Reads a job's id from a query that returns a single column. */
  static JobId id(ResultSet row, int number) throws SQLException {
    return Columns.job(row.getBytes(1));
  }

  /** Signals that the idempotency key is already in use. */
  static final class KeyTakenException extends RuntimeException {}

  /**
   * A key and the job for which it was used.
   *
   * @param outcome absent until that job is deleted
   */
  record KeyUse(
      Digest fingerprint,
      JobId job,
      Instant submittedAt,
      @Nullable JobStatus outcome,
      Instant finishedAt) {}

  Optional<KeyUse> keyUse(String name) {
    return reads
        .sql(sql("key_use"))
        .params(name, name)
        .query(
            (row, _) ->
                new KeyUse(
                    Digest.ofDigest(row.getBytes("fingerprint")),
                    Columns.job(row, "job"),
                    Columns.instant(row, "submitted_at"),
                    row.getString("outcome") == null
                        ? null
                        : JobStatus.valueOf(row.getString("outcome")),
                    Columns.instant(row, "finished_at")))
        .optional();
  }

  /** A job as its row has it, without the bytes of the payload. */
  record Stored(Job job, List<JobEvent> history) {}

  /**
   * Reads a job; empty if there is none.
   *
   * @throws DamagedJobException if its history is damaged
   */
  Optional<Stored> find(JobId id) {
    return reads
        .sql(HISTORY + "= ?")
        .param(Columns.id(id))
        .query((row, _) -> stored(row))
        .optional();
  }

  /**
   * For a job that was {@linkplain #markDamaged marked as damaged}, its submission and a failure
   * stand in for its history.
   */
  private static Stored stored(ResultSet row) throws SQLException {
    String status = row.getString("status");
    boolean isDamaged = status.equals(Fault.DAMAGED.name());
    List<JobEvent> history =
        HistoryText.read(
            row.getInt("version"), row.getString("history"), isDamaged ? 1 : Integer.MAX_VALUE);
    Job job = UnfinishedJob.fold(history);
    if (isDamaged || status.equals(Fault.REJECTED.name())) {
      history.add(
          new JobEvent.Concluded(
              job.id(),
              Columns.instant(row, "finished_at"),
              isDamaged ? Outcome.faulted(job, true) : rejected(job)));
      job = job.apply(history.getLast());
    }
    return new Stored(status.equals(JobStatus.QUEUED.name()) ? job.due() : job, history);
  }

  private static Outcome rejected(Job job) {
    Failure failure =
        Failure.permanent(
            FailureCode.INTERNAL,
            "The database has rejected the data of this job, which may have run. The log of its"
                + " requester has the reason.");
    return Outcome.failed(job, failure);
  }

  /** A row of {@code load_jobs}. */
  record Claimed(
      JobId id,
      @Nullable CancelRequested cancellation,
      @Nullable Instant expiresAt,
      int version,
      String history,
      Content payload) {

    /** The job as it comes from the queue. */
    SchedulerEvent.Recovered fromQueue(List<JobEvent> events, Instant now) {
      Duration timeLeft =
          expiresAt == null
              ? JobEvent.submission(events).spec().timeout()
              : Duration.between(now, expiresAt);
      return new SchedulerEvent.Recovered(events, cancellation, timeLeft);
    }
  }

  Claimed claimed(ResultSet row, int number) throws SQLException {
    long expiresAt = row.getLong("expires_at");
    Instant expiry = row.wasNull() ? null : Instant.EPOCH.plusNanos(expiresAt);
    JobId id = Columns.job(row, "id");
    String reason = row.getString("cancellation");
    return new Claimed(
        id,
        reason == null ? null : new CancelRequested(id, reason),
        expiry,
        row.getInt("version"),
        row.getString("history"),
        ContentColumns.read(row, "payload", blobs));
  }

  /** Decodes a claimed job, whose payload may be damaged. */
  static UnfinishedJob load(Claimed row) {
    List<JobEvent> history = HistoryText.read(row.version(), row.history(), Integer.MAX_VALUE);
    JobSpec spec = UnfinishedJob.fold(history).spec();

    return UnfinishedJob.stored(
        JobEvent.withSpec(history, spec.withPayload(row.payload())), row.history());
  }

  /**
   * The first line of the error of each of these jobs that has one, as this transaction sees them.
   */
  Map<JobId, String> errors(WriteBatch batch, Collection<JobId> ids) throws SQLException {
    Map<JobId, Job> jobs = new HashMap<>();
    if (!ids.isEmpty()) {
      var _ =
          batch.query(
              HISTORY + sql("anyOf"), (row, _) -> addIfSound(row, jobs), dialect.anyOf(ids));
    }
    Map<JobId, String> errors = new HashMap<>();
    jobs.forEach((id, job) -> job.error().ifPresent(error -> errors.put(id, error)));
    return errors;
  }

  private static boolean addIfSound(ResultSet row, Map<JobId, Job> jobs) throws SQLException {
    try {
      jobs.put(Columns.job(row, "id"), stored(row).job());
      return true;
    } catch (DamagedJobException | StoreException _) {
      return false; // A job that is damaged, or of a newer version, must not hide the others.
    }
  }

  /** Several jobs, without those that are gone or damaged. */
  Map<JobId, Job> findAll(List<JobId> ids) {
    Map<JobId, Job> jobs = new HashMap<>();
    reads
        .sql(HISTORY + sql("anyOf"))
        .param(dialect.anyOf(ids))
        .query((row, _) -> addIfSound(row, jobs))
        .list();
    return jobs;
  }

  Optional<Content> payload(JobId id) {
    return content(id, "payload", "submissions WHERE job");
  }

  Optional<Content> result(JobId id) {
    return content(id, "result", "jobs WHERE id");
  }

  private Optional<Content> content(JobId id, String name, String tableAndKey) {
    String query =
        "SELECT #_type, #_digest, #, #_whole_size FROM "
            + tableAndKey
            + " = ? AND #_type IS NOT NULL";
    return reads
        .sql(query.replace("#", name))
        .param(Columns.id(id))
        .query((row, _) -> ContentColumns.read(row, name, blobs))
        .optional();
  }

  /**
   * Up to 100 unfinished jobs and batches of this requester.
   *
   * @param withWaiting whether to include those that wait in the store, because no other requester
   *     would run them
   */
  List<JobId> open(boolean withWaiting) {
    WhereClause own = new WhereClause().and("owner = ? AND outcome IS NULL ", self.toString());
    List<JobId> waiting =
        withWaiting ? ids(new WhereClause().and("waits_for IS NOT NULL"), "LIMIT 100") : List.of();
    return Stream.concat(ids(own, "ORDER BY id LIMIT 100").stream(), waiting.stream())
        .sorted()
        .limit(100)
        .toList();
  }

  Optional<JobId> retriedBy(JobId id) {
    return reads
        .sql("SELECT retried_by FROM jobs WHERE id = ? AND retried_by IS NOT NULL")
        .param(Columns.id(id))
        .query((row, _) -> Columns.job(row, "retried_by"))
        .optional();
  }

  /**
   * The first jobs that match the query, with one extra row to show whether another page follows.
   */
  List<JobId> page(JobQuery query) {
    WhereClause where = new WhereClause();
    switch (query.scope()) {
      case Scope.Jobs _ -> {
        if (query.worker() == null) {
          where.and("parent IS NULL");
        }
      }
      case Scope.OldestFirst oldest ->
          where.and("parent IS NULL").andIfPresent("id > ?", oldest.after(), Columns::id);
      case Scope.ChildrenOf(JobId parent) ->
          where.and(
              "id IN (SELECT job FROM children WHERE children.parent = ?)", Columns.id(parent));
    }

    if (Objects.equals(query.isRetrying(), true)) {
      where.and("outcome IS NULL AND coalesce(worker, '') <> ''");
    }
    if (query.isRetried() != null) {
      where.and(query.isRetried() ? "retried_by IS NOT NULL" : "retried_by IS NULL");
    }
    where
        .andIfPresent("type = ?", query.type(), type -> type.name())
        .andIfPresent("client = ?", query.submitter(), name -> name)
        .andIfPresent(
            "concurrency_key = length(client) || ' ' || client || ' ' || ?",
            query.concurrencyKey(),
            key -> key)
        .andIfPresent("worker = ?", query.worker(), PeerId::toString)
        .andIfPresent("submitted_at > ?", query.submittedAfter(), Columns::nanos)
        .andIfPresent("submitted_at < ?", query.submittedBefore(), Columns::nanos)
        .andIfPresent(
            "id IN (SELECT job FROM job_links WHERE predecessor = ?)",
            query.predecessor(),
            Columns::id)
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
    return page(query, where);
  }

  /**
   * Reads a page in the order of an index, so that it passes no children and no jobs in other
   * states. Unless a filter has an index of its own, that takes one range of {@code jobs_listed}
   * for each status.
   */
  private List<JobId> page(JobQuery query, WhereClause where) {
    boolean isOldestFirst = query.scope() instanceof Scope.OldestFirst;
    String order =
        "ORDER BY id %s LIMIT %s".formatted(isOldestFirst ? "ASC" : "DESC", query.limit() + 1);
    List<String> statuses =
        Stream.of(JobStatus.values())
            .filter(it -> query.statuses().isEmpty() || query.statuses().contains(it))
            .filter(it -> !it.isFinal() || !Objects.equals(query.isRetrying(), true))
            .map(it -> "'" + it + "'")
            .toList();
    if (statuses.isEmpty()) {
      return List.of();
    }
    boolean isOfRoots = isOldestFirst || query.scope() instanceof Scope.Jobs;
    if (isOfRoots
        && query.worker() == null
        && query.predecessor() == null
        && query.labels().isEmpty()) {
      String ranges =
          statuses.stream()
              .map(
                  it ->
                      "SELECT id FROM (SELECT id FROM jobs%sAND coalesce(outcome, status) = %s %s) one"
                          .formatted(where, it, order))
              .collect(Collectors.joining(" UNION ALL ", "", " " + order));
      return reads
          .sql(ranges)
          .params(statuses.stream().flatMap(_ -> where.values().stream()).toList())
          .query(JobTables::id)
          .list();
    }
    if (!query.statuses().isEmpty()) {
      // The empty text keeps the planner from preferring jobs_listed to the index of the filter.
      where.and("coalesce(outcome, status, '') IN (%s)".formatted(String.join(", ", statuses)));
      if (Set.of(JobStatus.DIALING, JobStatus.RUNNING).containsAll(query.statuses())) {
        // Only a claimed job or a parent runs, and those are few.
        where.and(
            "id IN (SELECT id FROM jobs WHERE outcome IS NULL AND owner > '' UNION ALL SELECT id"
                + " FROM jobs WHERE waits_for = 'CHILDREN')");
      }
    }
    return ids(where, order);
  }

  /**
   * Applies the access rule in SQL, so that {@link JobQuery#matches} does not thin out pages
   * afterwards.
   */
  private static void restrict(WhereClause where, Caller caller) {
    String name = caller.name();
    if (name == null) {
      where.and("1 = 0");
      return;
    }
    where.and(
        "(client = ? OR EXISTS (SELECT 1 FROM job_readers readers"
            + " WHERE readers.job = jobs.id AND readers.client = ?))",
        name,
        name);
  }

  private List<JobId> ids(WhereClause where, String order) {
    return reads
        .sql("SELECT id FROM jobs" + where + order)
        .params(where.values())
        .query(JobTables::id)
        .list();
  }
}
