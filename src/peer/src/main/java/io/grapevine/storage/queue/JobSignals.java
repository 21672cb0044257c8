package io.grapevine.storage.queue;

import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.storage.maintenance.Maintenance;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.rows.SqlCallbackStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Wakes the background tasks that a committed change concerns, on this requester and on the others.
 * A lost signal only causes a delay, because each task also polls. Thread-safe.
 */
public final class JobSignals {
  /** The notification that makes the other requesters poll their queue immediately. */
  private static final String HINT = "queue";

  private final Database database;
  private final JobTables tables;
  private final Maintenance maintenance;
  private final SqlCallbackStore callbacks;
  private volatile Runnable queue = () -> {};
  private volatile Consumer<@Nullable JobId> parents = _ -> {};
  private final Write findEnds = this::findEnds;
  private volatile boolean hasSuccessors;

  /** Whether the latest commit of outcomes finished a job that other jobs wait for. */
  private volatile boolean hasEnds;

  public JobSignals(JobTables tables, Maintenance maintenance, SqlCallbackStore callbacks) {
    this.database = tables.database();
    this.tables = tables;
    this.maintenance = maintenance;
    this.callbacks = callbacks;
  }

  void onQueueWork(Runnable listener) {
    queue = listener;
    database.notifications().subscribe(HINT, listener);
  }

  /** The listener gets the parent that may have a pending step, or null if that may be any. */
  public void onParentWork(Consumer<@Nullable JobId> listener) {
    parents = listener;
  }

  /** Makes all requesters poll the store immediately. */
  public void wake() {
    wakeParent(null);
    wakeQueue();
  }

  public void wakeParent(@Nullable JobId parent) {
    parents.accept(parent);
  }

  public void wakeQueue() {
    queue.run();
    wakeOtherQueues();
  }

  void wakeOtherQueues() {
    database.notifications().publish(HINT);
  }

  /** Records whether any job waits for a predecessor. If none does, outcomes need no check. */
  void setHasSuccessors(boolean value) {
    hasSuccessors = value;
  }

  /** Signals that a new job has been committed. */
  public void stored(JobSpec job, boolean needsPromotion) {
    maintenance.counts().changed(job, 1);
    waits(needsPromotion);
    announce(job.id());
  }

  /**
   * Signals that a job has entered the queue. The local queue is polled only if the job needs
   * promotion, because otherwise the local scheduler already knows about it.
   */
  public void waits(boolean needsPromotion) {
    if (needsPromotion) {
      wakeQueue();
    } else {
      wakeOtherQueues();
    }
  }

  /** Notifies the other requesters on this store that a job's history has changed. */
  public void announce(JobId job) {
    database.notifications().publish(job.toString());
  }

  /**
   * Called in each transaction that stores an outcome, to check whether any waiting jobs are
   * affected.
   */
  public void concluding(WriteBatch batch) {
    if (hasSuccessors) {
      batch.afterRows(findEnds);
    }
  }

  private void findEnds(WriteBatch batch) throws SQLException {
    hasEnds = batch.exists(tables.sql("has_ends"));
  }

  /** Notifies the dependent components that a job's outcome has been committed. */
  public void concluded(Job job) {
    Optional.ofNullable(job.spec().parent()).ifPresent(this::wakeParent);
    if ((hasSuccessors && hasEnds) || job.spec().options().concurrency() != null) {
      queue.run();
    }
    maintenance.counts().changed(job.spec(), -1);
    maintenance.recordGrowth(job);
    if (job.status().isDead()) {
      maintenance.counts().deadJobsChanged();
    }
    if (job.spec().options().callback() != null) {
      callbacks.added();
    }
  }
}
