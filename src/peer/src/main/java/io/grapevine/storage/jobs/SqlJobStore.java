package io.grapevine.storage.jobs;

import static io.grapevine.storage.sql.StoreFailures.accessException;
import static io.grapevine.storage.sql.StoreFailures.read;
import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.Overuse;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.store.AttemptLogs;
import io.grapevine.coordination.store.JobFiles;
import io.grapevine.coordination.store.JobHead;
import io.grapevine.coordination.store.JobPage;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobSeries;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.coordination.store.SharedStore;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.coordination.tree.TreeOrder;
import io.grapevine.files.DiskSpace;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.storage.maintenance.Maintenance;
import io.grapevine.storage.queue.Claims;
import io.grapevine.storage.queue.JobSignals;
import io.grapevine.storage.queue.Promotion;
import io.grapevine.storage.queue.QueueParts;
import io.grapevine.storage.rows.JobDeletions;
import io.grapevine.storage.rows.JobListing;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.rows.SqlAttemptLogs;
import io.grapevine.storage.rows.SqlCallbackStore;
import io.grapevine.storage.rows.SqlJobSeries;
import io.grapevine.storage.rows.UnfinishedJob;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.Write;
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
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The SQL implementation of {@link JobStore}. Each job has one row for the client's submission, and
 * one for its state, result and event history.
 *
 * <p>The history is the source of truth, and a job's state is derived by replaying it. The other
 * columns duplicate the searchable fields and record what the job is waiting for. An unclaimed job
 * exists only in the database. This requester's {@linkplain Claims claimed} jobs and the
 * {@linkplain JobCache most recently finished} ones are also in memory, so most reads need no
 * query.
 *
 * <p>{@link JobIntake} inserts jobs, and {@link JobWriter} writes the changes of claimed jobs.
 * Thread-safe.
 */
public final class SqlJobStore implements JobStore {

  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration CANCEL_TIMEOUT = Duration.ofSeconds(8);

  /** How long a deletion waits for row locks, and for the update of a job's successors. */
  private static final Duration BUSY_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration BUSY_DELAY = Duration.ofMillis(20);

  /** The prefix of a notification to the other requesters, which is followed by a job id. */
  private static final String DUE_HINT = "due:";

  private final Database database;
  private final GroupWriter writer;
  private final JobTables tables;
  private final JobIntake intake;
  private final JobWriter jobWriter;
  private final QueueParts queue;
  private final Claims claims;
  private final JobSignals signals;
  private final Maintenance maintenance;
  private final JobCache cache;
  private final SqlCallbackStore callbacks;
  private final JobTrees trees;
  private final JobSeries series;
  private final SharedStore shared;
  private volatile Runnable beforeClose = () -> {};

  public SqlJobStore(
      JobTables tables,
      JobIntake intake,
      JobWriter jobWriter,
      QueueParts queue,
      Maintenance maintenance,
      JobCache cache,
      SqlCallbackStore callbacks,
      JobTrees trees,
      boolean mayBeShared) {
    this.database = tables.database();
    this.writer = database.writer();
    this.tables = tables;
    this.intake = intake;
    this.jobWriter = jobWriter;
    this.queue = queue;
    this.claims = queue.claims();
    this.signals = queue.signals();
    this.maintenance = maintenance;
    this.cache = cache;
    this.callbacks = callbacks;
    this.trees = trees;
    this.series = new SqlJobSeries(database);
    this.shared = mayBeShared ? new SqlSharedStore(database) : SharedStore.NONE;
  }

  @Override
  public JobTrees trees() {
    return trees;
  }

  @Override
  public JobFiles files() {
    return tables.files();
  }

  @Override
  public Content keep(JobId job, Content payload) {
    return tables.files().keep(job, payload);
  }

  @Override
  public CompletableFuture<List<JobId>> add(List<NewJob> jobs) {
    return intake.add(jobs);
  }

  @Override
  public CompletableFuture<SchedulerEvent.Claimed> add(NewJob job, SchedulerEffect.Claim claim) {
    return intake.add(job, claim);
  }

