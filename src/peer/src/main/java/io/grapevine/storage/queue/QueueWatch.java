package io.grapevine.storage.queue;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;
import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.store.JobStore.Ownership;
import io.grapevine.job.JobId;
import io.grapevine.job.StartBudget;
import io.grapevine.job.WorkType;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.StoreFailures;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The background task that polls the stored queue for this requester. It {@linkplain Promotion
 * promotes} jobs that have become due, and reports the {@linkplain LaneScan lanes} to the
 * scheduler. It also passes on jobs that expired or were cancelled while waiting, because only a
 * scheduler can finish a job.
 *
 * <p>The task sleeps until the next job is due, or until an event may have unblocked a job. It also
 * polls once a second, to cope with clock jumps and lost notifications. A poll reads a few indexes,
 * and starts a write transaction only if it finds work.
 */
public final class QueueWatch implements AutoCloseable {

  private static final Duration MAX_SLEEP = Duration.ofSeconds(1);

  /** The delay between two steps of a long task, so that other work can run. */
  private static final Duration STEP_DELAY = Duration.ofMillis(2);

  /** The delay before the next poll if due jobs are locked by another transaction. */
  private static final Duration LOCKED_DELAY = Duration.ofMillis(100);

  /** The minimum interval between lane scans, as a multiple of a scan's duration. */
  private static final int SCAN_INTERVAL_FACTOR = 5;

  /**
   * Limits on the number and payload size of the expired or cancelled jobs that are loaded at a
   * time.
   */
  private static final int MAX_ENDING = 200;

  private static final long MAX_ENDING_BYTES = 8L << 20;

  private final Database database;
  private final JobTables tables;
  private final Claims claims;
  private final SqlQueues queues;
  private final InstantSource clock;
  private final LaneScan lanes;
  private final JobSignals signals;
  private final PeriodicTask task =
      new PeriodicTask("store-queue", MAX_SLEEP, () -> StoreFailures.read(this::poll));

  /** The expired or cancelled jobs that were claimed, and may not have finished yet. */
  private final Set<JobId> ending = new HashSet<>();

  /** When the lanes may be scanned again, by {@link System#nanoTime}. */
  private long scanAt = System.nanoTime();

  /** The queue state seen by the latest poll, or null if that poll left work for the next one. */
  private @Nullable QueueState exhausted;

  private volatile @Nullable Ownership ownership;

  private record QueueState(
      Instant nextDueAt,
      Instant nextExpiry,
      boolean hasEnds,
      boolean hasSuccessors,
      boolean hasCancellations,
      boolean hasArrivals) {}

  private record JobToEnd(JobId id, long bytes) {}

  public QueueWatch(
      JobTables tables, Claims claims, SqlQueues queues, SqlTreeOrder order, JobSignals signals) {
    this.database = tables.database();
    this.clock = tables.clock();
    this.tables = tables;
    this.claims = claims;
    this.queues = queues;
    this.signals = signals;
    this.lanes = new LaneScan(tables, order, claims.cursors());
  }

  public void start(Ownership owner) {
    ownership = owner;
    // The scheduler must know which queues are paused before it recovers jobs. Otherwise it would
    // expire jobs in those queues.
    reportRules(owner);
    signals.onQueueWork(task::wake);
    task.start();
  }

  /** Processes all due work, and returns the delay until the next poll. */
  private Duration poll() {
    Ownership owner = requireNonNull(ownership);
    QueueState state =
        database.query(tables.sql("queue_state"), (row, _) -> readState(row)).single();
    signals.setHasSuccessors(state.hasSuccessors() || state.hasArrivals());
    if (state.hasCancellations()) {
      claims.cancellations().forEach(owner::report);
    }
    if (!owner.mayClaim()) {
      return MAX_SLEEP;
    }
    Duration rulesIn = reportRules(owner);
    Instant now = clock.instant();
    boolean hasMore = false;
    if (state.hasEnds() || state.hasArrivals() || !state.nextDueAt().isAfter(now)) {
      hasMore = promote();
    }
    if (state.hasCancellations()) {
      hasMore |= end(cancelled());
    }
    if (!state.nextExpiry().isAfter(now)) {
      hasMore |= expire(now);
    }
    Instant next =
        min(now.plus(min(rulesIn, scan(owner))), min(state.nextDueAt(), state.nextExpiry()));
    boolean isLocked =
        state.equals(exhausted)
            && min(state.nextDueAt(), state.nextExpiry()).isBefore(now.minus(LOCKED_DELAY));
    exhausted = hasMore ? null : state;
    return hasMore
        ? STEP_DELAY
        : max(isLocked ? LOCKED_DELAY : STEP_DELAY, Duration.between(clock.instant(), next));
  }

