package io.grapevine.run.awake;

import io.grapevine.coordination.monitoring.Finding;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the machine awake while it works, and not longer.
 *
 * <p>It polls the worker every five seconds, so a job costs nothing here. The {@link WakeLock} is
 * acquired when two polls in a row find work, and released when three find none. A short job thus
 * never starts a process, and a sweep of many starts one. If no lock is to be had, the machine may
 * sleep, and requesters treat that like any other loss of a worker.
 */
public final class SleepInhibitor implements Finding.Check, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SleepInhibitor.class);

  private static final String SUBJECT = "sleep";
  private static final int POLL_SECONDS = 5;
  private static final int BUSY_POLLS = 2;
  private static final int IDLE_POLLS = 3;

  private final BooleanSupplier isWorking;
  private final List<WakeLock> locks;

  /** The fields below are confined to this executor's single thread. */
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("grapevine-awake").factory());

  private long busyPolls;
  private long idlePolls;
  private boolean isWanted;
  private @Nullable Runnable release;

  /** The result of the latest try to get a lock. */
  private Finding finding = Finding.ok(SUBJECT, "Grapevine does not keep this system awake.");

  SleepInhibitor(BooleanSupplier isWorking, List<WakeLock> locks) {
    this.isWorking = isWorking;
    this.locks = locks;
  }

  /**
   * Begins to watch a worker.
   *
   * @param isWorking must not block
   */
  public static SleepInhibitor start(BooleanSupplier isWorking) {
    SleepInhibitor inhibitor = new SleepInhibitor(isWorking, WakeLock.ofThisSystem());
    Future<?> _ =
        inhibitor.thread.scheduleWithFixedDelay(
            inhibitor::poll, POLL_SECONDS, POLL_SECONDS, TimeUnit.SECONDS);
    return inhibitor;
  }

  void poll() {
    boolean isBusy = isWorking.getAsBoolean();
    busyPolls = isBusy ? busyPolls + 1 : 0;
    idlePolls = isBusy ? 0 : idlePolls + 1;
    if (!isWanted && busyPolls >= BUSY_POLLS) {
      isWanted = true;
      acquire();
    } else if (isWanted && idlePolls >= IDLE_POLLS) {
      isWanted = false;
      release();
    }
  }

  private void acquire() {
    for (WakeLock lock : locks) {
      try {
        release = lock.acquire();
        finding =
            Finding.ok(SUBJECT, "While this machine works, it asks not to sleep: " + lock.name());
        return;
      } catch (IOException refused) {
        // Servers and containers never sleep and often have no such lock, so this is no warning.
        finding =
            Finding.note(
                SUBJECT,
                "Nothing keeps this machine awake while it works (%s: %s)."
                    .formatted(lock.name(), refused.getMessage()),
                "If it sleeps when it is not used, switch that off in its power settings.");
      }
    }
    LOG.debug("{}", finding.message());
  }

  private void release() {
    if (release != null) {
      release.run();
      release = null;
    }
  }

  /** Tries to get a lock, unless one is held. */
  @Override
  public List<Finding> examine() {
    return CompletableFuture.supplyAsync(this::probe, thread).join();
  }

  private List<Finding> probe() {
    if (release == null) {
      acquire();
    }
    if (!isWanted) {
      release();
    }
    return List.of(finding);
  }

  @Override
  public void close() {
    if (!thread.isShutdown()) {
      thread.execute(this::release);
      thread.shutdown();
    }
  }
}