  @Override
  public void requestCancellations(List<CancelRequested> requests) {
    Sql cancel = tables.sql("cancel_job");
    Write write =
        batch -> {
          // Update the jobs in id order to avoid deadlocks with their owner, which usually uses the
          // same order.
          for (CancelRequested request :
              requests.stream().sorted(Comparator.comparing(CancelRequested::job)).toList()) {
            batch.add(cancel.with("id", request.job()).with("reason", request.reason()));
          }
        };
    StoreFailures.await(writer.submit(write), CANCEL_TIMEOUT);
    signals.wake();
  }

  @Override
  public void makeDue(JobId id) {
    Instant now = tables.clock().instant();
    StoreFailures.await(
        writer.submit(batch -> batch.add(tables.sql("make_due").with("now", now).with("id", id))),
        WRITE_TIMEOUT);
    database.notifications().publish(DUE_HINT + id);
    signals.wake();
  }

  @Override
  public Set<JobId> delete(List<JobId> ids) {
    Set<JobId> deleted = new HashSet<>();
    long deadline = System.nanoTime() + BUSY_TIMEOUT.toNanos();
    for (List<JobId> left = ids; !left.isEmpty(); ) {
      JobDeletions.Deletion step = deleteSome(left);
      deleted.addAll(step.deleted());
      left = new ArrayList<>(step.left());
      if (!step.busy().isEmpty() && System.nanoTime() - deadline < 0) {
        left.addAll(step.busy());
        LockSupport.parkNanos(BUSY_DELAY.toNanos());
      }
    }
    return deleted;
  }

  private JobDeletions.Deletion deleteSome(List<JobId> ids) {
    GroupWriter.Call<JobDeletions.Deletion> deletion =
        batch -> {
          // Run a promotion first, because a finished job cannot be deleted until the jobs that
          // wait for it have been updated.
          var _ = new Promotion(batch, tables, tables.clock().instant()).run();
          return new JobDeletions(tables)
              .deleteSeries(
                  batch, batch.query(tables.sql("deletable_jobs").with("ids", ids), JobTables::id));
        };
    JobDeletions.Deletion step = database.call(deletion);
    maintenance.counts().deadJobsChanged();
    maintenance.quota().recordChange();
    step.deleted().forEach(cache::remove);
    signals.wake();
    return step;
  }

  @Override
  public Optional<Overuse> overuseOf(String client) {
    return maintenance.quota().overuseOf(client);
  }

  @Override
  public void release(List<JobId> jobs) {
    StoreFailures.await(writer.submit(batch -> tables.files().release(batch, jobs)), WRITE_TIMEOUT);
    maintenance.quota().recordChange();
    // Run retention now, so that the released files do not count at the client's next submission.
    maintenance.fileRetention().applySoon();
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
    return jobWriter.change(id, job -> job.giveBack(backoff));
  }

