package io.grapevine.storage.queue;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.store.Retries;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.data.Bytes;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.files.SqlJobFiles;
import io.grapevine.storage.rows.DamagedJobException;
import io.grapevine.storage.rows.HistoryText;
import io.grapevine.storage.rows.JobInserts;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.rows.UnfinishedJob;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.StoreLock;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.RowMapper;

/**
 * A single transaction (a <em>pass</em>) that advances waiting jobs towards their lanes.
 *
 * <p>A job that waits in the store is a row without an owner. Its column {@code waits_for} records
 * what it is waiting for. That column is indexed, so a pass touches only the rows that it changes:
 *
 * <pre>
 * PREDECESSOR --&gt; TIME --&gt; KEY --&gt; WORKER --&gt; claimed by a requester
 *                  ^                 ^                |
 *                  |                 +-- given back --+
 *                  +------------- backoff ------------+
 * </pre>
 *
 * <p>A job skips the states that do not apply to it, so a plain one begins at {@code WORKER}. For
 * example, A and B have the same concurrency key, and C lists A in {@code after}. The first pass
 * finds A and B due, and assigns the key to A, which was stored first. When A has succeeded, the
 * next pass assigns the key to B, and moves C through {@code TIME} to {@code WORKER}.
 *
 * <p>The transaction that finishes a job does not update the jobs that wait for it. Instead, a job
 * that others may wait for is flagged as {@code awaited}, so storing its outcome adds it to a
 * partial index of finished jobs that still need processing. A pass clears the flag before it reads
 * the waiting jobs, and a new successor sets it again. Both lock the job's row, so no wake-up is
 * lost between requesters.
 *
 * <p>An application's transaction may only insert rows, so it can neither acquire an idempotency
 * key or unique key nor flag a predecessor. A job that needs any of these starts in {@code
 * PREDECESSOR} as an <em>arrival</em>, and the next pass completes its submission; see {@link
 * Arrivals}.
 *
 * <p>On PostgreSQL, an advisory lock serializes the passes, which enforces concurrency limits
 * across requesters. Every step depends only on the stored rows, so a pass can be repeated safely
 * and needs no lease. All statements work in bulk, so a pass takes about as many round trips for
 * 500 jobs as for one.
 */
public final class Promotion {

  /** Maximum number of jobs in each step, so that a pass does not delay other writes for long. */
  private static final int MAX_STEP = 500;

  private final WriteBatch batch;
  private final JobTables tables;
  private final Instant now;

  /** The concurrency keys to re-examine, because a holder has finished or a new job is waiting. */
  private final Set<String> keys = new LinkedHashSet<>();

  /** For each concurrency key released in this pass, a finished job that held it. */
  private final Map<String, JobId> freedBy = new HashMap<>();

  /** The jobs that are now ready, and only need a worker. */
  private final List<JobId> ready = new ArrayList<>();

  /**
   * The finished jobs that a later pass must process again, because this pass could not update all
   * jobs that wait for them.
   */
  private final Set<JobId> unsettled = new HashSet<>();

  private boolean hasMore;

  private record Ended(
      JobId id, JobStatus outcome, @Nullable String key, @Nullable String resultType) {}

  private record Successor(JobId predecessor, JobId id, boolean isLocked) {}

  private record Link(Ended predecessor, JobId job, boolean needsSuccess, boolean needsResult) {}

  private record Candidate(JobId id, String key, int limit, int holders) {}

  private record Chained(JobId id, long payloadSize, int version, String submission) {}

  /**
   * The result of a pass.
   *
   * @param filledLanes the lanes that received newly ready jobs
   * @param parents the batches and retries that may create their children now
   * @param hasMore whether another pass should follow immediately
   */
  public record Result(Set<Long> filledLanes, List<JobId> parents, boolean hasMore) {}

  private record Ready(JobId id, long lane, boolean isParent) {}

  private record Due(JobId id, @Nullable String wantedKey) {}

  public Promotion(WriteBatch batch, JobTables tables, Instant now) {
    this.batch = batch;
    this.tables = tables;
    this.now = now;
  }

  public Result run() throws SQLException {
    if (!StoreLock.PROMOTION.tryAcquire(batch)) {
      return new Result(Set.of(), List.of(), true);
    }
    admitArrivals();
    processFinishedJobs();
    promoteDueJobs();
    for (int maxJobs = 2; !keys.isEmpty(); maxJobs *= 8) {
      assignKeys(maxJobs);
    }
    var _ = tables.awaitEnds(batch, unsettled);
    RowMapper<Ready> mapper =
        (row, _) ->
            new Ready(Columns.job(row, "id"), row.getLong("lane"), row.getBoolean("is_parent"));
    List<Ready> moved =
        ready.isEmpty()
            ? List.of()
            : batch.query(sql("await_worker").with("now", now).with("ids", ready), mapper);
    List<JobId> parents = moved.stream().filter(Ready::isParent).map(Ready::id).toList();
    tables.wakeParents(batch, parents);
    return new Result(
        moved.stream().filter(it -> !it.isParent()).map(Ready::lane).collect(Collectors.toSet()),
        parents,
        hasMore);
  }

