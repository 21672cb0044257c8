package io.grapevine.work.runner;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.JobRunner.RunListener;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Progress;
import io.grapevine.job.TraceParent;
import io.grapevine.job.WorkType;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of a handler. Its lock ensures that progress is reported before the end, that the end is
 * reported once, and that an interrupt reaches only the handler.
 */
final class HandlerRun {
  private static final Logger LOG = LoggerFactory.getLogger(HandlerRun.class);

  private final StartRun start;
  private final RunListener listener;
  private final ScheduledExecutorService timer;
  private final long progressIntervalNanos;
  private volatile long startedNanos = System.nanoTime();
  private volatile boolean awaitsTurn;
  private final CountDownLatch reported = new CountDownLatch(1);
  private volatile Optional<TraceParent> trace = Optional.empty();

  private final List<Future<?>> scheduled = new ArrayList<>();
  private @Nullable Thread working;
  private @Nullable RunResult stopReason;
  private boolean over;

  private boolean hasReturned;
  private int latestPercent;
  private @Nullable Progress withheld;
  private boolean releaseDue;
  private long progressNotBefore = startedNanos;

  HandlerRun(
      StartRun start, RunListener listener, ScheduledExecutorService timer, RunnerConfig config) {
    this.start = start;
    this.listener = listener;
    this.timer = timer;
    this.progressIntervalNanos = TimeUnit.NANOSECONDS.convert(config.progressInterval());
  }

  StartRun start() {
    return start;
  }

  Assignment assignment() {
    return start.assignment();
  }

  WorkType type() {
    return start.type();
  }

  Content payload() {
    return start.payload();
  }

  /** Stops the run's clock while it waits, and then restarts it at zero. */
  void awaitTurn(CountDownLatch turn) throws InterruptedException {
    awaitsTurn = true;
    try {
      turn.await();
    } finally {
      startedNanos = System.nanoTime();
      awaitsTurn = false;
    }
  }

  Duration timeLeft() {
    return Duration.ofNanos(
        Math.max(0, TimeUnit.NANOSECONDS.convert(start.limit()) - elapsed().toNanos()));
  }

  Duration elapsed() {
    return Duration.ofNanos(awaitsTurn ? 0 : Math.max(0, System.nanoTime() - startedNanos));
  }

  /** Sets the run's trace context. Called before the handler starts. */
  void tracedAs(Optional<TraceParent> parent) {
    trace = parent;
  }

  Optional<TraceParent> trace() {
    return trace;
  }

  synchronized boolean isCancelled() {
    return over || stopReason != null;
  }

  /** Registers the current thread as the handler's. Returns false if the run is already stopped. */
  synchronized boolean enter() {
    if (isCancelled()) {
      return false;
    }
    working = Thread.currentThread();
    return true;
  }

  /** Records that the handler has returned, so that a later stop does not interrupt its thread. */
  synchronized void leave() {
    working = null;
  }

  /**
   * Interrupts the handler. Returns false if the run has already been stopped or has ended.
   *
   * @param reason the result that is reported in place of what the handler returns
   */
  synchronized boolean stop(RunResult reason) {
    if (isCancelled()) {
      return false;
    }
    stopReason = reason;
    if (working != null) {
      working.interrupt();
    }
    return true;
  }

  /**
   * Like {@link #stop}, unless the handler has returned in time. Saving its result does not count
   * towards the timeout.
   */
  synchronized boolean timeOut() {
    Failure reason =
        Failure.transientFailure(
            FailureCode.DEADLINE_EXCEEDED, "the run did not finish within " + start.limit());
    return !hasReturned && stop(new RunResult.Failed(reason));
  }

  /**
   * Called on the handler's thread after it returns normally. A handler that watches {@link
   * #timeLeft} can give up before the timer fires, so this checks the time too.
   *
   * @throws InterruptedException if the run was stopped first. The handler may then have returned
   *     partial work, so its result is discarded
   */
  synchronized void returned() throws InterruptedException {
    if (timeLeft().isZero()) {
      var _ = timeOut();
    }
    hasReturned = true;
    if (isCancelled()) {
      Thread.interrupted();
      throw new InterruptedException();
    }
  }

