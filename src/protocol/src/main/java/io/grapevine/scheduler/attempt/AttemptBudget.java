package io.grapevine.scheduler.attempt;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobSpec;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tracks all attempts of one job, and enforces the limit on their number. The client's limit
 * applies to starts. An award that a worker declines or does not answer is not counted, so an
 * unhealthy worker delays a job but does not fail it.
 */
public final class AttemptBudget {
  /**
   * The maximum number of awards that do not count as attempts, which bounds the size of the
   * history. Because the delays of {@link RetryBackoff} grow, workers cannot reach this limit
   * within a year.
   */
  public static final int MAX_UNCHARGED = 500;

  private final JobSpec submitted;
  private final List<Attempt> attempts = new ArrayList<>();

  AttemptBudget(JobSpec submitted) {
    this.submitted = submitted;
  }

  /**
   * Returns the job with the options in force. They include the declaration of the latest attempt
   * that is open or has started, so a worker that merely declines the job does not change them.
   */
  JobSpec job() {
    for (Attempt attempt : attempts.reversed()) {
      if (attempt.isOpen() || attempt.startedAt != null) {
        return attempt.job;
      }
    }
    return submitted;
  }

  boolean isAtMostOnce() {
    return job().options().delivery() == Delivery.AT_MOST_ONCE;
  }

  /** All attempts, the oldest first. The caller adds new ones. */
  List<Attempt> all() {
    return attempts;
  }

  /** Returns the open attempts. There is usually at most one. */
  List<Attempt> open() {
    return attempts.stream().filter(Attempt::isOpen).toList();
  }

  Attempt get(AttemptId id) {
    return first(each -> each.id.equals(id)).orElseThrow();
  }

  Optional<Attempt> first(Predicate<Attempt> condition) {
    // Uses a loop instead of a stream, because this runs for every event and matching decision.
    for (Attempt attempt : attempts) {
      if (condition.test(attempt)) {
        return Optional.of(attempt);
      }
    }
    return Optional.empty();
  }

  boolean has(Predicate<Attempt> condition) {
    return first(condition).isPresent();
  }

  Optional<Attempt> last() {
    return attempts.isEmpty() ? Optional.empty() : Optional.of(attempts.getLast());
  }

  int starts() {
    return (int) charged().count();
  }

  /**
   * An attempt that a worker has handed back, for example to shut down, counts only if it must not
   * be repeated.
   */
  private Stream<Attempt> charged() {
    return attempts.stream()
        .filter(Attempt::isCharged)
        .filter(each -> each.isAtMostOnce() || each.end != AttemptEnd.HANDED_BACK);
  }

  /**
   * If exactly one start remains and all earlier starts were on the same worker, returns that
   * worker.
   */
  Optional<PeerId> onlyWorkerBeforeLastStart() {
    if (attempts.isEmpty() || starts() != job().maxAttempts() - 1) {
      return Optional.empty();
    }
    List<PeerId> workers = charged().map(each -> each.worker).distinct().toList();
    return workers.size() == 1 ? Optional.of(workers.getFirst()) : Optional.empty();
  }

  /**
   * Whether the worker left an award unstarted, for example by declining it. Only awards that
   * followed the last counted attempt and ended by the given time are considered.
   */
  boolean hasLeftUnstarted(PeerId worker, Instant time) {
    return attempts.reversed().stream()
        .takeWhile(each -> !each.isCharged())
        .anyMatch(
            each ->
                each.worker.equals(worker)
                    && each.startedAt == null
                    && !each.endedAt.isAfter(time));
  }

  /**
   * Whether the job could be started again after its open attempt. That attempt counts as started
   * even if it is unconfirmed.
   */
  boolean hasSpareStart() {
    return starts() + (has(each -> each.isOpen() && each.startedAt == null) ? 1 : 0)
        < job().maxAttempts();
  }

  boolean isUsedUp() {
    return starts() >= job().maxAttempts() || attempts.size() - starts() >= MAX_UNCHARGED;
  }

  /** The number that the handler of an attempt sees; see {@link io.grapevine.job.Job.Attempt}. */
  int numberOf(Attempt attempt) {
    int number = 1;
    for (Attempt earlier : attempts.subList(0, attempts.indexOf(attempt))) {
      number += earlier.end != null && earlier.end.rulesOutStart(earlier.startedAt != null) ? 0 : 1;
    }
    return number;
  }
}
