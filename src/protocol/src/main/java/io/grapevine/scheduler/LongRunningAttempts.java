package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import io.grapevine.job.Progress;
import io.grapevine.job.StopSignal;
import io.grapevine.scheduler.Attempt.Phase;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The attempts of a job that may run for hours. It differs from an ordinary job in two ways, both
 * of which avoid losing that work.
 *
 * <p>A job that is cancelled or expires does not end at once. Its worker gets a signal, and the job
 * waits for what that worker delivers: see {@link GracefulStop}.
 *
 * <p>While its worker is out of reach, a replacement is dialled beside it, and the first of the two
 * to confirm keeps the job. This is the only case in which a job has two live attempts.
 */
sealed class LongRunningAttempts extends JobAttempts permits ShareAttempts {

  private static final String TIME_IS_OVER = "the time of the job is over";

  /** False only for a share of an ordinary type, to which no rule of this class applies. */
  final boolean isLongRunning;

  /** Present while the job waits for the last result of a worker that has had a signal. */
  private @Nullable GracefulStop stop;

  LongRunningAttempts(
      JobSpec spec,
      Instant dueAt,
      SchedulerConfig config,
      Dispatcher dispatcher,
      Effects effects,
      Runnable finished) {
    super(spec, dueAt, config, dispatcher, effects, finished);
    this.isLongRunning = config.isLongRunning(spec);
  }

  // Replacing a worker

  @Override
  boolean wantsSlot() {
    boolean wantsReplacement =
        detector.awaitsReplacement() && !isOver() && isTimeLeft() && !attempts.isUsedUp();
    return stop == null && (super.wantsSlot() || wantsReplacement);
  }

  /** The run times of such jobs vary too much. */
  @Override
  public boolean isPredictable() {
    return false;
  }

  @Override
  boolean maySendEarly(JobSpec job) {
    return !isLongRunning && super.maySendEarly(job);
  }

  @Override
  void start(Attempt attempt) {
    if (stop == null) {
      super.start(attempt);
    } else {
      extendStop();
      writeAhead.signal(attempt, stop.signal());
      detector.confirmed(attempt);
    }
    if (isLongRunning) {
      attempts.live().stream()
          .filter(Attempt::isLost)
          .forEach(lost -> end(lost, AttemptEnd.CONNECTION_LOST, lost.detail));
      endOthers(attempt, "has the job");
    }
  }

  // Stopping gracefully

  @Override
  void cancel(String reason, @Nullable StopSignal signal) {
    if (!isOver() && signal != null && mayStillDeliver()) {
      // A handler may ignore INTERRUPT and QUIT. If its worker is disconnected, escalate to
      // TERMINATE, so that the job ends within a bounded time.
      boolean isHeard = attempts.has(each -> each.phase == Phase.RUNNING);
      StopSignal next = isHeard ? signal : max(signal, StopSignal.TERMINATE);
      requestStop(new JobEvent.StopRequested(spec.id(), now(), next, false, reason));
    } else {
      super.cancel(reason, signal);
    }
  }

  @Override
  void expire() {
    if (stop != null && stop.isBinding()) {
      endStopped(stop);
    } else if (mayStillDeliver()) {
      requestStop(
          new JobEvent.StopRequested(spec.id(), now(), StopSignal.TERMINATE, true, TIME_IS_OVER));
    } else {
      super.expire();
    }
  }

  /** Whether a worker may have done work that is worth waiting for. */
  private boolean mayStillDeliver() {
    return isLongRunning
        && attempts.has(
            each ->
                each.isLost()
                    || (each.phase == Phase.RUNNING && (each.isPayloadSent || stop != null)));
  }

  /** Signals the workers that may have the job, unless they have had as strong a signal. */
  private void requestStop(JobEvent.StopRequested request) {
    if (stop != null && stop.signal().covers(request.signal())) {
      return;
    }
    writeAhead.record(request);
    GracefulStop next = noteStop(request);
    for (Attempt each : attempts.live()) {
      if (each.phase == Phase.DIALING) {
        end(each, next.attemptEnd(), request.reason());
      } else if (each.phase == Phase.RUNNING) {
        writeAhead.signal(each, next.signal());
      }
    }
  }

  private GracefulStop noteStop(JobEvent.StopRequested request) {
    stop = stop == null ? GracefulStop.of(request, now()) : stop.escalated(request.signal(), now());
    extendStop();
    return stop;
  }

  /**
   * Extends the deadline of a graceful stop, because a worker that is alive may still be sending
   * its result.
   */
  private void extendStop() {
    if (stop != null) {
      deadline = stop.deadline(deadline, now(), config.lease());
    }
  }

  /** Ends a job that has had a signal, and for which no result will come. */
  private void endStopped(GracefulStop stopped) {
    String reason = stopped.first().reason();
    Optional<Attempt> last = endAll(stopped.attemptEnd(), reason).or(attempts::last);
    end(
        stopped.first().isExpired() ? outcomes.expired(last) : outcomes.cancelled(last, reason),
        null);
  }

  @Override
  void checkTimers() {
    super.checkTimers();
    if (stop != null && !stop.isBinding() && detector.awaitsReplacement()) {
      endStopped(stop);
    }
  }

  @Override
  void heartbeat(Attempt attempt, @Nullable Progress reported) {
    super.heartbeat(attempt, reported);
    if (attempt.phase == Phase.RUNNING) {
      extendStop();
    }
  }

  @Override
  void workFailed(Attempt attempt, AttemptEvent.WorkFailed event) {
    if (stop == null) {
      super.workFailed(attempt, event);
    } else {
      endStopped(stop);
    }
  }

  @Override
  Outcome outcomeOf(Attempt attempt, AttemptEvent.ResultReceived event) {
    return stop == null || event.failure() == null
        ? super.outcomeOf(attempt, event)
        : outcomes.deliveredWhenStopped(attempt, event.receipt(), stop.first());
  }

  @Override
  void continueAfter(Attempt attempt, boolean mayHaveStarted) {
    if (stop == null) {
      super.continueAfter(attempt, mayHaveStarted);
    } else if (!hasWorker()) {
      endStopped(stop);
    }
  }

  @Override
  void replay(JobEvent event) {
    if (event instanceof JobEvent.StopRequested request) {
      noteStop(request);
    }
  }

  @Override
  void continueWithoutWorkers(Optional<Attempt> endedLast) {
    if (stop == null) {
      super.continueWithoutWorkers(endedLast);
    } else {
      endStopped(stop);
    }
  }
}
