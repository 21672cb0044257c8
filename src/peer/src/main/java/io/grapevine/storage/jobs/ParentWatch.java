package io.grapevine.storage.jobs;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.files.DiskFullException;
import io.grapevine.job.JobId;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.scheduler.StalledTrees;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Write;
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
 * The task that finds the parents with a step to take, and lets a few of them take it at a time. So
 * one that joins gigabytes holds up no other.
 */
final class ParentWatch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ParentWatch.class);

  /** The notification that makes the other requesters look at once. */
  private static final String HINT = "parents";

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_AT_ONCE = 4;

  /** The delay between two steps of one parent, in which the ends of its children gather. */
  private static final Duration STEP_DELAY = Duration.ofMillis(20);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

  private final ParentStep.Context context;
  private final PeriodicTask task = PeriodicTask.every(INTERVAL, "store-parents", this::look);
  private final ExecutorService threads =
      Executors.newFixedThreadPool(
          MAX_AT_ONCE, Thread.ofPlatform().name("store-parent-", 1).daemon().factory());

  /** The parents that take a step, wait for one, or rest after one. */
  private final Set<JobId> busy = ConcurrentHashMap.newKeySet();

  /** The parents whose latest step has failed, which was logged. */
  private final Set<JobId> failing = ConcurrentHashMap.newKeySet();

  /** Since when each step of a parent has failed for lack of room. */
  private final Map<JobId, Instant> withoutRoom = new ConcurrentHashMap<>();

  ParentWatch(ParentStep.Context context) {
    this.context = context;
  }

  void start() {
    context.database().notifications().subscribe(HINT, task::wake);
    task.start();
  }

  /** Lets all requesters look, because this parent or any may have a step to take. */
  void wake(@Nullable JobId parent) {
    if (parent == null || !busy.contains(parent)) {
      task.wake();
      context.database().notifications().publish(HINT);
    }
  }

  private void look() {
    Instant now = context.clock().instant();
    Sql due =
        context
            .trees()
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
    Instant stalledAt = requireNonNullElse(withoutRoom.remove(parent), now);
    try {
      ParentStep.takeStep(context, parent, stalledAt.plus(StalledTrees.PATIENCE).isBefore(now));
      failing.remove(parent);
      delay = STEP_DELAY;
    } catch (ParentStep.OvertakenException _) {
      delay = STEP_DELAY;
    } catch (IOException | RuntimeException failure) {
      Cause obstacle = obstacle(parent, failure);
      if (obstacle == Cause.DISK_FULL) {
        withoutRoom.put(parent, stalledAt);
      }
      if (failing.add(parent) && !task.isClosed()) {
        LOG.warn("Job {} cannot go on with its children now, and keeps trying", parent, failure);
      }
      // It goes behind the others, which may be the deletions that make room for it.
      Instant again = context.clock().instant().plus(delay);
      Write block =
          batch ->
              batch.execute(
                  context
                      .trees()
                      .sql("block_parent")
                      .with("wake_at", again)
                      .with("obstacle", obstacle)
                      .with("job", parent));
      var _ = context.database().writer().submit(block);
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
      return context.tables().order.stepRanOutOfSpace(parent);
    }
    return context.tables().files.areInBucket() && isCausedBy(IOException.class, failure)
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
