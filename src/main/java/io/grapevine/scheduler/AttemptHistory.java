package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The attempts in the history of a job that is continued. The latest entries of the history may be
 * missing: only the submission, awards that a payload followed, and the outcome are certain to be
 * written before they take effect. So an award without a start may have been started; an award that
 * is missing cannot have been started; and an attempt that succeeded without an outcome has a
 * result that its worker still keeps.
 */
final class AttemptHistory {
  private final Job job;
  private final Map<AttemptId, PeerId> requesters = new LinkedHashMap<>();
  private final Map<AttemptId, ReservationId> reservations = new LinkedHashMap<>();

  /** Attempts that were awarded since the latest restart before this one. */
  private final Set<AttemptId> latest = new LinkedHashSet<>();

  /** Attempts whose worker was not found after a restart: they may have been started. */
  private final Set<AttemptId> lost = new LinkedHashSet<>();

  /** What workers reported of attempts whose work failed. */
  private final Map<AttemptId, Failure> failures = new LinkedHashMap<>();

  /** How the attempt ended that ended last; absent if none has. */
  private @Nullable AttemptEnd latestEnd;

  /** An attempt whose failure ended the job. */
  record Decision(Attempt attempt, Failure failure) {}

  /**
   * Reads a history.
   *
   * @throws IllegalArgumentException if the history does not begin with the submission, or if the
   *     job is over
   */
  AttemptHistory(List<JobEvent> history) {
    if (history.isEmpty() || !(history.getFirst() instanceof JobEvent.Submitted submitted)) {
      throw new IllegalArgumentException("a history begins with the submission");
    }
    Job folded = Job.submitted(submitted);
    for (JobEvent event : history.subList(1, history.size())) {
      folded = folded.apply(event);
      read(event, folded.requester());
    }
    if (folded.status().isFinal()) {
      throw new IllegalArgumentException("job " + folded.id() + " is over");
    }
    job = folded;
  }

  private void read(JobEvent event, PeerId requester) {
    switch (event) {
      case JobEvent.Awarded awarded -> {
        requesters.put(awarded.attempt(), requester);
        reservations.put(awarded.attempt(), awarded.reservation());
        latest.add(awarded.attempt());
      }
      case JobEvent.AttemptEnded ended -> {
        latestEnd = ended.end();
        if (ended.verdict() != null) {
          failures.put(ended.attempt(), ended.verdict());
        }
        boolean isLost =
            ended.end() == AttemptEnd.CONNECTION_LOST || ended.end() == AttemptEnd.DECLINED;
        if (isLost && !latest.contains(ended.attempt())) {
          lost.add(ended.attempt());
        }
      }
      case JobEvent.Resumed _ -> latest.clear();
      default -> {}
    }
  }

  Instant submittedAt() {
    return job.submittedAt();
  }

  /** Whether a worker may have the job, or still has its result. */
  boolean hasWorker() {
    return !live().isEmpty();
  }

  /** Counts the attempts, and continues the pauses after failures. */
  void restore(AttemptBudget attempts, RetryBackoff backoff, Instant now, Instant deadline) {
    for (Job.Attempt past : job.attempts()) {
      Attempt attempt = attemptOf(past);
      attempts.add(attempt);
      if (past.startedAt() != null || lost.contains(past.id())) {
        attempts.started(past.id());
      }
      if (past.end() != null) {
        attempts.ended(attempt, past.end(), past.detail());
      }
      Failure failure = failures.get(past.id());
      if (failure != null && failure.code().isLimit()) {
        attempts.limited();
      }
      if (failure != null && past.endedAt() != null) {
        // A clock that was set back makes no pause longer.
        Instant failedAt = min(past.endedAt(), now);
        backoff.failed(past.worker(), failure, failedAt, Duration.between(failedAt, deadline));
      }
    }
  }

  /** The attempts that may still be running, or whose result may wait, the oldest first. */
  private List<Job.Attempt> live() {
    return job.attempts().stream()
        .filter(attempt -> attempt.end() == null || attempt.end() == AttemptEnd.SUCCEEDED)
        .toList();
  }

  /** The attempts without an end. */
  List<Attempt> unended() {
    return live().stream().filter(one -> one.end() == null).map(this::attemptOf).toList();
  }

  /** The attempts that this requester awarded and that may still run. */
  List<Job.Attempt> ofRequester(PeerId requester) {
    return live().stream().filter(attempt -> isOf(attempt, requester)).toList();
  }

  /** The attempts that other requesters awarded and that may still run. */
  List<Attempt> ofOthers(PeerId requester) {
    return live().stream()
        .filter(attempt -> !isOf(attempt, requester))
        .map(this::attemptOf)
        .toList();
  }

  private boolean isOf(Job.Attempt attempt, PeerId requester) {
    return Objects.equals(requesters.get(attempt.id()), requester);
  }

  /** The attempt whose failure ended the job before the restart, if one did. */
  Optional<Decision> decisiveFailure() {
    boolean isRetried = job.spec().options().delivery() == Delivery.AT_LEAST_ONCE;
    return job.attempts().stream()
        .filter(
            attempt -> failures.containsKey(attempt.id()) && attempt.end() != AttemptEnd.NOT_BEGUN)
        .map(one -> new Decision(attemptOf(one), Objects.requireNonNull(failures.get(one.id()))))
        .filter(decision -> !(isRetried && decision.failure().retryable()))
        .findFirst();
  }

  /** The attempt that ended last, if its end says that the client cancelled the job. */
  Optional<Attempt> cancelled() {
    return job.attempts().stream()
        .filter(attempt -> latestEnd == AttemptEnd.CANCELLED && attempt.end() == latestEnd)
        .findFirst()
        .map(this::attemptOf);
  }

  /** The first attempt that a worker confirmed, and did not give back before it began. */
  Optional<Attempt> firstStarted() {
    return job.attempts().stream()
        .filter(attempt -> attempt.startedAt() != null && attempt.end() != AttemptEnd.NOT_BEGUN)
        .findFirst()
        .map(this::attemptOf);
  }

  Attempt attemptOf(Job.Attempt past) {
    ReservationId reservation = Objects.requireNonNull(reservations.get(past.id()));
    return new Attempt(past.id(), past.worker(), reservation);
  }
}