  @Override
  public CompletableFuture<Void> appendAll(List<JobEvent> events, @Nullable Content result) {
    JobId id = events.getFirst().job();
    if (result == null || !result.hasBlobs()) {
      return jobWriter.change(id, job -> job.addAll(events, result));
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
        .thenCompose(stored -> jobWriter.change(id, job -> job.addAll(events, stored)));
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
                    tables.self(),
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
    return claims
        .findStored(id)
        .map(UnfinishedJob::job)
        .or(() -> cache.job(id))
        .or(() -> read(() -> tables.find(id)).map(JobTables.Stored::job));
  }

  @Override
  public SharedStore shared() {
    return shared;
  }

  @Override
  public StoredQueue queue() {
    return maintenance.counts();
  }

  @Override
  public Collection<Job> findAll(List<JobId> ids) {
    // A row shows an outcome a moment before the claimed job does, and result() follows the latter.
    return read(() -> tables.findAll(ids)).values().stream()
        .map(row -> claims.findStored(row.id()).map(UnfinishedJob::job).orElse(row))
        .toList();
  }

  @Override
  public List<List<JobId>> pagesOf(List<JobId> ids) {
    return read(() -> tables.pagesOf(ids));
  }

  @Override
  public Set<JobId> unfinishedAmong(List<JobId> ids) {
    return read(
        database.query(tables.sql("unfinished_among").with("ids", ids), JobTables::id)::set);
  }

  @Override
  public List<JobHead> heads(List<JobId> ids) {
    return read(() -> tables.heads(ids));
  }

  @Override
  public Map<JobId, Content> plainResults(List<JobId> ids) {
    return ids.isEmpty() ? Map.of() : read(() -> tables.results(ids));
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
    return queue.order();
  }

  @Override
  public AttemptLogs logs() {
    return new SqlAttemptLogs(database, tables);
  }

  @Override
  public long bytesStoredBy(String client) {
    return maintenance.counts().size(client).bytes() + files().neededBytes(client);
  }

  @Override
  public List<JobEvent> history(JobId id) {
    return claims
        .findStored(id)
        .map(UnfinishedJob::history)
        .orElseGet(
            () -> read(() -> tables.find(id)).map(JobTables.Stored::history).orElse(List.of()));
  }

  @Override
  public Optional<Content> payload(JobId id) {
    return claims
        .findStored(id)
        .map(UnfinishedJob::payload)
        .or(() -> read(() -> tables.payload(id)));
  }

  @Override
  public Optional<Content> result(JobId id) {
    // The claim is removed only shortly after the outcome has become visible.
    if (claims.findStored(id).filter(it -> !it.job().status().isFinal()).isPresent()) {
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
        ? callbacks.status(job.id())
        : Optional.of(CallbackStatus.WAITING);
  }

  @Override
  public JobPage list(JobQuery query) {
    return read(
        () -> {
          List<JobListing.Listed> page = new JobListing(database).page(query);
          List<JobId> asked =
              page.stream().limit(query.limit()).map(JobListing.Listed::id).toList();
          List<JobId> shown = tables.pagesOf(asked).stream().findFirst().orElse(List.of());
          // Collect the jobs in a single pass, so that a job that finishes concurrently is not
          // missed.
          Map<JobId, Job> found = new HashMap<>();
          shown.forEach(id -> claims.findStored(id).ifPresent(job -> found.put(id, job.job())));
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
                .forEach(signals::concluded));
  }

  @Override
  public Health health() {
    Health health = writer.health();
    return health.works() && queue.lease().isLost()
        ? new Health(
            StoreFault.UNAVAILABLE,
            "this requester has lost its lease: it did not renew the lease in time, or another"
                + " process is running with the same key")
        : health;
  }

  @Override
  public Queues.Defaults defaultsOf(WorkType type) {
    return queue.queues().defaultsOf(type);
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
    claims.start(ownership);
    database.notifications().subscribe(hint -> onHint(hint, ownership));
    // A database fail-over may also have lost committed outcomes, so clear the cache.
    writer.onReconnect(
        () -> {
          cache.clear();
          claims.compareSoon();
        });
    queue.lease().startRenewing(ownership, claims);
    queue.watch().start(ownership);
    maintenance.fileRetention().start();
    if (ownership.mayClaim()) {
      maintenance.counts().start();
      maintenance.quota().start();
    }
  }

  private static void onHint(String hint, Ownership ownership) {
    if (hint.startsWith(DUE_HINT)) {
      JobId.parse(hint.substring(DUE_HINT.length()))
          .map(SchedulerEvent.RunRequested::new)
          .ifPresent(ownership::report);
    }
  }

  /** Sets an action that stops a task of a higher layer when this store is closed. */
  public void beforeClose(Runnable action) {
    beforeClose = action;
  }

  /** Stops the background tasks, and releases the lease. The database stays open. */
  @Override
  public void close() {
    beforeClose.run();
    queue.watch().close();
    maintenance.counts().close();
    maintenance.quota().close();
    claims.close();
    maintenance.retention().close();
    maintenance.fileRetention().close();
    queue.lease().close();
  }
}
