package io.grapevine.scheduler.attempt;

import static io.grapevine.job.Failure.permanent;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Creates the outcome of a job, including a message for the client. */
final class OutcomeFactory {
  /** The maximum number of workers listed in a failure message. The most recent ones are listed. */
  private static final int MAX_WORKERS_LISTED = 5;

  /** The maximum combined length of the workers' error details in a failure message. */
  private static final int MAX_DETAILS_LENGTH = 1_500;

  private final JobSpec spec;
  private final PeerId requester;
  private final AttemptBudget attempts;

  OutcomeFactory(JobSpec spec, PeerId requester, AttemptBudget attempts) {
    this.spec = spec;
    this.requester = requester;
    this.attempts = attempts;
  }

  /** Maps a failure that the requester detected itself to the job's final status. */
  private static JobStatus status(@Nullable Failure failure) {
    return failure == null
        ? JobStatus.SUCCEEDED
        : switch (failure.code()) {
          case CANCELLED -> JobStatus.CANCELLED;
          case DEADLINE_EXCEEDED -> JobStatus.EXPIRED;
          case NO_WORKERS, ALL_REFUSED -> JobStatus.REFUSED;
          default -> JobStatus.FAILED;
        };
  }

  /** Creates the outcome of a job whose worker delivered a result. */
  Outcome delivered(Attempt attempt, Receipt receipt) {
    return outcome(JobStatus.SUCCEEDED, Optional.of(attempt), null, receipt);
  }

  /**
   * Creates the outcome of a job whose handler failed and that will not be retried on another
   * worker.
   */
  Outcome workFailed(Attempt attempt, Failure failure) {
    boolean isRetryable = failure.retryable() && mayRunAgain();
    return outcome(
        JobStatus.FAILED,
        Optional.of(attempt),
        new Failure(failure.code(), failure.detail(), isRetryable),
        null);
  }

  /**
   * Whether the client can safely resubmit the job: it has at-least-once delivery, or never
   * started.
   */
  private boolean mayRunAgain() {
    return !attempts.isAtMostOnce() || attempts.starts() == 0;
  }

  /** Creates the outcome of a job that has used up its attempts. */
  Outcome usedUp() {
    return exhausted("The job " + tries());
  }

  /**
   * Creates the outcome of a job whose next retry would start after its deadline.
   *
   * @param wait the time until a worker may try the job again
   */
  Outcome retryTooLate(Duration wait, Duration timeLeft) {
    String detail =
        ("The next retry cannot start for another %s, but the job has only %s left. Submit it with"
                + " a longer timeout, or try again later. The job %s")
            .formatted(seconds(wait), seconds(timeLeft), tries());
    return exhausted(detail);
  }

  /** Creates the outcome of a job that every worker has tried and would fail again. */
  Outcome noWorkerLeft() {
    return exhausted("No worker can do the job. " + latestEnds());
  }

  /**
   * Creates the outcome of a job that cannot be retried any further. The code is INPUT_REJECTED if
   * the last attempt rejected the input, since that tells the client what to fix.
   */
  private Outcome exhausted(String detail) {
    FailureCode code =
        lastFailure()
            .map(Failure::code)
            .filter(FailureCode.INPUT_REJECTED::equals)
            .orElse(FailureCode.ATTEMPTS_EXHAUSTED);
    return retryable(attempts.last(), code, lastError() + detail);
  }

  /**
   * Returns the error of the last started attempt, followed by a newline; empty if it reported
   * none.
   */
  private String lastError() {
    return lastFailure()
        .map(
            it ->
                WellFormedText.shortened(
                        it.detail(), MAX_DETAILS_LENGTH / byEnd(latestAttempts()).size())
                    + "\n")
        .orElse("");
  }

  private Optional<Failure> lastFailure() {
    return attempts.all().reversed().stream()
        .filter(it -> it.startedAt != null)
        .findFirst()
        .map(it -> it.failure);
  }

  private String tries() {
    return "was awarded %s and started %s, without success. Latest attempts: %s"
        .formatted(times(attempts.all().size()), times(attempts.starts()), latestEnds());
  }

  /** Describes how the last attempt ended on each of the most recent workers. */
  private String latestEnds() {
    return ends(latestAttempts());
  }

  private Collection<Attempt> latestAttempts() {
    SequencedMap<PeerId, Attempt> latest = new BoundedMap<>(MAX_WORKERS_LISTED);
    attempts.all().forEach(attempt -> latest.putLast(attempt.worker, attempt));
    return latest.values();
  }

  private static Collection<List<Attempt>> byEnd(Collection<Attempt> ended) {
    return ended.stream()
        .collect(groupingBy(one -> one.end + one.detail, LinkedHashMap::new, toList()))
        .values();
  }