  private <T> List<T> step(List<T> rows) {
    hasMore |= rows.size() == MAX_STEP;
    return rows;
  }

  private void admitArrivals() throws SQLException {
    Arrivals.Result arrivals = new Arrivals(batch, tables).admit(MAX_STEP, now);
    hasMore |= arrivals.hasMore();
    arrivals
        .admitted()
        .forEach(job -> Optional.ofNullable(JobInserts.concurrencyKey(job)).ifPresent(keys::add));
  }

  private void processFinishedJobs() throws SQLException {
    RowMapper<Ended> mapper =
        (row, _) ->
            new Ended(
                Columns.job(row, "id"),
                JobStatus.valueOf(row.getString("outcome")),
                row.getString("concurrency_key"),
                row.getString("result_type"));
    Map<JobId, Ended> ends = new HashMap<>();
    for (Ended job : step(batch.query(sql("notice_ends").with("limit", MAX_STEP), mapper))) {
      ends.put(job.id(), job);
      if (job.key() != null) {
        keys.add(job.key());
        freedBy.put(job.key(), job.id());
      }
    }
    Set<JobId> successors = ends.isEmpty() ? Set.of() : lockSuccessors(ends.keySet());
    if (!successors.isEmpty()) {
      updateSuccessors(ends, successors);
    }
  }

  /** Locks and returns a limited number of successors of each given job. */
  private Set<JobId> lockSuccessors(Set<JobId> ends) throws SQLException {
    int maxJobs = 1 + MAX_STEP / ends.size();
    List<Sql> rows = new ArrayList<>();
    ends.forEach(job -> rows.add(sql("next_successors").with("id", job).with("most", maxJobs)));
    RowMapper<Successor> mapper =
        (row, _) ->
            new Successor(
                Columns.job(row, "predecessor"),
                Columns.job(row, "job"),
                row.getInt("available") == 0);
    Set<JobId> successors = new HashSet<>();
    batch.queryAll(rows, mapper).stream()
        .collect(Collectors.groupingBy(Successor::predecessor))
        .forEach(
            (job, found) -> {
              List<JobId> free =
                  found.stream().filter(it -> !it.isLocked()).map(Successor::id).toList();
              successors.addAll(free);
              if (found.size() == maxJobs || free.size() < found.size()) {
                unsettled.add(job);
                hasMore |= !free.isEmpty();
              }
            });
    return successors;
  }

  /**
   * Unblocks or cancels the successors of finished jobs. A link records a success, so that it still
   * counts for a retry after the predecessor was deleted.
   */
  private void updateSuccessors(Map<JobId, Ended> ends, Set<JobId> successors) throws SQLException {
    RowMapper<Link> mapper =
        (row, _) ->
            new Link(
                requireNonNull(ends.get(Columns.job(row, "predecessor"))),
                Columns.job(row, "job"),
                row.getInt("vital") == 1,
                row.getBoolean("needs_result"));
    List<Sql> cancellations = new ArrayList<>();
    List<Sql> met = new ArrayList<>();
    Map<JobId, Ended> sources = new HashMap<>();
    Map<JobId, String> errors =
        tables.errors(
            batch,
            ends.values().stream().filter(it -> it.outcome().isDead()).map(Ended::id).toList());
    for (Link link :
        batch.query(
            sql("unlink_successors")
                .with("predecessors", ends.keySet())
                .with("successors", successors),
            mapper)) {
      Ended job = link.predecessor();
      if (job.outcome() == JobStatus.SUCCEEDED) {
        met.add(sql("mark_met").with("predecessor", job.id()).with("job", link.job()));
        if (link.needsResult() && job.resultType() != null) {
          sources.put(link.job(), job);
        }
      } else if (link.needsSuccess()) {
        cancellations.add(
            sql("cancel_successor")
                .with("id", link.job())
                .with(
                    "reason",
                    Retries.cancellationBy(
                        job.id(),
                        job.outcome(),
                        errors.getOrDefault(job.id(), "The job is damaged."))));
        hasMore = true;
      }
    }
    batch.executeAll(met);
    batch.executeAll(cancellations);
    if (!sources.isEmpty()) {
      passResults(sources);
    }
    batch.execute(sql("free_successors").with("now", now).with("ids", successors));
  }