  private boolean promote() {
    Promotion.Result result =
        database.call(batch -> new Promotion(batch, tables, clock.instant()).run());
    if (!result.filledLanes().isEmpty()) {
      lanes
          .firstJobsBeyondScanLimit(result.filledLanes())
          .forEach(job -> requireNonNull(ownership).report(new SchedulerEvent.Enqueued(job)));
      signals.wakeOtherQueues();
    }
    result.parents().forEach(signals::wakeParent);
    return result.hasMore();
  }

  private static QueueState readState(ResultSet row) throws SQLException {
    return new QueueState(
        Columns.instantOrMax(row, "next_due_at"),
        Columns.instantOrMax(row, "next_expiry"),
        row.getInt("has_ends") == 1,
        row.getBoolean("has_successors"),
        row.getBoolean("has_cancellations"),
        row.getBoolean("has_arrivals"));
  }

  /**
   * Scans the lanes unless the previous scan was too recent, and returns the delay until the next
   * scan.
   */
  private Duration scan(Ownership owner) {
    long begin = System.nanoTime();
    if (begin - scanAt < 0) {
      return Duration.ofNanos(scanAt - begin);
    }
    List<JobId> damaged = new ArrayList<>();
    owner.report(new SchedulerEvent.LanesSeen(lanes.run(damaged::add)));
    // Cap the delay, so that a single slow query does not suspend scanning for long.
    scanAt =
        begin
            + Math.min(
                SCAN_INTERVAL_FACTOR * (System.nanoTime() - begin),
                SCAN_INTERVAL_FACTOR * MAX_SLEEP.toNanos());
    if (!damaged.isEmpty()) {
      claims.claimToEnd(damaged);
    }
    return MAX_SLEEP;
  }

  /**
   * Reports to the scheduler how many jobs each queue may still start, and returns the delay until
   * any of these numbers may increase.
   */
  private Duration reportRules(Ownership owner) {
    Map<WorkType, StartBudget> startBudgets = new TreeMap<>();
    Duration soonest = MAX_SLEEP;
    for (SqlQueues.Rules rules : queues.poll()) {
      startBudgets.put(rules.type(), rules.startBudget());
      soonest = min(soonest, rules.growsIn());
    }
    owner.report(new SchedulerEvent.QueuesSeen(startBudgets));
    return soonest;
  }

  /**
   * Expires a batch of timed-out jobs, except those whose deadline is extended by a queue pause.
   * Returns whether it made progress.
   */
  private boolean expire(Instant now) {
    // Run this on the writer, whose planner settings keep PostgreSQL from sorting all expired jobs
    // when it has no statistics.
    Sql expired = tables.sql("expired_jobs").with("now", now).with("limit", MAX_ENDING);
    List<JobToEnd> found = database.call(batch -> batch.query(expired, QueueWatch::jobToEnd));
    List<JobId> ids = found.stream().map(JobToEnd::id).toList();
    Sql postpone = tables.sql("postpone_expiry").with("now", now).with("ids", ids);
    Set<JobId> postponed = Set.copyOf(database.call(batch -> batch.query(postpone, JobTables::id)));
    return end(found.stream().filter(job -> !postponed.contains(job.id())).toList())
        || !postponed.isEmpty();
  }

  private List<JobToEnd> cancelled() {
    return database
        .query(tables.sql("cancelled_jobs").with("limit", MAX_ENDING), QueueWatch::jobToEnd)
        .list();
  }

  private static JobToEnd jobToEnd(ResultSet row, int number) throws SQLException {
    return new JobToEnd(Columns.job(row, "id"), row.getLong("content_size"));
  }

  /**
   * Claims a batch of the given jobs so that the scheduler can finish them. Returns whether to poll
   * again immediately.
   */
  private boolean end(List<JobToEnd> found) {
    ending.removeIf(job -> !claims.has(job));
    List<JobId> next = new ArrayList<>();
    long bytes = 0;
    for (JobToEnd job : found) {
      if (ending.size() < MAX_ENDING && bytes < MAX_ENDING_BYTES) {
        next.add(job.id());
        ending.add(job.id());
        bytes += job.bytes();
      }
    }
    return next.isEmpty() ? !found.isEmpty() : claims.claimToEnd(next) > 0;
  }

  @Override
  public void close() {
    task.close();
  }
}
