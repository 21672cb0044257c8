package io.grapevine.storage.jobs;

import static io.grapevine.storage.sql.StoreFailures.accessException;
import static io.grapevine.storage.sql.StoreFailures.cause;
import static io.grapevine.storage.sql.StoreFailures.read;
import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.store.AttemptLogs;
import io.grapevine.coordination.store.JobFiles;
import io.grapevine.coordination.store.JobPage;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobSeries;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.SharedStore;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.coordination.tree.TreeOrder;
import io.grapevine.files.DiskSpace;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.files.SqlJobFiles;
import io.grapevine.storage.jobs.JobTables.NewJob;
import io.grapevine.storage.jobs.UnfinishedJob.Change;
import io.grapevine.storage.maintenance.JobRows;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.KeyTakenException;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The SQL implementation of {@link JobStore}. Each job has one row for the client's submission, and
 * one for its state, result and event history.
 *
 * <p>The history is the source of truth, and a job's state is derived by replaying it. The other
 * columns duplicate the searchable fields and record what the job is waiting for. An unclaimed job
 * exists only in the database. This requester's {@linkplain Claims claimed} jobs and the most
 * recently finished jobs are also in the {@link JobCache}, so most reads need no query.
 *
 * <p>Appending never waits for the disk, so an {@link UnfinishedJob} has two states: the durable
 * state, and the state after all pending events. New events are validated against the latter, and
 * readers see only the former. For example, the scheduler appends the end of an attempt and the
 * outcome in quick succession, and clients still read {@code RUNNING} until both are committed. A
 * client therefore never sees a state that a crash could undo.
 *
 * <p>If a write fails, its job is marked as <em>broken</em>, and all its later events fail too. The
 * scheduler then suspends the job and reloads it through {@link #unfinished}, because a write that
 * timed out may still have succeeded.
 *
 * <p>On PostgreSQL, several requesters share these tables. Each write of a claimed job is fenced by
 * the {@link Lease} in the same transaction, so a requester cannot modify jobs that were taken
 * over. Thread-safe.
 */
public final class SqlJobStore implements JobStore {

  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration CANCEL_TIMEOUT = Duration.ofSeconds(8);

  /** How long a deletion waits for row locks, and for the update of a job's successors. */
  private static final Duration BUSY_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration BUSY_DELAY = Duration.ofMillis(20);

  /**
   * The idempotency keys that are being written. A second request with the same key waits here,
   * because a conflict in the database would roll back the whole group commit.
   */
  private final Map<String, CompletableFuture<Void>> keys = new ConcurrentHashMap<>();

  final SqlBackend backend;
  private final Database database;
  private final GroupWriter writer;
  private final JobTables tables;
  private final Claims claims;
  private final JobCache cache;
  private final JobSeries series;

  SqlJobStore(SqlBackend backend) {
    this.backend = backend;
    this.database = backend.database();
    this.writer = database.writer();
    this.tables = backend.tables;
    this.claims = backend.claims;
    this.cache = backend.cache;
    this.series = new SqlJobSeries(database);
  }

  @Override
  public JobTrees trees() {
    return backend.trees;
  }

  @Override
  public JobFiles files() {
    return tables.files;
  }

  @Override
  public Content keep(JobId job, Content payload) {
    return tables.files.keep(job, payload);
  }

  @Override
  public CompletableFuture<Submission> admit(
      JobEvent.Submitted event, JobRequest.@Nullable Key key, JobEvent.@Nullable Awarded award) {
    return unlessRepeated(event, key, () -> insert(event, key, award));
  }

  @Override
  public CompletableFuture<Submission> enqueue(
      JobEvent.Submitted event, JobRequest.@Nullable Key key) {
    return unlessRepeated(
        event,
        key,
        () -> enqueueIf(event, key, _ -> true).thenCompose(id -> answer(event, id.orElseThrow())));
  }

  /**
   * Builds the response to a submission. If another job holds the unique key, that job is read on a
   * virtual thread so that the writer is not blocked.
   */
  private CompletableFuture<Submission> answer(JobEvent.Submitted event, JobId id) {
    return id.equals(event.job())
        ? CompletableFuture.completedFuture(new Submission.Accepted(Job.submitted(event)))
        : CompletableFuture.supplyAsync(
            () -> new Submission.Repeated(find(id).orElseThrow()), Thread::startVirtualThread);
  }

  @Override
  public CompletableFuture<List<JobId>> enqueueAll(
      List<JobEvent.Submitted> events, List<JobRequest.Key> keys) {
    List<NewJob> rows = new ArrayList<>();
    for (JobEvent.Submitted event : events) {
      // Pin all blobs under the first job's id, so that they stay pinned until every job is stored.
      var _ = keep(events.getFirst().job(), event.spec().payload());
      rows.add(unclaimed(event, keys.isEmpty() ? null : keys.get(rows.size())));
    }
    List<JobId> ids = new ArrayList<>();
    Write write =
        batch -> {
          ids.clear();
          for (NewJob row : rows) {
            tables.insert(batch, row, ids::add);
          }
        };
    return writer
        .submitNew(write, rows.stream().mapToLong(row -> row.payload().inlineSize()).sum())
        .handle(
            (_, failure) -> {
              if (failure == null) {
                Set<JobId> answers = Set.copyOf(ids);
                events.stream()
                    .filter(event -> answers.contains(event.job()))
                    .forEach(event -> backend.stored(event.spec(), event.spec().needsPromotion()));
              } else if (!(cause(failure) instanceof KeyTakenException)) {
                throw accessException(failure);
              }
              return failure == null ? ids : List.of();
            });
  }

  /**
   * Inserts a job within the application's transaction, which must be on this PostgreSQL database.
   * This only inserts rows, so it never waits for another transaction and works at every isolation
   * level. {@link Promotion} checks the idempotency key and the predecessors after the commit.
   * Inserting the same event again has no effect.
   *
   * @return an action to be run after the commit, so that the job starts immediately instead of at
   *     the next poll
   */
  public Runnable insertWith(
      Connection transaction, JobEvent.Submitted event, JobRequest.@Nullable Key key)
      throws SQLException {
    NewJob row = unclaimed(event, key);
    database.writeWith(transaction, batch -> tables.insertArrival(batch, row));
    return () -> arrived(row);
  }

  /**
   * Like {@link #insertWith}, for a job whose transaction has committed in another database. Does
   * not block. Jobs are stored in call order.
   */
  public CompletableFuture<Void> relay(JobEvent.Submitted event, JobRequest.@Nullable Key key) {
    NewJob row = unclaimed(event, key);
    return writer
        .submitNew(batch -> tables.insertArrival(batch, row), row.payload().size())
        .thenRun(() -> arrived(row));
  }

  private void arrived(NewJob row) {
    JobOptions options = row.job().spec().options();
    backend.stored(
        row.job().spec(),
        row.key() != null || options.uniqueKey() != null || row.job().spec().needsPromotion());
  }

  NewJob unclaimed(JobEvent.Submitted event, JobRequest.@Nullable Key key) {
    String history = HistoryText.line(0, event);
    return new NewJob(Job.submitted(event), history, key, false);
  }

  private CompletableFuture<Submission> unlessRepeated(
      JobEvent.Submitted event,
      JobRequest.@Nullable Key key,
      Supplier<CompletableFuture<Submission>> insert) {
    if (key == null) {
      return insert.get();
    }
    CompletableFuture<Void> done = new CompletableFuture<>();
    CompletableFuture<Void> earlier = keys.putIfAbsent(key.value(), done);
    CompletableFuture<Submission> admission =
        earlier != null
            ? earlier.thenCompose(_ -> CompletableFuture.failedFuture(new KeyTakenException()))
            : insert
                .get()
                .whenComplete(
                    (_, _) -> {
                      keys.remove(key.value());
                      done.complete(null);
                    });
    // Read the earlier job on a virtual thread, so that the writer is not blocked.
    return admission.exceptionallyComposeAsync(
        failure ->
            cause(failure) instanceof KeyTakenException
                ? CompletableFuture.completedFuture(earlierAdmission(key, event.spec()))
                : CompletableFuture.failedFuture(failure),
        Thread::startVirtualThread);
  }

  private Submission earlierAdmission(JobRequest.Key key, JobSpec job) {
    return recall(key, job::withId)
        .orElseThrow(
            () -> new StoreAccessException("the job of this idempotency key is being removed"));
  }

  private CompletableFuture<Submission> insert(
      JobEvent.Submitted event, JobRequest.@Nullable Key key, JobEvent.@Nullable Awarded award) {
    UnfinishedJob job = UnfinishedJob.submitted(event);
    CompletableFuture<Void> submitted = job.add(event, null);
    CompletableFuture<Void> complete = award == null ? submitted : job.add(award, null);
    job.beginWrite();
    if (!claims.add(event.job(), job)) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("job " + event.job() + " is in the store already"));
    }
    // Capture the events now, and leave later ones to the next write. A retried insert then writes
    // the same row.
    Change first = job.change();
    JobWrite write = new JobWrite(job);
    var _ =
        insertRow(
                event.spec(),
                () -> new NewJob(write.change().job(), write.change().history(), key, true),
                batch -> {
                  write.prepare(batch, first);
                  return true;
                })
            .whenComplete(
                (_, failure) -> {
                  if (failure != null) {
                    claims.remove(event.job(), job);
                  }
                  ended(write, failure);
                });
    return complete.thenApply(_ -> new Submission.Accepted(Job.submitted(event)));
  }

  /** A precondition for storing a job, evaluated in the transaction that inserts it. */
  @FunctionalInterface
  interface Condition {
    boolean holds(WriteBatch batch) throws SQLException;
  }

  /**
   * Stores a job without claiming it, so it stays out of memory and needs no lease.
   *
   * @return a future with the job's id, or that of the job that has its unique key; empty if the
   *     condition did not hold
   */
  CompletableFuture<Optional<JobId>> enqueueIf(
      JobEvent.Submitted event, JobRequest.@Nullable Key key, Condition condition) {
    JobSpec job = event.spec();
    return insertRow(job, () -> unclaimed(event, key), condition)
        .thenApply(
            id -> {
              if (id.equals(Optional.of(job.id()))) {
                backend.waits(job.needsPromotion());
                backend.announce(job.id());
              }
              return id;
            });
  }

  private CompletableFuture<Optional<JobId>> insertRow(
      JobSpec job, Supplier<NewJob> row, Condition condition) {
    AtomicReference<@Nullable JobId> answer = new AtomicReference<>();
    return writer
        .submitNew(
            batch -> {
              answer.set(null);
              if (condition.holds(batch)) {
                tables.insert(batch, row.get(), answer::set);
              }
            },
            job.payload().inlineSize())
        .handle(
            (_, failure) -> {
              if (failure != null) {
                throw accessException(failure);
              }
              if (job.id().equals(answer.get())) {
                backend.counts.changed(job, 1);
              }
              return Optional.ofNullable(answer.get());
            });
  }

  @Override
  public void requestCancellations(List<CancelRequested> requests) {
    Write write =
        batch -> {
          // Update the jobs in id order to avoid deadlocks with their owner, which usually uses the
          // same order.
          for (CancelRequested request :
              requests.stream().sorted(Comparator.comparing(CancelRequested::job)).toList()) {
            batch.add(
                tables
                    .sql("cancel_job")
                    .with("id", request.job())
                    .with("reason", request.reason()));
          }
        };
    StoreFailures.await(writer.submit(write), CANCEL_TIMEOUT);
    backend.wake();
  }

  @Override
  public void makeDue(JobId id) {
    Instant now = backend.clock.instant();
    StoreFailures.await(
        writer.submit(batch -> batch.add(tables.sql("make_due").with("now", now).with("id", id))),
        WRITE_TIMEOUT);
    database.notifications().publish(SqlBackend.DUE_HINT + id);
    backend.wake();
  }

  @Override
  public Set<JobId> delete(List<JobId> ids) {
    Set<JobId> deleted = new HashSet<>();
    long deadline = System.nanoTime() + BUSY_TIMEOUT.toNanos();
    for (List<JobId> left = ids; !left.isEmpty(); ) {
      JobRows.Deletion step = deleteSome(left);
      deleted.addAll(step.deleted());
      left = new ArrayList<>(step.left());
      if (!step.busy().isEmpty() && System.nanoTime() - deadline < 0) {
        left.addAll(step.busy());
        LockSupport.parkNanos(BUSY_DELAY.toNanos());
      }
    }
    return deleted;
  }

  private JobRows.Deletion deleteSome(List<JobId> ids) {
    GroupWriter.Call<JobRows.Deletion> deletion =
        batch -> {
          // Run a promotion first, because a finished job cannot be deleted until the jobs that
          // wait for it have been updated.
          var _ = new Promotion(batch, tables, backend.clock.instant()).run();
          return tables.deleteSeries(
              batch, batch.query(tables.sql("deletable_jobs").with("ids", ids), JobTables::id));
        };
    JobRows.Deletion step = StoreFailures.join(writer.call(deletion));
    backend.counts.deadJobsChanged();
    for (JobId id : step.deleted()) {
      cache.remove(id);
      database.notifications().publish(SqlBackend.DELETED_HINT + id);
    }
    backend.wake();
    return step;
  }

  @Override
  public void release(JobId job) {
    StoreFailures.await(writer.submit(batch -> tables.files.release(batch, job)), WRITE_TIMEOUT);
    // Run retention now, so that the freed quota is available to the client's next submission.
    backend.fileRetention.applySoon();
  }

  @Override
  public Optional<JobId> highestId() {
    return read(database.query(tables.sql("highest_id"), JobTables::id)::optional);
  }

  @Override
  public List<CancelRequested> cancellations() {
    return read(claims::cancellations);
  }

  @Override
  public void claim(SchedulerEffect.Claim claim) {
    claims.claim(claim);
  }

  @Override
  public boolean isClaimed(JobId job) {
    return claims.has(job);
  }

  @Override
  public CompletableFuture<Void> giveBack(JobId id, Duration backoff) {
    return change(id, job -> job.giveBack(backoff));
  }

  @Override
  public CompletableFuture<Void> appendAll(List<JobEvent> events, @Nullable Content result) {
    JobId id = events.getFirst().job();
    if (result == null || !result.hasBlobs()) {
      return change(id, job -> job.addAll(events, result));
    }
    // Storing the blobs asynchronously cannot reorder events, because a result accompanies the
    // job's last event.
    UnfinishedJob claimed = claims.find(id).orElse(null);
    return CompletableFuture.supplyAsync(() -> keep(id, result), Thread::startVirtualThread)
        .exceptionally(
            failure -> {
              Optional.ofNullable(claimed).ifPresent(UnfinishedJob::markBroken);
              throw accessException(failure);
            })
        .thenCompose(stored -> change(id, job -> job.addAll(events, stored)));
  }

  private CompletableFuture<Void> change(
      JobId id, Function<UnfinishedJob, CompletableFuture<Void>> change) {
    UnfinishedJob job = claims.find(id).orElse(null);
    if (job == null) {
      return CompletableFuture.failedFuture(
          new StoreAccessException(
              "job " + id + " is not an unfinished job claimed by this requester"));
    }
    CompletableFuture<Void> done = change.apply(job);
    writeSoon(job);
    return done;
  }

  private void writeSoon(UnfinishedJob job) {
    if (job.beginWrite()) {
      write(job);
    }
  }

  private void write(UnfinishedJob job) {
    JobWrite written = new JobWrite(job);
    Write write =
        batch -> {
          written.prepare(batch, job.change());
          Change change = written.change();
          update(batch, change);
          tables.files.use(batch, change.job().spec(), SqlJobFiles.Role.RESULT, change.result());
        };
    var _ =
        writer
            .submit(write, job.pendingBytes())
            .whenComplete((_, failure) -> ended(written, failure));
  }

  /** Writes the history of a claimed job, and schedules its callback if the job has finished. */
  void update(WriteBatch batch, Change change) throws SQLException {
    tables.update(batch, change);
    if (change.job().status().isFinal()) {
      backend.queue.concluding(batch);
      if (change.job().spec().options().callback() != null) {
        backend.callbacks.insert(
            batch, change.job().spec(), CallbackStatus.dueAt(backend.clock.instant()));
      }
    }
  }

  /**
   * One write of a claimed job. The writer may run it more than once, and only the last run takes
   * effect.
   */
  private final class JobWrite {
    private final UnfinishedJob job;
    private @Nullable Change change;
    private boolean isAwardRefused;

    JobWrite(UnfinishedJob job) {
      this.job = job;
    }

    /**
     * Checks that this requester may write, and omits an award that the queue's pause or rate limit
     * forbids.
     */
    void prepare(WriteBatch batch, Change wanted) throws SQLException {
      if (job.isBroken()) {
        throw new StoreAccessException(
            "an earlier entry of job " + job.job().id() + " could not be stored");
      }
      backend.lease.fence(batch);
      isAwardRefused =
          wanted.starts() > 0 && !backend.queues.tryStart(batch, wanted.job().spec().type());
      change = isAwardRefused ? job.changeBeforeAward() : wanted;
    }

    Change change() {
      return requireNonNull(change);
    }
  }

  /** Applies the result of a job's write, and begins its next one. */
  private void ended(JobWrite write, @Nullable Throwable failure) {
    UnfinishedJob job = write.job;
    if (failure != null) {
      if (cause(failure) instanceof StoreException refused && refused.isRejection()) {
        job.markRejected();
      }
      job.failed().forEach(done -> done.completeExceptionally(accessException(failure)));
      return;
    }
    Change change = write.change();
    List<CompletableFuture<Void>> waiting = job.written(change);
    JobId id = change.job().id();
    if (change.job().status().isFinal()) {
      cache.addFinished(job.withoutPayload(), change.result());
      claims.remove(id, job);
      backend.concluded(change.job());
    } else if (change.job().isParent()) {
      claims.remove(id, job);
      backend.wakeParent(id);
    } else if (change.backoff() != null) {
      claims.remove(id, job);
      if (change.backoff().isZero()) {
        claims.cursors().rewind(Lanes.of(change.job().spec()));
      }
      backend.waits(change.backoff().isPositive() || change.job().status() == JobStatus.SCHEDULED);
    }
    backend.announce(id);
    waiting.forEach(done -> done.complete(null));
    if (write.isAwardRefused) {
      job.failed().forEach(done -> done.completeExceptionally(new AwardRefusedException()));
      backend.queue.wake();
    } else {
      job.endWrite();
      writeSoon(job);
    }
  }

  @Override
  public Optional<Submission> recall(JobRequest.Key key, Function<JobId, JobSpec> request) {
    return read(() -> tables.keyUse(key.value()))
        .flatMap(
            use ->
                use.fingerprint().equals(key.fingerprint())
                    ? find(use.job()).or(() -> deleted(key, request)).map(Submission.Repeated::new)
                    : Optional.of(new Submission.KeyConflict(use.job())));
  }

  /**
   * Reconstructs a deleted job from the row of its idempotency key. The row is reread, because the
   * job may have been deleted since the first read.
   */
  private Optional<Job> deleted(JobRequest.Key key, Function<JobId, JobSpec> request) {
    return read(() -> tables.keyUse(key.value()))
        .filter(use -> use.outcome() != null)
        .map(
            use ->
                new Job(
                    request.apply(use.job()),
                    backend.self,
                    use.submittedAt(),
                    requireNonNull(use.outcome()),
                    List.of(),
                    List.of(),
                    null,
                    use.finishedAt(),
                    false));
  }

  @Override
  public Optional<Job> find(JobId id) {
    return cache.job(id).or(() -> read(() -> tables.find(id)).map(JobTables.Stored::job));
  }

  @Override
  public SharedStore shared() {
    return backend.shared;
  }

  @Override
  public StoredQueue queue() {
    return backend.counts;
  }

  @Override
  public Collection<Job> findAll(List<JobId> ids) {
    // A row shows an outcome a moment before the claimed job does, and result() follows the latter.
    return read(() -> tables.findAll(ids)).values().stream()
        .map(row -> cache.claimed(row.id()).map(UnfinishedJob::job).orElse(row))
        .toList();
  }

  @Override
  public Set<JobId> unfinishedAmong(List<JobId> ids) {
    return read(
        database.query(tables.sql("unfinished_among").with("ids", ids), JobTables::id)::set);
  }

  @Override
  public Optional<JobId> retriedBy(JobId id) {
    return read(() -> tables.retriedBy(id));
  }

  @Override
  public JobSeries series() {
    return series;
  }

  @Override
  public TreeOrder treeOrder() {
    return tables.order;
  }

  @Override
  public AttemptLogs logs() {
    return new SqlAttemptLogs(database, tables);
  }

  @Override
  public long bytesStoredBy(String client) {
    return backend.counts.size(client).bytes()
        + files().neededBytes(client)
        + read(() -> backend.retention.protectedBytesOf(client));
  }

  @Override
  public List<JobEvent> history(JobId id) {
    return cache
        .claimed(id)
        .map(UnfinishedJob::history)
        .orElseGet(
            () -> read(() -> tables.find(id)).map(JobTables.Stored::history).orElse(List.of()));
  }

  @Override
  public Optional<Content> payload(JobId id) {
    return cache.claimed(id).map(UnfinishedJob::payload).or(() -> read(() -> tables.payload(id)));
  }

  @Override
  public Optional<Content> result(JobId id) {
    if (cache.isUnfinished(id)) {
      return Optional.empty();
    }
    return cache
        .result(id)
        .or(() -> read(() -> tables.result(id)))
        .filter(result -> !ListTypes.isChildren(result.mediaType()));
  }

  @Override
  public Optional<CallbackStatus> callbackStatus(Job job) {
    if (job.spec().options().callback() == null) {
      return Optional.empty();
    }
    return job.status().isFinal()
        ? backend.callbacks.status(job.id())
        : Optional.of(CallbackStatus.WAITING);
  }

  @Override
  public JobPage list(JobQuery query) {
    return read(
        () -> {
          List<JobTables.Listed> page = tables.page(query);
          List<JobId> shown = page.stream().limit(query.limit()).map(JobTables.Listed::id).toList();
          // Collect the jobs in a single pass, so that a job that finishes concurrently is not
          // missed.
          Map<JobId, Job> found = new HashMap<>();
          shown.forEach(id -> cache.claimed(id).ifPresent(job -> found.put(id, job.job())));
          found.putAll(
              tables.findAll(shown.stream().filter(id -> !found.containsKey(id)).toList()));
          // A job that changed since its id was read may no longer match the query.
          List<Job> jobs =
              shown.stream()
                  .map(found::get)
                  .filter(Objects::nonNull)
                  .filter(query::matches)
                  .toList();
          return new JobPage(
              jobs, page.size() > shown.size() ? page.get(shown.size() - 1).cursor() : null);
        });
  }

  @Override
  public List<List<JobEvent>> unfinished(Predicate<JobId> wanted) {
    // An outcome may have been committed even though its write reported a failure.
    return claims.reload(
        wanted,
        id ->
            read(() -> tables.findAll(List.of(id))).values().stream()
                .filter(job -> job.status().isFinal())
                .forEach(backend::concluded));
  }

  /**
   * Fails a corrupt job. It must not resume from its remaining events, because a lost event may
   * have been an award.
   */
  List<JobEvent> endDamaged(JobId id, JobTables.Fault fault) {
    Instant now = backend.clock.instant();
    Write end =
        batch -> {
          backend.lease.fence(batch);
          tables.markDamaged(batch, id, fault, now);
        };
    StoreFailures.await(writer.submit(end), WRITE_TIMEOUT);
    Optional<Job> failed = Optional.ofNullable(tables.findAll(List.of(id)).get(id));
    failed.ifPresent(
        job -> {
          if (job.spec().options().callback() != null) {
            StoreFailures.await(
                writer.submit(
                    batch ->
                        backend.callbacks.insert(batch, job.spec(), CallbackStatus.dueAt(now))),
                WRITE_TIMEOUT);
          }
          backend.concluded(job);
        });
    return failed.isPresent() ? history(id) : List.of();
  }

  @Override
  public Health health() {
    Health health = writer.health();
    return health.works() && backend.lease.isLost()
        ? new Health(
            StoreFault.UNAVAILABLE,
            "this requester has lost its lease: it did not renew the lease in time, or another"
                + " process is running with the same key")
        : health;
  }

  @Override
  public Queues.Defaults defaultsOf(WorkType type) {
    return backend.queues.defaultsOf(type);
  }

  @Override
  public DiskSpace diskSpace() {
    return database.diskSpace();
  }

  @Override
  public boolean isBehind() {
    return writer.isBehind();
  }

  @Override
  public boolean isDurable() {
    return database.isDurable();
  }

  @Override
  public void own(Ownership ownership) {
    backend.start(ownership);
  }

  @Override
  public void close() {
    backend.close();
  }
}
