package io.grapevine.storage.jobs;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.JobJournal.Ownership;
import io.grapevine.coordination.ScheduledJobs;
import io.grapevine.coordination.ScheduledJobs.Hold;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.Comparables;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Write;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * The thread that passes scheduled jobs to the scheduler when they are due, together with the
 * stored cancellations. {@link ReleasePass} decides which jobs those are.
 *
 * <p>The thread sleeps until the next job is due, or until something happens that may free one. It
 * also polls once a second, which covers a wall clock that jumps and a notification that is lost. A
 * poll is one read of a few indexes, and only if it finds work does a transaction follow.
 */
final class Releaser implements ScheduledJobs, AutoCloseable {
  /** The notification that makes the other requesters poll at once. */
  private static final String HINT = "scheduled";

  private static final Duration SLEEP_MAX = Duration.ofSeconds(1);

  /** The pause while due jobs wait for room in the queue. */
  private static final Duration BACKLOG_PAUSE = Duration.ofMillis(100);

  private static final Duration WRITE_LIMIT = Duration.ofSeconds(60);

  private static final String LOOK =
      "SELECT (SELECT min(due_at) FROM jobs WHERE waits_for = 'TIME'), "
          + ReleasePass.HAS_WORK
          + ", EXISTS (SELECT 1 FROM job_predecessors), EXISTS (SELECT 1 FROM job_cancellations)";

  private final PeerId self;
  private final Database database;
  private final Lease lease;
  private final Journal journal;
  private final InstantSource clock;
  private final ScheduledCounts counts;
  private final PeriodicTask task = new PeriodicTask("store-releaser", SLEEP_MAX, this::poll);

  /** Jobs whose claim was written, though perhaps not committed, in the order of their release. */
  private final Set<JobId> claims = Collections.synchronizedSet(new LinkedHashSet<>());

  /**
   * Whether a failed pass may still be committed by the server. Confined to the releaser's thread.
   */
  private boolean mayCommitLate;

  private volatile boolean hasSuccessors;

  private volatile @Nullable Ownership owner;

  /** What the releaser needs from its journal. */
  interface Journal {
    /** The capacity that remains, given the released jobs that are already in memory. */
    QueueRoom room();

    /** Loads a job into memory; empty if it is not an unfinished job of this requester. */
    List<JobEvent> loadIfOwn(JobId job);
  }

  private record Look(
      @Nullable Instant nextDueAt,
      boolean hasWork,
      boolean hasSuccessors,
      boolean hasCancellations) {}

  Releaser(PeerId self, Database database, Lease lease, Journal journal, InstantSource clock) {
    this.self = self;
    this.database = database;
    this.lease = lease;
    this.journal = journal;
    this.clock = clock;
    this.counts = new ScheduledCounts(database.reads());
  }

  void start(Ownership ownership) {
    database
        .notifications()
        .subscribe(
            hint -> {
              if (hint.equals(HINT)) {
                counts.changed();
                task.wake();
              }
            });
    owner = ownership;
    task.start();
  }

  /** A job has entered the store as scheduled, at its submission or for its backoff. */
  void scheduled(JobSpec job) {
    counts.add(job.client());
    wake();
  }

  /**
   * Wakes the releaser after a job's outcome is durable, if other jobs may be waiting for that job.
   */
  void concluded(JobSpec job) {
    if (hasSuccessors || job.options().concurrency() != null) {
      task.wake();
    }
  }

  /** Wakes the releasers of all requesters on this store. */
  void wake() {
    task.wake();
    database.notifications().publish(HINT);
  }

  private Duration poll() {
    return lease.isLost() ? SLEEP_MAX : JournalFailures.read(() -> look(requireNonNull(owner)));
  }

  /** Polls the store, releases what is due, and returns the time until the next poll. */
  private Duration look(Ownership ownership) {
    Look look = database.reads().sql(LOOK).query((row, _) -> look(row)).single();
    hasSuccessors = look.hasSuccessors();
    if (look.hasCancellations()) {
      Cancellations.pendingAt(self, database.reads()).forEach(ownership::cancel);
    }
    deliverClaims(ownership);
    if (!ownership.takesOver()) {
      return SLEEP_MAX;
    }
    counts.refresh();
    Duration untilDue =
        look.nextDueAt() == null ? SLEEP_MAX : Duration.between(clock.instant(), look.nextDueAt());
    if (!look.hasWork() && untilDue.isPositive()) {
      return Comparables.min(untilDue, SLEEP_MAX);
    }
    boolean hasMore = pass();
    deliverClaims(ownership);
    return hasMore ? Duration.ofMillis(1) : BACKLOG_PAUSE;
  }

  private static Look look(ResultSet row) throws SQLException {
    long dueAt = row.getLong(1);
    return new Look(
        row.wasNull() ? null : Instant.EPOCH.plusNanos(dueAt),
        row.getBoolean(2),
        row.getBoolean(3),
        row.getBoolean(4));
  }

  private boolean pass() {
    AtomicBoolean hasMore = new AtomicBoolean();
    Write pass =
        batch -> {
          lease.fence(batch);
          hasMore.set(
              new ReleasePass(batch, self, clock.instant(), claims::add)
                  .run(database.dialect(), journal.room()));
        };
    try {
      database.writer().submit(pass).join();
    } catch (CompletionException failed) {
      mayCommitLate = true;
      throw JournalFailures.journalException(failed);
    }
    return hasMore.get();
  }

  /**
   * Passes the claimed jobs to the scheduler. A job that cannot be read now is retried at the next
   * poll.
   */
  private void deliverClaims(Ownership ownership) {
    if (claims.isEmpty()) {
      return;
    }
    if (mayCommitLate) {
      JournalFailures.await(database.writer().submit(lease::outwait), WRITE_LIMIT);
      mayCommitLate = false;
    }
    counts.changed();
    Map<JobId, CancelRequested> cancellations = new HashMap<>();
    Cancellations.pendingAt(self, database.reads())
        .forEach(one -> cancellations.put(one.job(), one));
    for (JobId job : List.copyOf(claims)) {
      List<JobEvent> history = journal.loadIfOwn(job);
      if (!history.isEmpty()) {
        ownership.released(history, cancellations.get(job));
      }
      claims.remove(job);
    }
  }

  @Override
  public Optional<Hold> hold(JobId job) {
    JdbcClient reads = database.reads();
    byte[] id = Columns.id(job);
    Supplier<List<JobId>> predecessors =
        () ->
            reads
                .sql("SELECT predecessor FROM job_predecessors WHERE job = ? ORDER BY predecessor")
                .param(id)
                .query((row, _) -> Columns.job(row.getBytes(1)))
                .list();
    List<JobId> unfinished = JournalFailures.read(predecessors);
    return JournalFailures.read(
        () ->
            reads
                .sql("SELECT waits_for, due_at FROM jobs WHERE id = ? AND waits_for IS NOT NULL")
                .param(id)
                .query(
                    (row, _) ->
                        new Hold(
                            Reason.valueOf(row.getString(1)),
                            Instant.EPOCH.plusNanos(row.getLong(2)),
                            unfinished))
                .optional());
  }

  @Override
  public Optional<CancelRequested> cancellation(JobId job) {
    return JournalFailures.read(() -> Cancellations.of(job, database.reads()));
  }

  @Override
  public long count() {
    return counts.total();
  }

  @Override
  public long count(String client) {
    return counts.of(client);
  }

  @Override
  public Map<WorkType, Long> dueByType() {
    return counts.dueByType();
  }

  @Override
  public void close() {
    task.close();
  }
}
