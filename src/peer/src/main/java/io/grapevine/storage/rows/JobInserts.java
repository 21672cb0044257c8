package io.grapevine.storage.rows;

import static io.grapevine.limits.Comparables.min;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.queue.StoredQueue.Reason;
import io.grapevine.coordination.store.EventCodec;
import io.grapevine.coordination.store.KeyTakenException;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Digest;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.files.SqlJobFiles;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.ContentColumns;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Inserts new jobs, with their keys, labels and links to other jobs. Instances for the same tables
 * are equal, so a commit gathers all their jobs into one bulk write.
 */
public record JobInserts(JobTables tables) implements WriteBatch.ListWrite<JobInserts.Insertion> {
  /** Timeouts are capped at this value, so that deadlines do not overflow their column. */
  private static final Duration MAX_TIMEOUT = Duration.ofDays(36_500);

  /**
   * A job that is about to be stored.
   *
   * @param isClaimed whether this requester claims the job immediately, instead of queuing it in
   *     the store
   */
  public record Row(Job job, String history, JobRequest.@Nullable Key key, boolean isClaimed) {
    public static Row unclaimed(NewJob job) {
      return new Row(
          Job.submitted(job.entry()), HistoryText.line(0, job.entry()), job.key(), false);
    }

    public Content payload() {
      return job.spec().payload();
    }
  }

  record Insertion(Row row, Consumer<JobId> answer) {}

  /**
   * Inserts a new job and its submission data, unless another job holds its unique key. The keys
   * and predecessors of all new jobs in a commit are processed in bulk.
   *
   * @param answer called before the commit with the new job's id, or the id of the job that holds
   *     its unique key
   */
  public void insert(WriteBatch batch, Row row, Consumer<JobId> answer) {
    batch.gather(this, new Insertion(row, answer));
  }

  @Override
  public void addTo(WriteBatch batch, List<Insertion> insertions) throws SQLException {
    Map<JobId, JobId> holders =
        takeUniqueKeys(batch, insertions.stream().map(it -> it.row().job().spec()).toList());
    List<JobSpec> inserted = new ArrayList<>();
    for (Insertion insertion : insertions) {
      Row row = insertion.row();
      JobSpec job = row.job().spec();
      JobId holder = holders.getOrDefault(job.id(), job.id());
      insertion.answer().accept(holder);
      if (row.key() != null) {
        batch.addRequired(
            keyRow(sql("insert_key"), row.job(), row.key(), holder), KeyTakenException::new);
      }
      if (holder.equals(job.id())) {
        Reason first = row.isClaimed() ? null : firstReason(job);
        insertRow(batch, row, first);
        tables.files().use(batch, job, SqlJobFiles.Role.PAYLOAD, job.payload());
        insertDetails(batch, job);
        inserted.add(job);
      }
    }
    insertLinks(batch, inserted);
  }

  /**
   * Acquires the unique keys of the given jobs. Returns a map from each job whose key is already
   * held to the job that holds it.
   */
  public Map<JobId, JobId> takeUniqueKeys(WriteBatch batch, List<JobSpec> jobs)
      throws SQLException {
    Map<JobId, Digest> names = new HashMap<>();
    Map<Digest, JobId> holders = new HashMap<>();
    List<Sql> rows = new ArrayList<>();
    for (JobSpec job : jobs) {
      String key = job.options().uniqueKey();
      if (key != null) {
        Digest name =
            Digest.of(String.join("\n", job.client(), job.type().name(), key).getBytes(UTF_8));
        names.put(job.id(), name);
        if (holders.putIfAbsent(name, job.id()) == null) {
          rows.add(sql("take_unique_keys").with("name", name).with("job", job.id()));
        }
      }
    }
    if (rows.isEmpty()) {
      return new HashMap<>();
    }
    tables.lockUniqueKeys(batch);
    batch
        .queryAll(
            rows,
            (row, _) -> Map.entry(Digest.ofDigest(row.getBytes("name")), Columns.job(row, "job")))
        .forEach(taken -> holders.put(taken.getKey(), taken.getValue()));
    Map<JobId, JobId> others = new HashMap<>();
    names.forEach((job, name) -> others.put(job, holders.get(name)));
    others.keySet().removeAll(Set.copyOf(holders.values()));
    return others;
  }

