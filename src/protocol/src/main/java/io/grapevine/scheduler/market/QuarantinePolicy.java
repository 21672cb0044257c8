package io.grapevine.scheduler.market;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which jobs a failing worker still gets. A broken machine fails immediately, so it always
 * has a free slot, and would otherwise use up the attempts of a whole backlog. Two rules prevent
 * that:
 *
 * <ol>
 *   <li>A worker that keeps failing a work type that another worker runs successfully is in
 *       <em>quarantine</em>. Until it succeeds, it gets only occasional trial jobs, and never a
 *       job's last attempt. Once the other worker has been inactive for ten minutes, the quarantine
 *       is lifted, and jobs may fail on the remaining worker. While no healthy worker has run the
 *       type recently, any other free worker is preferred to a failing one.
 *   <li>If only one worker has failed a job, the last attempt waits for another worker that is busy
 *       or was available within the last minute.
 * </ol>
 *
 * <p>For example, a laptop that was converting videos goes offline, and the desktop then fails
 * thirty files in a row. The desktop may have lost its decoder, or the files may be bad, and no
 * error code can distinguish the two. So the backlog waits ten minutes for the laptop, and then the
 * desktop gets all of it.
 *
 * <p>No rule can be right in both cases, so these rules are kept simple on purpose: a job that
 * fails visibly can be retried, which is better than a long stall. {@link Reliability} defines the
 * statistical test for "keeps failing".
 */
public record QuarantinePolicy(WorkerRegistry registry) {
  /**
   * How long after its last work a worker still serves as the baseline that other workers are
   * compared with.
   */
  public static final Duration BASELINE_TIME = Duration.ofMinutes(10);

  /**
   * How long a job's last attempt waits for a worker that has gone offline, or that does not start
   * the job when it is awarded.
   */
  public static final Duration LAST_ATTEMPT_WAIT = Duration.ofMinutes(1);

  /**
   * How long a job stays in the store if it was moved there to save memory while its last attempt
   * was waiting for another worker. Without this delay, the job would immediately be claimed again
   * for the worker on which it failed.
   */
  public static final Duration LAST_ATTEMPT_DELAY = Duration.ofSeconds(30);

  /** Whether the worker keeps failing while another worker that could run the job is healthy. */
  public boolean isInQuarantine(KnownWorker worker, WaitingJob job, Instant now) {
    return isOutlier(worker, job::suits, now);
  }

  /**
   * Whether the worker keeps failing, but no healthy worker has run such jobs recently or since its
   * last job. Another worker should then get the job, because only its result can show whether this
   * one is broken.
   */
  public boolean lacksBaseline(KnownWorker worker, WaitingJob job, Instant now) {
    return worker.reliability().keepsFailing()
        && !isInQuarantine(worker, job, now)
        && registry.workers().stream()
            .filter(it -> it.reliability().hasSucceeded() && !it.reliability().keepsFailing())
            .filter(job::suits)
            .noneMatch(
                it ->
                    hasWorkedRecently(it, now) || it.productiveAt().isAfter(worker.productiveAt()));
  }

  /** The workers that were in quarantine when they were last available. */
  Stream<KnownWorker> quarantined() {
    return registry.workers().stream()
        .filter(
            it -> it.reliability().keepsFailing() && isOutlier(it, _ -> true, it.availableAt()));
  }

  /**
   * Returns the earliest time at which the quarantine allows the worker to get the job: {@code
   * Instant.MIN} if it is not in quarantine, {@code Instant.MAX} for a last attempt, and otherwise
   * the time of its next trial.
   */
  public Instant allowedFrom(KnownWorker worker, WaitingJob job, Instant now) {
    if (!isInQuarantine(worker, job, now)) {
      return Instant.MIN;
    }
    Reliability own = worker.reliability();
    return job.isLastRetry() && own.keepsFailing() ? Instant.MAX : own.nextTrialAt();
  }

  /**
   * Returns the workers that a job's last attempt should wait for, if all earlier attempts failed
   * on a single worker. This excludes workers that are much less reliable than that worker, and
   * workers that only return jobs unfinished.
   *
   * @param hasLeftUnstarted whether a worker had left an award of the job unstarted by some time
   */
  public List<KnownWorker> awaitedForLastAttempt(
      WaitingJob job, PeerId failedAt, BiPredicate<PeerId, Instant> hasLeftUnstarted, Instant now) {
    KnownWorker failed = registry.worker(failedAt);
    return registry.workers().stream()
        .filter(it -> it != failed && job.suits(it))
        .filter(it -> now.isBefore(it.availableAt().plus(LAST_ATTEMPT_WAIT)))
        .filter(it -> !it.reliability().isOutlierComparedTo(failed.reliability().failureRate()))
        .filter(it -> !isInQuarantine(it, job, now))
        .filter(it -> !it.returnsJobs() || hasWorkedRecently(it, now))
        .filter(it -> !hasLeftUnstarted.test(it.id(), now.minus(LAST_ATTEMPT_WAIT)))
        .filter(it -> !registry.throttle().nextAt(it.id()).isAfter(now.plus(LAST_ATTEMPT_WAIT)))
        .toList();
  }

  private boolean isOutlier(KnownWorker worker, Predicate<KnownWorker> isSuitable, Instant now) {
    Reliability own = worker.reliability();
    return own.isSuspect()
        && registry.workers().stream()
            .filter(it -> hasWorkedRecently(it, now))
            // A worker without any success is a weak baseline. Use it only to judge a worker that
            // has not succeeded either.
            .filter(it -> it.reliability().hasSucceeded() || (it.hasRun() && !own.hasSucceeded()))
            .filter(it -> own.isOutlierComparedTo(it.reliability().failureRate()))
            .anyMatch(isSuitable);
  }

  private static boolean hasWorkedRecently(KnownWorker worker, Instant now) {
    return now.isBefore(worker.productiveAt().plus(BASELINE_TIME));
  }
}
