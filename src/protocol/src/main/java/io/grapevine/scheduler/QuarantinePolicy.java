package io.grapevine.scheduler;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which jobs a failing worker still gets. A broken machine fails at once, so it is always
 * the free one, and would otherwise use up the attempts of a whole backlog. Two rules prevent that:
 *
 * <ol>
 *   <li>A worker that keeps failing a type which another worker does well is in
 *       <em>quarantine</em>: until it succeeds, it gets only occasional trial jobs, and no final
 *       attempt. Ten minutes after the other worker last worked, it counts as the only machine, so
 *       its jobs may fail.
 *   <li>If only one worker has failed a job, the last attempt waits for another worker that is busy
 *       or was available within the last minute.
 * </ol>
 *
 * <p>For example, a laptop converts videos and is closed, and the desktop then fails thirty files
 * in a row. It may have lost its decoder, or the files may be bad, and no error code can tell
 * which. So the backlog waits ten minutes for the laptop, and then the desktop gets all of it.
 *
 * <p>No rule can be right in both cases, so these rules are kept simple on purpose: a job that
 * fails visibly can be retried, which is better than a long stall. {@link Reliability} has the
 * statistics behind "keeps failing".
 */
record QuarantinePolicy(WorkerRegistry registry) {
  /** How long after its last work other workers are still compared with a worker. */
  private static final Duration BASELINE_TIME = Duration.ofMinutes(10);

  /** How long a last attempt waits for a worker that has left, or that does not start it. */
  private static final Duration LAST_ATTEMPT_WAIT = Duration.ofMinutes(1);

  /**
   * A job whose last attempt waits for another worker stays in the store this long, if memory is
   * scarce. Otherwise the worker that has failed it would claim it again at once.
   */
  static final Duration LAST_ATTEMPT_DELAY = Duration.ofSeconds(30);

  /** Whether a worker keeps failing while another one that suits the job does well. */
  boolean isInQuarantine(KnownWorker worker, WaitingJob job, Instant now) {
    return isOutlier(worker, job::suits, now);
  }

  /** The workers that were in quarantine when they were last available. */
  Stream<KnownWorker> quarantined() {
    return registry.workers().stream()
        .filter(
            it -> it.reliability().keepsFailing() && isOutlier(it, _ -> true, it.availableAt()));
  }

  /**
   * The time from which the quarantine lets a worker have a job: {@code Instant.MIN} if it is not
   * in quarantine, {@code Instant.MAX} for a last attempt, and otherwise that of its next trial.
   */
  Instant allowedFrom(KnownWorker worker, WaitingJob job, Instant now) {
    if (!isInQuarantine(worker, job, now)) {
      return Instant.MIN;
    }
    Reliability own = worker.reliability();
    return job.isLastRetry() && own.keepsFailing() ? Instant.MAX : own.nextTrialAt();
  }

  /**
   * The workers for which a job's last attempt waits, if one other worker has failed all earlier
   * attempts. A worker that does much worse than that one is not worth the wait, and neither is one
   * that only returns jobs.
   */
  List<KnownWorker> awaitedForLastAttempt(WaitingJob job, AttemptBudget attempts, Instant now) {
    KnownWorker failed = attempts.onlyWorkerBeforeLastStart().map(registry::worker).orElse(null);
    if (failed == null) {
      return List.of();
    }
    return registry.workers().stream()
        .filter(it -> it != failed && job.suits(it))
        .filter(it -> now.isBefore(it.availableAt().plus(LAST_ATTEMPT_WAIT)))
        .filter(it -> !it.reliability().isOutlierBeside(failed.reliability().failureRate()))
        .filter(it -> !isInQuarantine(it, job, now))
        .filter(it -> !it.returnsJobs() || hasWorkedLately(it, now))
        .filter(it -> !attempts.hasLeftUnstarted(it.id(), now.minus(LAST_ATTEMPT_WAIT)))
        .filter(it -> !registry.throttle().nextAt(it.id()).isAfter(now.plus(LAST_ATTEMPT_WAIT)))
        .toList();
  }

  private boolean isOutlier(KnownWorker worker, Predicate<KnownWorker> isSuitable, Instant now) {
    Reliability own = worker.reliability();
    return own.isSuspect()
        && registry.workers().stream()
            .filter(it -> hasWorkedLately(it, now))
            // A worker on its first job proves little, so it counts only against another newcomer.
            .filter(it -> it.reliability().hasSucceeded() || (it.hasRun() && !own.hasSucceeded()))
            .filter(it -> own.isOutlierBeside(it.reliability().failureRate()))
            .anyMatch(isSuitable);
  }

  private static boolean hasWorkedLately(KnownWorker worker, Instant now) {
    return now.isBefore(worker.productiveAt().plus(BASELINE_TIME));
  }
}