  /**
   * Inserts a new job without reading or updating any other row. If it has a key or predecessors,
   * it is added to {@code job_arrivals} for {@code Arrivals} to process.
   */
  public void insertArrival(WriteBatch batch, Row row) throws SQLException {
    JobSpec job = row.job().spec();
    JobRequest.Key key = row.key();
    Reason first =
        key == null && job.options().uniqueKey() == null ? firstReason(job) : Reason.PREDECESSOR;
    tables.files().insert(batch, job);
    insertRow(batch, row, first);
    insertDetails(batch, job);
    if (first == Reason.PREDECESSOR) {
      batch.add(arrivalRow(job, key, Instant.EPOCH));
    }
  }

  /**
   * Binds the statement {@code insert_arrival}.
   *
   * @param triedAt when a row lock last blocked the job's admission, or {@link Instant#EPOCH} if
   *     never. A blocked job with predecessors does not hold up later jobs with the same
   *     concurrency key
   */
  public Sql arrivalRow(JobSpec job, JobRequest.@Nullable Key key, Instant triedAt) {
    boolean keepsPlace =
        job.options().runAt() == null
            && (triedAt.equals(Instant.EPOCH) || job.options().predecessors().isEmpty());
    return sql("insert_arrival")
        .with("job", job.id())
        .with("key_name", key == null ? null : key.value())
        .with("fingerprint", key == null ? null : key.fingerprint())
        .with("concurrency_key", keepsPlace ? concurrencyKey(job) : null)
        .with("tried_at", triedAt);
  }

  private void insertDetails(WriteBatch batch, JobSpec job) throws SQLException {
    JobId id = job.id();
    if (job.isBatch() || job.options().retryOf() != null) {
      batch.add(
          sql("insert_fan_out")
              .with("id", id)
              .with("parent", job.parent())
              .with("requester", tables.self())
              .with("due", null)
              .with("retry_of", job.options().retryOf())
              .with("has_list", job.isBatch())
              .with("payee", null));
    }
    for (JobId predecessor : job.options().predecessors()) {
      batch.add(sql("insert_link").with("predecessor", predecessor).with("job", id));
    }
    for (JobId needed : Arrays.asList(job.options().retryOf(), job.options().payloadFrom())) {
      if (needed != null) {
        tables.files().markChanged(batch, needed);
      }
    }
    for (Map.Entry<String, String> label : job.options().labels().entrySet()) {
      batch.add(
          tables
              .database()
              .sql(
                  "INSERT INTO ${schema}.job_labels (name, value, job) VALUES (:name, :value, :job)"
                      + " ON CONFLICT DO NOTHING")
              .with("name", label.getKey())
              .with("value", label.getValue())
              .with("job", id));
    }
  }