  /** Notifies the client if the handler is still running after its timeout. */
  synchronized void reportIfOverdue() {
    if (!over) {
      report(
          new Progress(
              latestPercent,
              "The attempt is overdue. Its handler was interrupted, and has not returned yet."));
    }
  }

  /** Captures the handler's current stack trace as an exception, for logging. */
  synchronized Throwable position() {
    Throwable position = new IllegalStateException("current stack trace of the handler");
    position.setStackTrace(working == null ? new StackTraceElement[0] : working.getStackTrace());
    return position;
  }

  /** Schedules an action, which is cancelled if the run ends first. */
  synchronized void schedule(Runnable action, Duration delay) {
    if (!over) {
      scheduled.add(
          timer.schedule(action, TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS));
    }
  }

  /**
   * Ends the run and reports its result. A stopped run is reported with the stop reason, plus the
   * handler's stack trace if there is one. Returns false and reports nothing if the run has already
   * ended.
   */
  boolean end(RunResult byHandler) {
    RunResult ending = settle(byHandler);
    if (ending == null) {
      return false;
    }
    try {
      switch (ending) {
        case RunResult.Completed(var result, var usage) ->
            listener.completed(assignment(), result, usage);
        case RunResult.Failed(var failure) -> listener.failed(assignment(), failure);
      }
    } catch (RuntimeException e) {
      LOG.error("The listener failed to handle the completion of {}", assignment(), e);
    } finally {
      reported.countDown();
    }
    return true;
  }

  private synchronized @Nullable RunResult settle(RunResult byHandler) {
    if (over) {
      return null;
    }
    over = true;
    scheduled.forEach(action -> action.cancel(false));
    if (stopReason instanceof RunResult.Failed(Failure reason)
        && byHandler instanceof RunResult.Failed(Failure own)) {
      // A handler that hands its job back knows that the job was not to blame for the timeout.
      if (reason.code() == FailureCode.DEADLINE_EXCEEDED
          && own.code() == FailureCode.WORKER_STOPPING) {
        return byHandler;
      }
      if (own.stackTrace() != null) {
        return new RunResult.Failed(reason.with(own.stackTrace()));
      }
    }
    return requireNonNullElse(stopReason, byHandler);
  }

  /** Waits until the run's result has been reported. Returns false on timeout. */
  boolean awaitReported(long nanos) throws InterruptedException {
    return reported.await(nanos, TimeUnit.NANOSECONDS);
  }

  void log(@Nullable String text) {
    if (text != null && !text.isEmpty() && reported.getCount() > 0) {
      listener.logged(assignment(), text);
    }
  }

  synchronized void progress(int percent, @Nullable String message) {
    if (isCancelled()) {
      return;
    }
    Progress progress = new Progress(Math.clamp(percent, 0, 100), requireNonNullElse(message, ""));
    long wait = progressNotBefore - System.nanoTime();
    if (wait <= 0) {
      report(progress);
    } else {
      withheld = progress;
      if (!releaseDue) {
        releaseDue = true;
        scheduled.add(timer.schedule(this::release, wait, TimeUnit.NANOSECONDS));
      }
    }
  }

  private synchronized void release() {
    releaseDue = false;
    scheduled.removeIf(Future::isDone);
    if (withheld != null && !isCancelled()) {
      report(withheld);
    }
  }

  private void report(Progress progress) {
    latestPercent = progress.percent();
    withheld = null;
    progressNotBefore = System.nanoTime() + progressIntervalNanos;
    try {
      listener.progressed(assignment(), progress);
    } catch (RuntimeException e) {
      LOG.warn("The listener failed to handle the progress of {}", assignment(), e);
    }
  }
}