  /** Describes how the attempts ended, grouping the workers whose attempts ended the same way. */
  private String ends(Collection<Attempt> ended) {
    Collection<List<Attempt>> groups = byEnd(ended);
    StringJoiner text = new StringJoiner("; ");
    for (List<Attempt> same : groups) {
      String workers =
          same.stream().map(one -> "…" + one.worker.toShortString()).collect(joining(", "));
      String why =
          WellFormedText.shortened(same.getFirst().detail, MAX_DETAILS_LENGTH / groups.size());
      boolean isKnown =
          why.isBlank()
              || lastFailure().filter(it -> it.equals(same.getLast().failure)).isPresent();
      text.add(same.getFirst().end + " at worker " + workers + (isKnown ? "" : ": " + why));
    }
    return text.toString();
  }

  /** Creates the outcome of an at-most-once job whose worker was lost after it may have started. */
  Outcome possiblyStarted(Attempt last) {
    String detail =
        "A worker may have started the job, which must run at most once: " + ends(List.of(last));
    return failed(Optional.of(last), permanent(FailureCode.POSSIBLY_STARTED, lastError() + detail));
  }

  Outcome cancelled(Optional<Attempt> last, String reason) {
    String detail = reason.isBlank() ? "The client cancelled the job." : reason;
    return failed(last, permanent(FailureCode.CANCELLED, detail));
  }

  /**
   * The outcome of a job that reached its deadline after at least one award.
   *
   * @param last the attempt that was open at the deadline, if any
   */
  Outcome expired(Optional<Attempt> last) {
    String detail = "The job did not finish within its timeout of " + seconds(spec.timeout()) + ".";
    if (last.isEmpty()) {
      detail = lastError() + detail + " It " + tries();
    }
    return retryable(last, FailureCode.DEADLINE_EXCEEDED, detail);
  }

  /** Creates the outcome of a job that expired while all its workers were busy. */
  Outcome expiredWaiting() {
    return retryable(
        Optional.empty(),
        FailureCode.DEADLINE_EXCEEDED,
        "All workers for this job were busy for its entire timeout of %s. Submit it with a longer timeout, or add a worker."
            .formatted(seconds(spec.timeout())));
  }

  /** Creates the outcome of a job that expired before it was offered to any worker. */
  Outcome expiredUnoffered() {
    return retryable(
        Optional.empty(),
        FailureCode.DEADLINE_EXCEEDED,
        "The timeout of %s expired before the job was offered to workers, because its requester was stopped or had too many other jobs. Submit it with a longer timeout."
            .formatted(seconds(spec.timeout())));
  }

  /** Creates the outcome of a job that expired while it was blocked by a limit. */
  Outcome expiredAtLimit(String limit) {
    return retryable(
        Optional.empty(),
        FailureCode.DEADLINE_EXCEEDED,
        "A limit blocked the job for its entire timeout of %s. Submit it with a longer timeout, or try again later. %s"
            .formatted(seconds(spec.timeout()), limit));
  }

  /** Formats a duration in seconds for a message. */
  static String seconds(Duration duration) {
    return duration.toMillis() / 1000.0 + " s";
  }

  /**
   * Creates the outcome of a job that expired because no worker was able or willing to run it.
   *
   * @param recipients the number of peers that got the latest offer
   */
  Outcome refused(Collection<Refusal> refusals, int recipients) {
    return refusals.isEmpty()
        ? retryable(
            Optional.empty(),
            FailureCode.NO_WORKERS,
            recipients > 0 ? noAnswerMessage() : noPeersMessage())
        : retryable(Optional.empty(), FailureCode.ALL_REFUSED, reasons(refusals));
  }

  private String noPeersMessage() {
    return ("No worker for the type %s could be reached. Check that one is running, that it"
            + " supports this work type, and that it is connected to the same network as this"
            + " peer.")
        .formatted(spec.type());
  }

  private String noAnswerMessage() {
    return ("The job was offered to workers for the type %s, but none of them answered. Check that"
            + " they are running and can dial this peer.")
        .formatted(spec.type());
  }

  private static String reasons(Collection<Refusal> refusals) {
    Map<RefusalReason, Long> counts =
        refusals.stream().collect(groupingBy(Refusal::reason, TreeMap::new, counting()));
    String first = refusals.iterator().next().detail();
    return counts.entrySet().stream()
        .map(entry -> entry.getValue() + " " + entry.getKey())
        .collect(
            joining(
                ", ",
                "Every worker that answered refused: ",
                first.isEmpty() ? "." : " (" + first + ")."));
  }

  private static String times(int count) {
    return switch (count) {
      case 0 -> "never";
      case 1 -> "once";
      default -> count + " times";
    };
  }

  private Outcome retryable(Optional<Attempt> last, FailureCode code, String detail) {
    return failed(last, new Failure(code, detail, mayRunAgain()));
  }

  private Outcome failed(Optional<Attempt> last, Failure failure) {
    return outcome(status(failure), last, failure, null);
  }

  private Outcome outcome(
      JobStatus status,
      Optional<Attempt> last,
      @Nullable Failure failure,
      @Nullable Receipt receipt) {
    PeerId worker = last.map(one -> one.worker).orElse(null);
    return new Outcome(
        spec.id(), spec.type(), status, requester, worker, attempts.all().size(), failure, receipt);
  }
}