  /**
   * @param first the first thing that the job waits for, or null if it is claimed
   */
  private void insertRow(WriteBatch batch, Row row, @Nullable Reason first) throws SQLException {
    JobSpec job = row.job().spec();
    JobOptions options = job.options();
    Concurrency key = options.concurrency();
    long dueAt = Columns.nanos(requireNonNullElse(options.runAt(), tables.clock().instant()));
    long timeout = min(job.timeout(), MAX_TIMEOUT).toNanos();
    boolean isDue = first == null || first == Reason.WORKER;
    Sql insertion =
        sql("insert_job")
            .with("id", job.id())
            .with("owner", row.isClaimed() ? tables.self() : null)
            .with("client", job.client())
            .with("type", job.type())
            .with("status", row.job().status())
            .with("worker", row.job().worker())
            .with("batch", job.isBatch() ? job.id() : null)
            .with("parent", job.parent())
            .with("submitted_at", row.job().submittedAt())
            .with("content_size", row.payload().size())
            .with("inline_size", row.payload().hasBlobs() ? row.payload().inlineSize() : null)
            .with("waits_for", first)
            .with("lane", Lanes.of(job))
            .with("due_at", dueAt)
            .with("timeout", timeout)
            .with("expires_at", isDue ? dueAt + timeout : null)
            .with("wake_at", isDue ? dueAt + timeout : dueAt)
            .with("concurrency_key", concurrencyKey(job))
            .with("concurrency_limit", key == null ? null : key.limit())
            .with("awaited", key == null ? null : 1)
            .with("payload_from", options.payloadFrom())
            .with("version", EventCodec.VERSION)
            .with("history", HistoryText.afterSubmission(row.history()));
    batch.addRequired(
        insertion, () -> new IllegalStateException("job " + job.id() + " is in the store already"));
    Sql submission =
        sql("insert_submission")
            .with("job", job.id())
            .with("submission", HistoryText.submission(row.history()));
    batch.add(ContentColumns.bind(submission, "payload", row.payload()));
  }

  /** Binds the statement {@code insert_key} or {@code take_keys}. */
  public static Sql keyRow(Sql statement, Job job, JobRequest.Key key, JobId answer) {
    return statement
        .with("name", key.value())
        .with("fingerprint", key.fingerprint())
        .with("job", answer)
        .with("client", job.spec().client())
        .with("submitted_at", job.submittedAt());
  }

  /**
   * Returns the value for the column {@code concurrency_key}. It is prefixed with the client, so
   * that different clients' keys cannot collide.
   */
  public static @Nullable String concurrencyKey(JobSpec job) {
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
   * Links new jobs to their predecessors, and to the jobs that they retry. This never blocks on a
   * predecessor's row lock. If the row is locked, the job is added to {@code job_arrivals} and
   * linked later.
   */
  private void insertLinks(WriteBatch batch, List<JobSpec> jobs) throws SQLException {
    Set<JobId> predecessors = predecessorsOf(jobs);
    Set<JobId> locked = tables.lockedElsewhere(batch, predecessors);
    predecessors.removeAll(locked);
    predecessors.removeAll(tables.awaitEnds(batch, predecessors));
    if (!predecessors.isEmpty()) {
      throw new StoreAccessException(
          "job " + predecessors.iterator().next() + " has just been deleted");
    }
    for (JobSpec job : jobs) {
      if (Collections.disjoint(locked, job.options().predecessors())) {
        for (Sql row : predecessorRows(job)) {
          batch.add(row);
        }
      } else {
        batch.add(arrivalRow(job, null, Instant.EPOCH));
      }
      JobId repeated = job.options().retryOf();
      if (repeated != null) {
        batch.addRequired(
            sql("link_retry").with("retry", job.id()).with("id", repeated),
            () -> new StoreAccessException("job " + repeated + " has just been deleted"));
        if (job.parent() == null) {
          batch.add(sql("join_series").with("retry_of", repeated).with("id", job.id()));
        }
      }
    }
  }

  public static Set<JobId> predecessorsOf(List<JobSpec> jobs) {
    Set<JobId> predecessors = new HashSet<>();
    jobs.forEach(job -> predecessors.addAll(job.options().predecessors()));
    return predecessors;
  }

  /** Binds {@code insert_predecessor} once for each of the job's predecessors. */
  public List<Sql> predecessorRows(JobSpec job) {
    List<Sql> rows = new ArrayList<>();
    for (JobId predecessor : job.options().predecessors()) {
      rows.add(
          sql("insert_predecessor")
              .with("predecessor", predecessor)
              .with("job", job.id())
              .with("vital", job.options().needsSuccessOf(predecessor)));
    }
    return rows;
  }

  private Sql sql(String name) {
    return tables.sql(name);
  }
}
