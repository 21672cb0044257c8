package io.grapevine.storage.queue;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.store.JobStore.Ownership;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect.Claim;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.scheduler.SchedulerEvent.Claimed.Rest;
import io.grapevine.scheduler.SchedulerEvent.Recovered;
import io.grapevine.storage.rows.DamagedJobException;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.rows.UnfinishedJob;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds this requester's claimed jobs in memory, and loads them from the store: when it claims them
 * from a lane, when it must finish expired or cancelled jobs, when it takes over from a dead
 * requester, and after a restart. Thread-safe.
 *
 * <p><em>The store is the source of truth.</em> A retried commit can claim rows that never reach
 * memory, and a database fail-over can lose a job or revive a finished one. Memory is therefore
 * {@linkplain #compare reconciled} with the store after every lost connection, and once a minute.
 *
 * <p>Rows are read in the writer's transaction, so no write of the same job can interleave. The
 * next such read cannot start until the previous one has added its jobs to memory. Otherwise a slow
 * read could revive a job that has finished in the meantime.
 */
public final class Claims implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Claims.class);

  private static final Duration COMPARISON_INTERVAL = Duration.ofMinutes(1);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  /** Maximum number of jobs taken over per transaction. */
  private static final int MAX_TAKE_OVER = 200;

  private final PeerId self;
  private final Database database;
  private final JobTables tables;
  private final Lease lease;
  private final SqlQueues queues;
  private final InstantSource clock;
  private final SqlTreeOrder treeOrder;
  private final DamagedJobs damagedJobs;
  private final PeriodicTask task = new PeriodicTask("store-claims", RETRY_DELAY, this::work);

  /** The claimed jobs, including those whose submission is still being written. */
  private final Map<JobId, UnfinishedJob> jobs = new ConcurrentHashMap<>();

  /** The scheduler's pending claim requests, by lane. */
  private final Map<Long, Claim> wanted = new ConcurrentHashMap<>();

  private final LaneCursors cursors = new LaneCursors();

  /** The {@link System#nanoTime} of the next reconciliation with the store. */
  private volatile long compareAt = System.nanoTime() + COMPARISON_INTERVAL.toNanos();

  private volatile @Nullable Ownership ownership;

  public Claims(
      JobTables tables,
      Lease lease,
      SqlQueues queues,
      SqlTreeOrder treeOrder,
      DamagedJobs damagedJobs) {
    this.self = tables.self();
    this.database = tables.database();
    this.clock = tables.clock();
    this.tables = tables;
    this.lease = lease;
    this.queues = queues;
    this.treeOrder = treeOrder;
    this.damagedJobs = damagedJobs;
  }

  public void start(Ownership owner) {
    ownership = owner;
    task.start();
  }

  private Ownership owner() {
    return requireNonNull(ownership);
  }

  // The jobs in memory

  public Optional<UnfinishedJob> find(JobId id) {
    return Optional.ofNullable(jobs.get(id));
  }

  /** A claimed job, provided that its submission is durable. */
  public Optional<UnfinishedJob> findStored(JobId id) {
    return find(id).filter(UnfinishedJob::isStored);
  }

  public boolean has(JobId id) {
    return jobs.containsKey(id);
  }

  /**
   * Adds a job that is about to be inserted as claimed. Returns false if its id is already in use.
   */
  public boolean add(JobId id, UnfinishedJob job) {
    return jobs.putIfAbsent(id, job) == null;
  }

  public void remove(JobId id, UnfinishedJob job) {
    jobs.remove(id, job);
  }

  /** Marks all claimed jobs as broken, so that their writes fail until they are reloaded. */
  void markAllBroken() {
    jobs.values().forEach(UnfinishedJob::markBroken);
  }

  /** The stored cancellations of the claimed jobs. */
  public List<CancelRequested> cancellations() {
    return database
        .query(tables.sql("cancellations_of_owner").with("owner", self), Claims::cancellation)
        .list();
  }

  private static CancelRequested cancellation(ResultSet row, int number) throws SQLException {
    return new CancelRequested(Columns.job(row, "id"), row.getString("cancellation"));
  }

  // Claims

  public LaneCursors cursors() {
    return cursors;
  }

  /** Requests the first jobs of a lane. All pending requests are served by one transaction. */
  public void claim(Claim claim) {
    wanted.put(claim.lane(), claim);
    task.wake();
  }

  private Duration work() {
    if (!wanted.isEmpty()) {
      claimLanes(Map.copyOf(wanted));
    }
    if (System.nanoTime() - compareAt >= 0) {
      compare();
    }
    return Duration.ofNanos(compareAt - System.nanoTime());
  }

  private synchronized void claimLanes(Map<Long, Claim> requests) {
    wanted.keySet().removeAll(requests.keySet());
    if (!database.diskSpace().allowsStarts()) {
      requests.keySet().forEach(this::postpone);
      return;
    }
    Set<Long> unanswered = new HashSet<>(requests.keySet());
    try {
      claimAll(requests.values())
          .forEach(
              (lane, result) -> {
                unanswered.remove(lane);
                deliver(lane, result);
              });
    } catch (RuntimeException | VirtualMachineError failed) {
      // Respond even on failure. Otherwise the scheduler would wait forever: it would never claim
      // from these lanes again, or release the worker slots that it set aside for them.
      unanswered.forEach(this::postpone);
      compareAfterFailure();
      throw failed;
    }
  }

  private Map<Long, LaneClaim.Result> claimAll(Collection<Claim> requests) {
    SqlTreeOrder.Snapshot order = treeOrder.snapshot();
    List<LaneClaim> lanes = new ArrayList<>();
    for (Claim claim : requests) {
      List<JobId> chosen = order.choose(claim.lane(), claim.sample()).orElse(null);
      lanes.add(new LaneClaim(tables, queues, claim, cursors.remove(claim.lane()), chosen));
    }
    return database.call(
        batch -> {
          lease.fence(batch);
          Map<Long, LaneClaim.Result> results = new HashMap<>();
          for (LaneClaim lane : lanes) {
            results.put(lane.claim().lane(), lane.run(batch, clock.instant()));
          }
          return results;
        });
  }

  /** Responds to a claim with no jobs, so that the scheduler retries later. */
  private void postpone(long lane) {
    owner().report(new SchedulerEvent.Claimed(lane, List.of(), Rest.UNKNOWN));
  }

  private void deliver(long lane, LaneClaim.Result result) {
    result.next().ifPresent(next -> cursors.include(lane, next));
    List<Recovered> claimed = new ArrayList<>();
    try {
      for (LaneClaim.Taken taken : result.jobs()) {
        UnfinishedJob awarded = taken.awarded();
        if (awarded != null) {
          jobs.put(taken.row().id(), awarded);
          database.notifications().publish(taken.row().id().toString());
        }
        List<JobEvent> history =
            awarded == null ? StoreFailures.read(() -> remember(taken.row())) : awarded.history();
        if (!history.isEmpty()) {
          claimed.add(taken.row().fromQueue(history, clock.instant()));
        }
      }
    } finally {
      owner().report(new SchedulerEvent.Claimed(lane, claimed, result.rest()));
    }
  }

  /**
   * Schedules a reconciliation, because a transaction that reported a failure may still have been
   * committed.
   */
  public void compareAfterFailure() {
    compareAt = System.nanoTime() + RETRY_DELAY.toNanos();
    task.wake();
  }

  /**
   * Claims expired, cancelled or corrupt jobs so that the scheduler can finish them, regardless of
   * what they are waiting for. Returns the number of claimed jobs.
   */
  public int claimToEnd(List<JobId> jobIds) {
    Sql claim = tables.sql("claim_jobs").with("ids", jobIds).with("owner", self);
    return adopt(true, batch -> batch.query(claim, JobTables::id), owner()::report);
  }

  /**
   * Takes over some jobs of a requester that was fenced, and returns their number.
   *
   * @param keepLease renews the lease if necessary. It runs before each job, because a busy
   *     scheduler may be slow to accept jobs
   */
  int takeOver(String peer, Runnable keepLease) {
    Sql take =
        tables
            .sql("take_over")
            .with("old_owner", peer)
            .with("limit", MAX_TAKE_OVER)
            .with("new_owner", self);
    return adopt(
        false,
        batch -> lease.isFenced(batch, peer) ? batch.query(take, JobTables::id) : List.of(),
        job -> {
          keepLease.run();
          owner().report(job);
        });
  }

  // Reconciliation with the store

  /** Requests a reconciliation, because the in-memory state may be stale. */
  public void compareSoon() {
    compareAt = System.nanoTime();
    task.wake();
  }

  /**
   * Reconciles memory with the store. Resumes this requester's stored jobs that are missing from
   * memory, and drops in-memory jobs that the store does not assign to it.
   */
  private void compare() {
    compareAt = System.nanoTime() + COMPARISON_INTERVAL.toNanos();
    Set<JobId> lost = ConcurrentHashMap.newKeySet();
    int found =
        adopt(
            false,
            batch -> {
              Set<JobId> own = ownJobs(batch);
              lost.clear();
              jobs.forEach(
                  (id, job) -> {
                    if (job.isStored() && !job.isBroken() && !own.contains(id)) {
                      lost.add(id);
                    }
                  });
              own.removeIf(jobs::containsKey);
              return List.copyOf(own);
            },
            owner()::report);
    lost.forEach(id -> find(id).ifPresent(UnfinishedJob::markBroken));
    if (found > 0 || !lost.isEmpty()) {
      LOG.warn(
          "The store {} differs from this peer's memory, possibly after a database fail-over."
              + " Resuming {} jobs found only in the store, and dropping {} jobs missing from it.",
          database.name(),
          found,
          lost.size());
      owner().report(new SchedulerEvent.Disowned(Set.copyOf(lost)));
    }
  }

  /**
   * Returns the histories of claimed jobs, reloading the jobs whose writes have failed. It first
   * waits for all earlier transactions to finish, because the server may commit a transaction even
   * after its connection was closed.
   *
   * @param gone called for each job with a failed write that has since finished or now belongs to
   *     another requester
   */
  public synchronized List<List<JobEvent>> reload(Predicate<JobId> isWanted, Consumer<JobId> gone) {
    SortedMap<JobId, List<JobEvent>> histories = new TreeMap<>();
    Set<JobId> own = ConcurrentHashMap.newKeySet();
    Map<JobId, UnfinishedJob> broken = new HashMap<>(jobs);
    broken.values().removeIf(job -> !job.isBroken());
    adopt(
        false,
        batch -> {
          lease.awaitEarlierTransactions(batch);
          own.clear();
          own.addAll(ownJobs(batch));
          return own.stream()
              .filter(id -> isWanted.test(id) && findUnbroken(id).isEmpty())
              .toList();
        },
        job -> {
          histories.put(job.history().getFirst().job(), job.history());
          // The write may have failed because the job was cancelled.
          if (job.cancellation() != null && ownership != null) {
            owner().report(job.cancellation());
          }
        });
    broken.forEach(
        (id, job) -> {
          if (!own.contains(id) && jobs.remove(id, job)) {
            gone.accept(id);
          }
        });
    own.stream()
        .filter(isWanted)
        .forEach(
            id ->
                findUnbroken(id)
                    .filter(UnfinishedJob::isStored)
                    .ifPresent(job -> histories.put(id, job.history())));
    return List.copyOf(histories.values());
  }

  private Optional<UnfinishedJob> findUnbroken(JobId id) {
    return find(id).filter(job -> !job.isBroken());
  }

  private Set<JobId> ownJobs(WriteBatch batch) throws SQLException {
    return new HashSet<>(batch.query(tables.sql("own_jobs").with("owner", self), JobTables::id));
  }

  /**
   * Loads jobs into memory, oldest first, and returns their number. After a failure, the next
   * reconciliation picks up the remaining jobs.
   *
   * @param isFromQueue whether the jobs were waiting unclaimed in the store until now
   * @param source finds or claims the jobs. The writer may run it more than once
   */
  private synchronized int adopt(
      boolean isFromQueue, GroupWriter.Call<List<JobId>> source, Consumer<Recovered> receiver) {
    JobId undelivered = null;
    try {
      List<JobTables.Claimed> found = database.call(batch -> read(batch, source));
      for (JobTables.Claimed row : found) {
        List<JobEvent> history = StoreFailures.read(() -> remember(row));
        if (!history.isEmpty()) {
          undelivered = row.id();
          receiver.accept(
              isFromQueue
                  ? row.fromQueue(history, clock.instant())
                  : new Recovered(history, row.cancellation(), null));
          undelivered = null;
        }
      }
      return found.size();
    } catch (RuntimeException | VirtualMachineError failed) {
      Optional.ofNullable(undelivered).ifPresent(jobs::remove);
      compareAfterFailure();
      throw failed;
    }
  }

  private List<JobTables.Claimed> read(WriteBatch batch, GroupWriter.Call<List<JobId>> source)
      throws SQLException {
    lease.fence(batch);
    List<JobId> ids = source.runIn(batch);
    return ids.isEmpty()
        ? List.of()
        : batch.query(tables.sql("load_jobs").with("ids", ids), tables::claimed).stream()
            .sorted(Comparator.comparing(JobTables.Claimed::id))
            .toList();
  }

  /**
   * Adds a job to memory and returns its history, which is empty if the job is too corrupt to be
   * given an outcome.
   */
  private List<JobEvent> remember(JobTables.Claimed row) {
    if (find(row.id()).filter(UnfinishedJob::isRejected).isPresent()) {
      LOG.error("Job {} failed, because the store rejected its data", row.id());
      jobs.remove(row.id());
      return damagedJobs.fail(row.id(), JobTables.Fault.REJECTED);
    }
    try {
      UnfinishedJob job = JobTables.load(row);
      jobs.put(row.id(), job);
      return job.history();
    } catch (DamagedJobException damaged) {
      LOG.error(
          "Job {} is damaged in the store and cannot continue: {}", row.id(), damaged.getMessage());
      jobs.remove(row.id());
      return damagedJobs.fail(row.id(), JobTables.Fault.DAMAGED);
    }
  }

  @Override
  public void close() {
    task.close();
  }
}
