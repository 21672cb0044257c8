package io.grapevine.storage.jobs;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;
import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.store.JobStore.Ownership;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.StartBudget;
import io.grapevine.job.WorkType;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The task that watches the queue in the store for this requester. It {@linkplain Promotion
 * promotes} jobs that have become due, shows the scheduler the {@linkplain LaneScan lanes}, and
 * hands it the jobs that have expired or were cancelled while they waited, since only a scheduler
 * can end a job.
 *
 * <p>It sleeps until the next job is due, or until something happens that may free one. It also
 * polls once a second, which covers a clock that jumps and a notification that is lost. A poll is a
 * read of a few indexes, and only if it finds work does a transaction follow.
 */
final class QueueWatch implements AutoCloseable {

  /** The notification that makes the other requesters poll at once. */
  private static final String HINT = "queue";

  private static final Duration MAX_SLEEP = Duration.ofSeconds(1);

  /** The pause between two steps of a long task, which leaves room for other work. */
  private static final Duration STEP_DELAY = Duration.ofMillis(2);

  /** The pause when what is due cannot be done, because another transaction has locked its rows. */
  private static final Duration LOCKED_DELAY = Duration.ofMillis(100);

  /** Scans of the lanes take at most one part of the time in so many. */
  private static final int SCAN_PARTS = 5;

  /** So many jobs, and bytes of payloads, are in memory at once only to be ended. */
  private static final int MAX_ENDING = 200;

  private static final long MAX_ENDING_BYTES = 8L << 20;

  private final Database database;
  private final JobTables tables;
  private final Claims claims;
  private final SqlQueues queues;
  private final InstantSource clock;
  private final LaneScan lanes;
  private final Consumer<JobId> wakeParent;
  private final PeriodicTask task =
      new PeriodicTask("store-queue", MAX_SLEEP, () -> StoreFailures.read(this::poll));

  /** The jobs that were claimed to be ended, and may not have ended yet. */
  private final Set<JobId> ending = new HashSet<>();

  /** When the lanes may be scanned again, by {@link System#nanoTime}. */
  private long scanAt = System.nanoTime();

  /** What the latest poll has seen, if it did all that it could. */
  private @Nullable Look exhausted;

  private final Write findEnds = this::findEnds;

  private volatile boolean hasSuccessors;

  /** Whether the latest commit with outcomes has ended a job that others wait for. */
  private volatile boolean hasEnds;

  private volatile @Nullable Ownership ownership;

  private record Look(
      Instant nextDueAt,
      Instant nextExpiry,
      boolean hasEnds,
      boolean hasSuccessors,
      boolean hasCancellations,
      boolean hasArrivals) {}

  private record Doomed(JobId id, long bytes) {}

  QueueWatch(
      Database database,
      JobTables tables,
      Claims claims,
      SqlQueues queues,
      InstantSource clock,
      Consumer<JobId> wakeParent) {
    this.wakeParent = wakeParent;
    this.queues = queues;
    this.database = database;
    this.tables = tables;
    this.claims = claims;
    this.clock = clock;
    this.lanes = new LaneScan(tables, database, claims.cursors());
  }

  void start(Ownership owner) {
    ownership = owner;
    // The scheduler must know of a pause before it recovers jobs, or it would let them expire.
    reportRules(owner);
    database.notifications().subscribe(HINT, task::wake);
    task.start();
  }

  /** Lets all requesters on this store look at once. */
  void wake() {
    task.wake();
    wakeOthers();
  }

  /** Tells the other requesters of due jobs that the own scheduler knows of already. */
  void wakeOthers() {
    database.notifications().publish(HINT);
  }

  /** Notes that a transaction stores an outcome. */
  void concluding(WriteBatch batch) {
    if (hasSuccessors) {
      batch.afterRows(findEnds);
    }
  }

  private void findEnds(WriteBatch batch) throws SQLException {
    hasEnds = batch.exists(tables.sql("has_ends"));
  }

  /** Looks at once after a job's outcome is durable, if other jobs may be waiting for that job. */
  void concluded(JobSpec job) {
    if ((hasSuccessors && hasEnds) || job.options().concurrency() != null) {
      task.wake();
    }
  }

