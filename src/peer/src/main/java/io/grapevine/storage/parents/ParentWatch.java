package io.grapevine.storage.parents;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.files.DiskFullException;
import io.grapevine.job.JobId;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.scheduler.market.StalledTrees;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Sql;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background task that finds parents with a pending step and runs those steps. Several steps
 * run concurrently, so a parent that joins gigabytes of results does not block the others.
 */
public final class ParentWatch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ParentWatch.class);

  /** The notification that makes the other requesters poll immediately. */
  private static final String HINT = "parents";

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_CONCURRENT_STEPS = 4;

  /**
   * The delay between two steps of one parent, so that finished children are counted in batches.
   */
  private static final Duration STEP_DELAY = Duration.ofMillis(20);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

  private final ParentStep.Context context;
  private final PeriodicTask task = PeriodicTask.every(INTERVAL, "store-parents", this::poll);
  private final ExecutorService threads =
      Executors.newFixedThreadPool(
          MAX_CONCURRENT_STEPS, Thread.ofPlatform().name("store-parent-", 1).daemon().factory());

  /** The parents whose step is queued or running, or that are in the delay after a step. */
  private final Set<JobId> busy = ConcurrentHashMap.newKeySet();

  /**
   * The parents whose latest step has failed. Used to log only the first of consecutive failures.
   */
  private final Set<JobId> failing = ConcurrentHashMap.newKeySet();

  /** For each parent that is out of disk space, the time at which its steps started to fail. */
  private final Map<JobId, Instant> outOfSpaceSince = new ConcurrentHashMap<>();

  public ParentWatch(ParentStep.Context context) {
    this.context = context;
  }

  public void start() {
    context.queue().signals().onParentWork(this::wake);
    context.database().notifications().subscribe(HINT, task::wake);
    task.start();
  }

  /**
   * Wakes this task on all requesters, because the given parent (or any parent, if null) may have a
   * pending step.
   */
  private void wake(@Nullable JobId parent) {
    if (parent == null || !busy.contains(parent)) {
      task.wake();
      context.database().notifications().publish(HINT);
    }
  }

  private void poll() {
    Instant now = context.clock().instant();
    Sql due =
        context
            .sql("due_parents")
            .with("now", now)
            .with("self", context.self())
            .with("now_millis", now.toEpochMilli());
    for (JobId parent : context.trees().scan(due, JobTables::id)) {
      if (!task.isClosed() && busy.add(parent)) {
        threads.execute(() -> takeStep(parent));
      }
    }
  }

  private void takeStep(JobId parent) {
    Duration delay = RETRY_DELAY;
    Instant now = context.clock().instant();
    Instant stalledAt = requireNonNullElse(outOfSpaceSince.remove(parent), now);
    try {
      ParentStep.takeStep(
          context, parent, stalledAt.plus(StalledTrees.STALL_TIMEOUT).isBefore(now));
      failing.remove(parent);
      delay = STEP_DELAY;
    } catch (ParentStep.VersionConflictException _) {
      delay = STEP_DELAY;
    } catch (IOException | RuntimeException failure) {
      Cause obstacle = obstacle(parent, failure);
      if (obstacle == Cause.DISK_FULL) {
        outOfSpaceSince.put(parent, stalledAt);
      }
      if (failing.add(parent) && !task.isClosed()) {
        LOG.warn(
            "Job {} cannot go on processing its children; will keep retrying", parent, failure);
      }
      // Reschedule this parent after the others, whose steps may delete children and free the space
      // that it needs.
      Instant again = context.clock().instant().plus(delay);
      Sql block =
          context
              .sql("block_parent")
              .with("wake_at", again)
              .with("obstacle", obstacle)
              .with("job", parent);
      var _ = context.database().writer().submit(batch -> batch.execute(block));
    } finally {
      CompletableFuture.delayedExecutor(delay.toMillis(), TimeUnit.MILLISECONDS)
          .execute(
              () -> {
                busy.remove(parent);
                task.wake();
              });
    }
  }

  private Cause obstacle(JobId parent, Exception failure) {
    if (isCausedBy(DiskFullException.class, failure)) {
      return context.queue().order().stepRanOutOfSpace(parent);
    }
    return context.tables().files().areInBucket() && isCausedBy(IOException.class, failure)
        ? Cause.BUCKET
        : Cause.STORE;
  }

  private static boolean isCausedBy(Class<?> type, @Nullable Throwable failure) {
    return failure != null && (type.isInstance(failure) || isCausedBy(type, failure.getCause()));
  }

  @Override
  public void close() {
    task.close();
    threads.shutdownNow();
  }
}
