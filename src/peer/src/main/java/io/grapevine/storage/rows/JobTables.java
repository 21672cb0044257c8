package io.grapevine.storage.rows;

import io.grapevine.coordination.store.JobHead;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.storage.files.SqlJobFiles;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.ContentColumns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.StoreLock;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads and locks the rows of jobs, and has the small writes that several classes share. {@link
 * JobInserts}, {@link JobUpdates} and {@link JobDeletions} have the others, and {@link JobListing}
 * searches.
 *
 * @param self this requester
 */
public record JobTables(
    PeerId self, Database database, InstantSource clock, Statements statements, SqlJobFiles files) {

  /**
   * The approximate size of a job's rows and index entries in bytes, excluding its payload, result
   * and log.
   */
  public static final int ROW_BYTES = 3 << 10;

  /** The stored size of the histories that are read together. A thousand usual ones fit. */
  private static final long MAX_PAGE_BYTES = 4L << 20;

  public JobTables(PeerId self, Database database, InstantSource clock) {
    this(
        self,
        database,
        clock,
        database.statements(JobTables.class, "jobs.sql"),
        new SqlJobFiles(database, clock));
  }

  /** The reason why a job cannot continue. It is stored in the column {@code status}. */
  public enum Fault {
    DAMAGED,
    REJECTED
  }

  /** Returns a statement of {@code jobs.sql}. */
  public Sql sql(String name) {
    return statements.get(name);
  }

  /** Schedules an immediate step for each of the given jobs that is a parent. */
  public void wakeParents(WriteBatch batch, List<JobId> jobs) throws SQLException {
    if (!jobs.isEmpty()) {
      batch.execute(sql("wake_parents").with("wake_at", clock.instant()).with("jobs", jobs));
    }
  }

  /**
   * Marks jobs as awaited, so that {@code Promotion} processes their completion. Returns the jobs
   * that exist.
   */
  public Set<JobId> awaitEnds(WriteBatch batch, Collection<JobId> jobs) throws SQLException {
    return among(batch, "await_ends", jobs);
  }

  Set<JobId> among(WriteBatch batch, String statement, Collection<JobId> jobs) throws SQLException {
    return jobs.isEmpty()
        ? Set.of()
        : Set.copyOf(batch.query(sql(statement).with("ids", jobs), JobTables::id));
  }

  public void lockUniqueKeys(WriteBatch batch) throws SQLException {
    StoreLock.KEYS_AND_RATES.acquire(batch);
  }

  /** Releases the job's unique key if the job has been awarded or has finished. */
  public void freeUniqueKey(WriteBatch batch, Job job) throws SQLException {
    if (job.spec().options().uniqueKey() != null
        && (job.worker() != null || job.status().isFinal())) {
      lockUniqueKeys(batch);
      batch.add(sql("free_unique_key").with("job", job.id()));
    }
  }

  /**
   * Tries to lock the jobs without blocking, and returns those that another transaction has already
   * locked.
   */
  public Set<JobId> lockedElsewhere(WriteBatch batch, Collection<JobId> jobs) throws SQLException {
    return among(batch, "locked_jobs", jobs);
  }

  /** Reads a job's id from a query that returns a single column. */
  public static JobId id(ResultSet row, int number) throws SQLException {
    return Columns.job(row.getBytes(1));
  }

  /**
   * An idempotency key's record of the job that it was used for.
   *
   * @param outcome the final status of the job, or null until the job is deleted
   */
  public record KeyUse(
      Digest fingerprint,
      JobId job,
      Instant submittedAt,
      @Nullable JobStatus outcome,
      Instant finishedAt) {}

  public Optional<KeyUse> keyUse(String name) {
    return database
        .query(
            sql("key_use").with("name", name),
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

  /** A job as read from the store, without the payload bytes. */
  public record Stored(Job job, List<JobEvent> history) {}

  /**
   * Reads a job; empty if there is none.
   *
   * @throws DamagedJobException if its history is damaged
   */
  public Optional<Stored> find(JobId id) {
    return database.query(sql("find_job").with("id", id), (row, _) -> stored(row)).optional();
  }

  /**
   * Decodes a job's row. For a job that was {@linkplain JobUpdates#markDamaged marked as damaged},
   * a synthetic failure event completes the history.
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
            "The database rejected this job's data. The job may have run. See the"
                + " requester's log for the reason.");
    return Outcome.failed(job, failure);
  }

  /** A row of {@code load_jobs}. */
  public record Claimed(
      JobId id,
      @Nullable CancelRequested cancellation,
      @Nullable Instant expiresAt,
      int version,
      String history,
      Content payload) {

    /** Creates the scheduler event for a job that was claimed from the queue. */
    public SchedulerEvent.Recovered fromQueue(List<JobEvent> events, Instant now) {
      Duration timeLeft =
          expiresAt == null
              ? JobEvent.submission(events).spec().timeout()
              : Duration.between(now, expiresAt);
      return new SchedulerEvent.Recovered(events, cancellation, timeLeft);
    }
  }

  public Claimed claimed(ResultSet row, int number) throws SQLException {
    JobId id = Columns.job(row, "id");
    String reason = row.getString("cancellation");
    return new Claimed(
        id,
        reason == null ? null : new CancelRequested(id, reason),
        Columns.instantOrNull(row, "expires_at"),
        row.getInt("version"),
        row.getString("history"),
        ContentColumns.read(row, "payload", database.blobs()));
  }

  /** Decodes a claimed job, whose payload may be damaged. */
  public static UnfinishedJob load(Claimed row) {
    List<JobEvent> history = HistoryText.read(row.version(), row.history(), Integer.MAX_VALUE);
    JobSpec spec = UnfinishedJob.fold(history).spec();

    return UnfinishedJob.stored(
        JobEvent.withSpec(history, spec.withPayload(row.payload())), row.history());
  }

  /** Returns the first line of each failed job's error message, as seen by this transaction. */
  public Map<JobId, String> errors(WriteBatch batch, Collection<JobId> ids) throws SQLException {
    Map<JobId, String> errors = new HashMap<>();
    if (ids.isEmpty()) {
      return errors;
    }
    var sizes = batch.query(sql("history_sizes").with("ids", ids), JobTables::historySize);
    for (List<JobId> page : pages(ids, sizes)) {
      Map<JobId, Job> jobs = new HashMap<>();
      var _ = batch.query(sql("find_jobs").with("ids", page), (row, _) -> addIfReadable(row, jobs));
      jobs.forEach((id, job) -> job.error().ifPresent(error -> errors.put(id, error)));
    }
    return errors;
  }

  /**
   * Splits ids, in their order, into pages whose jobs can be read together. A history with stack
   * traces can be a hundred times as large as a usual one.
   */
  public List<List<JobId>> pagesOf(List<JobId> ids) {
    Sql sizes = sql("history_sizes").with("ids", ids);
    return pages(
        ids, ids.size() < 2 ? List.of() : database.query(sizes, JobTables::historySize).list());
  }

  private static Map.Entry<JobId, Long> historySize(ResultSet row, int number) throws SQLException {
    return Map.entry(Columns.job(row, "id"), row.getLong("size"));
  }

  private static List<List<JobId>> pages(
      Collection<JobId> ids, List<Map.Entry<JobId, Long>> sizes) {
    Map<JobId, Long> sizeOf = new HashMap<>();
    sizes.forEach(it -> sizeOf.put(it.getKey(), it.getValue()));
    List<List<JobId>> pages = new ArrayList<>();
    long bytes = 0;
    for (JobId id : ids) {
      long size = sizeOf.getOrDefault(id, 0L);
      if (pages.isEmpty() || bytes + size > MAX_PAGE_BYTES) {
        pages.add(new ArrayList<>());
        bytes = 0;
      }
      pages.getLast().add(id);
      bytes += size;
    }
    return pages;
  }

  private static boolean addIfReadable(ResultSet row, Map<JobId, Job> jobs) throws SQLException {
    try {
      jobs.put(Columns.job(row, "id"), stored(row).job());
      return true;
    } catch (DamagedJobException | StoreException _) {
      return false; // A job that is damaged, or of a newer version, must not hide the others.
    }
  }

  /** Reads one {@linkplain #pagesOf page} of jobs, skipping those that are deleted or corrupt. */
  public Map<JobId, Job> findAll(List<JobId> ids) {
    Map<JobId, Job> jobs = new HashMap<>();
    database.query(sql("find_jobs").with("ids", ids), (row, _) -> addIfReadable(row, jobs)).list();
    return jobs;
  }

  public List<JobHead> heads(List<JobId> ids) {
    return database.query(sql("job_heads").with("ids", ids), JobTables::head).list();
  }

  private static JobHead head(ResultSet row, int number) throws SQLException {
    byte[] parent = row.getBytes("parent");
    return new JobHead(
        Columns.job(row, "id"),
        row.getString("client"),
        parent == null ? null : Columns.job(parent),
        JobStatus.valueOf(row.getString("status")),
        row.getInt("is_plain") == 1,
        row.getLong("result_bytes"),
        row.getLong("history_bytes"));
  }

  public Map<JobId, Content> results(List<JobId> ids) {
    return database
        .query(
            sql("job_results").with("ids", ids),
            (row, _) ->
                Map.entry(
                    Columns.job(row, "id"), ContentColumns.read(row, "result", database.blobs())))
        .list()
        .stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  public Optional<Content> payload(JobId id) {
    return content(id, "payload", "submissions WHERE job");
  }

  public Optional<Content> result(JobId id) {
    return content(id, "result", "jobs WHERE id");
  }

  private Optional<Content> content(JobId id, String name, String tableAndKey) {
    String query =
        "SELECT #_type, #_digest, #, #_whole_size FROM ${schema}."
            + tableAndKey
            + " = :id AND #_type IS NOT NULL";
    return database
        .query(
            database.sql(query.replace("#", name)).with("id", id),
            (row, _) -> ContentColumns.read(row, name, database.blobs()))
        .optional();
  }

  public Optional<JobId> retriedBy(JobId id) {
    String query =
        "SELECT retried_by FROM ${schema}.jobs WHERE id = :id AND retried_by IS NOT NULL";
    return database.query(database.sql(query).with("id", id), JobTables::id).optional();
  }
}