  /** Does what is due, and returns the time until the next poll. */
  private Duration poll() {
    Ownership owner = requireNonNull(ownership);
    Look look = database.query(tables.sql("look"), (row, _) -> look(row)).single();
    hasSuccessors = look.hasSuccessors() || look.hasArrivals();
    if (look.hasCancellations()) {
      claims.cancellations().forEach(owner::report);
    }
    if (!owner.takesOver()) {
      return MAX_SLEEP;
    }
    Duration rulesIn = reportRules(owner);
    Instant now = clock.instant();
    boolean hasMore = false;
    if (look.hasEnds() || look.hasArrivals() || !look.nextDueAt().isAfter(now)) {
      hasMore = promote();
    }
    if (look.hasCancellations()) {
      hasMore |= end(cancelled());
    }
    if (!look.nextExpiry().isAfter(now)) {
      hasMore |= expire(now);
    }
    Instant next =
        min(now.plus(min(rulesIn, scan(owner))), min(look.nextDueAt(), look.nextExpiry()));
    boolean isLocked =
        look.equals(exhausted)
            && min(look.nextDueAt(), look.nextExpiry()).isBefore(now.minus(LOCKED_DELAY));
    exhausted = hasMore ? null : look;
    return hasMore
        ? STEP_DELAY
        : max(isLocked ? LOCKED_DELAY : STEP_DELAY, Duration.between(clock.instant(), next));
  }

  private boolean promote() {
    GroupWriter.Call<Promotion.Result> pass =
        batch -> new Promotion(batch, tables, clock.instant()).run();
    Promotion.Result result = StoreFailures.join(database.writer().call(pass));
    if (!result.filledLanes().isEmpty()) {
      lanes
          .firstJobsOutOfSight(result.filledLanes())
          .forEach(job -> requireNonNull(ownership).report(new SchedulerEvent.Enqueued(job)));
      wakeOthers();
    }
    result.parents().forEach(wakeParent);
    return result.hasMore();
  }

  private static Look look(ResultSet row) throws SQLException {
    return new Look(
        time(row, "next_due_at"),
        time(row, "next_expiry"),
        row.getInt("has_ends") == 1,
        row.getBoolean("has_successors"),
        row.getBoolean("has_cancellations"),
        row.getBoolean("has_arrivals"));
  }

  /** Reads a time that is null if it never comes. */
  static Instant time(ResultSet row, String column) throws SQLException {
    long nanos = row.getLong(column);
    return row.wasNull() ? Instant.MAX : Instant.EPOCH.plusNanos(nanos);
  }

  /**
   * Scans the lanes unless it is too soon, and returns the time until that should be done again.
   */
  private Duration scan(Ownership owner) {
    long begin = System.nanoTime();
    if (begin - scanAt < 0) {
      return Duration.ofNanos(scanAt - begin);
    }
    List<JobId> damaged = new ArrayList<>();
    owner.report(new SchedulerEvent.LanesSeen(lanes.run(damaged::add)));
    // One slow answer of the database must not stop the scans for long.
    scanAt =
        begin
            + Math.min(SCAN_PARTS * (System.nanoTime() - begin), SCAN_PARTS * MAX_SLEEP.toNanos());
    if (!damaged.isEmpty()) {
      claims.claimToEnd(damaged);
    }
    return MAX_SLEEP;
  }

  /** Shows the scheduler what the queues allow, and returns the time until that may be more. */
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
   * Ends some jobs whose time is over, unless a pause has given them more. Returns whether there
   * were any.
   */
  private boolean expire(Instant now) {
    // Without statistics, only the planner settings of the writer keep PostgreSQL from sorting all
    // expired jobs.
    GroupWriter.Call<List<Doomed>> find =
        batch ->
            batch.query(
                tables.sql("expired_jobs").with("now", now).with("limit", MAX_ENDING),
                QueueWatch::doomed);
    List<Doomed> found = StoreFailures.join(database.writer().call(find));
    List<JobId> ids = found.stream().map(Doomed::id).toList();
    GroupWriter.Call<List<JobId>> postpone =
        batch ->
            batch.query(
                tables.sql("postpone_expiry").with("now", now).with("ids", ids), JobTables::id);
    Set<JobId> spared = Set.copyOf(StoreFailures.join(database.writer().call(postpone)));
    return end(found.stream().filter(job -> !spared.contains(job.id())).toList())
        || !spared.isEmpty();
  }

  private List<Doomed> cancelled() {
    return database
        .query(tables.sql("cancelled_jobs").with("limit", MAX_ENDING), QueueWatch::doomed)
        .list();
  }

  private static Doomed doomed(ResultSet row, int number) throws SQLException {
    return new Doomed(Columns.job(row, "id"), row.getLong("content_size"));
  }

  /** Claims some of these jobs, and returns whether to look for more at once. */
  private boolean end(List<Doomed> found) {
    ending.removeIf(job -> !claims.has(job));
    List<JobId> next = new ArrayList<>();
    long bytes = 0;
    for (Doomed job : found) {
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
