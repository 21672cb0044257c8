package io.grapevine.scheduler;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * All attempts of one job, and the limit on their number. A client limits how often its job is
 * started. An award that a worker declines or does not answer costs no attempt, so a sick worker
 * makes a job wait and does not end it.
 */
final class AttemptBudget {
  /**
   * The most awards that cost no attempt, which bounds the history. The backoffs of {@link
   * RetryBackoff} grow, so workers cannot cause so many within a year.
   */
  static final int MAX_UNCHARGED = 500;

  private final int maxStarts;
  private final boolean forgivesStops;
  private final List<Attempt> attempts = new ArrayList<>();

  /**
   * @param forgivesStops whether an attempt is free if its worker has handed it back in order to
   *     stop
   */
  AttemptBudget(int maxStarts, boolean forgivesStops) {
    this.forgivesStops = forgivesStops;
    this.maxStarts = maxStarts;
  }

  /** All attempts, the oldest first. The caller adds new ones. */
  List<Attempt> all() {
    return attempts;
  }

  /** The attempts that are not over, of which there is usually one at most. */
  List<Attempt> open() {
    return attempts.stream().filter(Attempt::isOpen).toList();
  }

  Attempt get(AttemptId id) {
    return first(each -> each.id.equals(id)).orElseThrow();
  }

  Optional<Attempt> first(Predicate<Attempt> condition) {
    // Each event and each decision of the matching asks this, so it avoids a stream.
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

  private Stream<Attempt> charged() {
    return attempts.stream()
        .filter(Attempt::isCharged)
        .filter(each -> !forgivesStops || each.end != AttemptEnd.HANDED_BACK);
  }

  /** If exactly one start is left, the worker that has used all the others. */
  Optional<PeerId> onlyWorkerBeforeLastStart() {
    if (attempts.isEmpty() || starts() != maxStarts - 1) {
      return Optional.empty();
    }
    List<PeerId> workers = charged().map(each -> each.worker).distinct().toList();
    return workers.size() == 1 ? Optional.of(workers.getFirst()) : Optional.empty();
  }

  /**
   * Whether a worker has left the next start unmade at or before this time, for example by
   * declining it.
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

  /** Whether another start would be allowed after the open attempt, even if that is unconfirmed. */
  boolean hasSpareStart() {
    return starts() + (has(each -> each.isOpen() && each.startedAt == null) ? 1 : 0) < maxStarts;
  }

  boolean isUsedUp() {
    return starts() >= maxStarts || attempts.size() - starts() >= MAX_UNCHARGED;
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