  /** Sets each given job's payload to the result of its {@code payloadFrom} job. */
  private void passResults(Map<JobId, Ended> sources) throws SQLException {
    RowMapper<Chained> mapper =
        (row, _) ->
            new Chained(
                Columns.job(row, "id"),
                row.getLong("content_size"),
                row.getInt("version"),
                row.getString("submission"));
    List<Sql> payloads = new ArrayList<>();
    List<Sql> lanes = new ArrayList<>();
    for (Chained job : batch.query(sql("resize_chained").with("ids", sources.keySet()), mapper)) {
      Ended source = requireNonNull(sources.get(job.id()));
      payloads.add(
          sql("pass_result")
              .with(
                  "media_type",
                  Content.piped(ListTypes.plainMediaType(requireNonNull(source.resultType()))))
              .with("source", source.id())
              .with("successor", job.id()));
      laneOf(job)
          .ifPresent(lane -> lanes.add(sql("set_lane").with("lane", lane).with("id", job.id())));
    }
    batch.executeAll(lanes);
    RowMapper<Optional<JobId>> ifHasBlobs =
        (row, _) ->
            row.getObject("payload_whole_size") == null
                ? Optional.empty()
                : Optional.of(Columns.job(row, "job"));
    for (Optional<JobId> job : batch.queryAll(payloads, ifHasBlobs)) {
      if (job.isPresent()) {
        JobId source = requireNonNull(sources.get(job.get())).id();
        tables.files().shareResult(batch, source, job.get(), SqlJobFiles.Role.PAYLOAD);
      }
    }
  }

  /**
   * Recomputes a chained job's lane, which depends on the payload size that was unknown at
   * submission.
   */
  private static Optional<Long> laneOf(Chained job) {
    try {
      JobSpec spec =
          UnfinishedJob.fold(HistoryText.read(job.version(), job.submission(), 1)).spec();
      return Optional.of(
          Lanes.of(spec.withPayload(spec.payload().from(Bytes.absent(job.payloadSize())))));
    } catch (DamagedJobException | StoreException _) {
      // Leave an unreadable job in its current lane, where a claim or a newer peer will handle it.
      return Optional.empty();
    }
  }

  private void promoteDueJobs() throws SQLException {
    RowMapper<Due> mapper =
        (row, _) -> new Due(Columns.job(row, "id"), row.getString("wanted_key"));
    List<JobId> needKeys = new ArrayList<>();
    for (Due job :
        step(batch.query(sql("due_jobs").with("now", now).with("limit", MAX_STEP), mapper))) {
      (job.wantedKey() == null ? ready : needKeys).add(job.id());
      Optional.ofNullable(job.wantedKey()).ifPresent(keys::add);
    }
    if (!needKeys.isEmpty()) {
      batch.execute(sql("await_key").with("ids", needKeys));
    }
  }

  /**
   * Assigns each concurrency key to at most {@code maxJobs} of its first waiting jobs. A key stays
   * in {@link #keys} if all of those jobs obtained it, because its limit may allow more holders.
   */
  private void assignKeys(int maxJobs) throws SQLException {
    Sql next = sql("next_of_keys").with("due", now).with("most", maxJobs);
    List<Sql> rows = keys.stream().map(key -> next.with("name", key)).toList();
    RowMapper<Candidate> mapper =
        (row, _) ->
            new Candidate(
                Columns.job(row, "id"),
                row.getString("concurrency_key"),
                row.getInt("max_holders"),
                row.getInt("holders"));
    Map<String, List<JobId>> allowed = new HashMap<>();
    for (Candidate job : batch.queryAll(rows, mapper)) {
      List<JobId> ahead = allowed.computeIfAbsent(job.key(), _ -> new ArrayList<>());
      if (keys.contains(job.key()) && job.holders() + ahead.size() < job.limit()) {
        ahead.add(job.id());
      } else {
        keys.remove(job.key());
      }
    }
    Set<JobId> locked =
        tables.lockedElsewhere(batch, allowed.values().stream().flatMap(List::stream).toList());
    List<JobId> assigned = new ArrayList<>();
    keys.clear();
    allowed.forEach(
        (key, jobs) -> {
          List<JobId> free = jobs.stream().takeWhile(job -> !locked.contains(job)).toList();
          assigned.addAll(free);
          if (free.size() == maxJobs) {
            keys.add(key);
          } else if (free.size() < jobs.size()) {
            Optional.ofNullable(freedBy.get(key)).ifPresent(unsettled::add);
          }
        });
    if (!assigned.isEmpty()) {
      batch.execute(sql("assign_keys").with("now", now).with("ids", assigned));
      ready.addAll(assigned);
    }
  }

  private Sql sql(String name) {
    return tables.sql(name);
  }
}
