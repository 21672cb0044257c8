package io.grapevine.job;

import io.grapevine.job.data.WellFormedText;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of a job, derived from all events in its history. Immutable: applying an event returns
 * a new instance.
 *
 * @param outcome how the job ended, or null if it has not ended
 * @param finishedAt when the job ended, or null if it has not ended
 * @param isParent whether the job has been split into child jobs
 */
public record Job(
    JobSpec spec,
    PeerId requester,
    Instant submittedAt,
    JobStatus status,
    List<Refusal> refusals,
    List<Attempt> attempts,
    @Nullable Outcome outcome,
    @Nullable Instant finishedAt,
    boolean isParent) {

  /** The maximum number of bids recorded with an award, and of refusals recorded for a job. */
  public static final int MAX_BIDS = 16;

  private static final int MAX_ERROR_LENGTH = 255;

  /** Returns the state of a newly submitted job. */
  public static Job submitted(JobEvent.Submitted event) {
    return new Job(
        event.spec(),
        event.requester(),
        event.at(),
        event.spec().options().isScheduled() ? JobStatus.SCHEDULED : JobStatus.QUEUED,
        List.of(),
        List.of(),
        null,
        null,
        false);
  }

  /** Replays a history, which must start with the submission, and returns the resulting state. */
  public static Job of(List<JobEvent> history) {
    Job job = submitted(JobEvent.submission(history));
    for (JobEvent event : history.subList(1, history.size())) {
      job = job.apply(event);
    }
    return job;
  }

  public JobId id() {
    return spec.id();
  }

  /**
   * Returns the options in force, which include the {@link Declaration} of the latest attempt that
   * is open or has started.
   */
  public JobOptions currentOptions() {
    return attempts.reversed().stream()
        .filter(it -> it.end() == null || (it.startedAt() != null && it.mayHaveStarted()))
        .findFirst()
        .map(it -> spec.under(it.declared()))
        .orElse(spec)
        .options();
  }

  /** Returns the worker of the latest attempt, or null if there has been no attempt. */
  public @Nullable PeerId worker() {
    return attempts.isEmpty() ? null : attempts.getLast().worker();
  }

  /** Returns the code version that ran the latest attempt, or null until that attempt has ended. */
  public @Nullable String codeVersion() {
    return attempts.isEmpty() ? null : attempts.getLast().codeVersion();
  }

  /** Returns the latest attempt that has not ended. */
  public Optional<Attempt> openAttempt() {
    return attempts.reversed().stream().filter(attempt -> attempt.end() == null).findFirst();
  }

  /** Whether the history already records that the job is due and belongs to the given requester. */
  public boolean isQueuedAt(PeerId peer) {
    return status != JobStatus.SCHEDULED && requester.equals(peer);
  }

  /** Whether an attempt has failed, and the job is waiting for the next one. */
  public boolean isRetrying() {
    return !status.isFinal() && openAttempt().isEmpty() && lastFailedAttempt().isPresent();
  }

  /** Whether the job is unfinished, and has neither an open attempt nor children. */
  public boolean isWaiting() {
    return !status.isFinal() && openAttempt().isEmpty() && !isParent;
  }

  /**
   * Returns a one-line summary of the job's latest error, which is used to group jobs. Empty if the
   * job has had no error or has succeeded.
   */
  public Optional<String> error() {
    Failure failure = outcome == null ? null : outcome.failure();
    Optional<String> ofAttempt = lastFailedAttempt().map(Job::errorOf);
    Optional<String> error =
        outcome == null
                || (failure != null
                    && failure.code() == FailureCode.ATTEMPTS_EXHAUSTED
                    && ofAttempt.isPresent())
            ? ofAttempt
            : Optional.ofNullable(failure).map(Failure::detail);
    return error.map(Job::headline);
  }

  private static String errorOf(Attempt begun) {
    return switch (Objects.requireNonNull(begun.end())) {
      case WORK_FAILED, TIMED_OUT -> begun.detail();
      // DECLINED means a lost worker here, because a restarted worker declines to continue an
      // attempt.
      case DECLINED, CONNECTION_LOST, HEARTBEATS_MISSED ->
          "The worker was lost while running the job.";
      default -> "The attempt ended as " + begun.end() + ".";
    };
  }

  /** Returns the first line of a message, or the last line of a Python traceback. */
  private static String headline(String text) {
    List<String> lines = text.strip().lines().toList();
    String line =
        lines.isEmpty()
            ? "No reason was given."
            : text.startsWith("Traceback") ? lines.getLast() : lines.getFirst();
    return WellFormedText.shortened(line.strip(), MAX_ERROR_LENGTH);
  }

  private Optional<Attempt> lastFailedAttempt() {
    return attempts.reversed().stream()
        .filter(
            it -> it.startedAt() != null && it.end() != null && it.end() != AttemptEnd.NOT_BEGUN)
        .findFirst()
        .filter(it -> it.end() != AttemptEnd.SUCCEEDED);
  }

  /** Whether the requester is still waiting for the given worker's result for this attempt. */
  public boolean awaits(AttemptId attempt, PeerId worker) {
    return outcome == null
        && attempts.stream()
            .filter(each -> each.id().equals(attempt) && each.worker().equals(worker))
            // A result is fetched again if the requester stopped before it had stored the outcome.
            .anyMatch(each -> each.end() == null || each.end().hasResult());
  }

  /**
   * Returns the state after applying one more history event.
   *
   * @throws IllegalStateException if an attempt begins after the outcome
   */
  public Job apply(JobEvent event) {
    if (status.isFinal()
        && (event instanceof JobEvent.Awarded || event instanceof JobEvent.AttemptStarted)) {
      throw new IllegalStateException(
          "job " + id() + " has already ended, but received the event " + event);
    }
    return switch (event) {
      case JobEvent.Submitted submitted -> submitted(submitted);
      case JobEvent.Resumed(var _, var _, PeerId next) -> movedTo(next);
      case JobEvent.Claimed(var _, var _, PeerId next, var _) ->
          movedTo(next).with(JobStatus.QUEUED, attempts);
      case JobEvent.FannedOut _ ->
          new Job(
              spec,
              requester,
              submittedAt,
              JobStatus.RUNNING,
              refusals,
              attempts,
              outcome,
              finishedAt,
              true);
      case JobEvent.Deferred _ -> with(JobStatus.SCHEDULED, attempts);
      case JobEvent.OfferAnnounced offer ->
          offer.recipients() > 0 ? with(JobStatus.SOLICITING, attempts) : this;
      case JobEvent.BidRefused refused -> {
        List<Refusal> more = plus(refusals, refused.refusal());
        yield new Job(
            spec, requester, submittedAt, status, more, attempts, outcome, finishedAt, isParent);
      }
      case JobEvent.Awarded awarded ->
          with(JobStatus.DIALING, plus(attempts, Attempt.of(awarded, nextNumber())));
      case JobEvent.AttemptStarted(var _, Instant at, AttemptId id, var _) ->
          with(JobStatus.RUNNING, change(id, attempt -> attempt.started(at)));
      case JobEvent.ProgressReported(var _, Instant at, AttemptId id, Progress progress) ->
          with(status, change(id, attempt -> attempt.reported(progress, at)));
      case JobEvent.ContactChanged it ->
          with(status, change(it.attempt(), attempt -> attempt.with(it)));
      case JobEvent.AttemptEnded ended -> {
        List<Attempt> all = change(ended.attempt(), one -> one.ended(ended));
        boolean waits =
            mayBeRetried(ended) && all.stream().allMatch(attempt -> attempt.end() != null);
        yield with(waits ? JobStatus.QUEUED : status, all);
      }
      case JobEvent.Concluded(var _, Instant at, Outcome end) ->
          new Job(
              spec, requester, submittedAt, end.status(), refusals, attempts, end, at, isParent);
    };
  }

  private int nextNumber() {
    return 1 + (int) attempts.stream().filter(Attempt::mayHaveStarted).count();
  }

  private static boolean mayBeRetried(JobEvent.AttemptEnded ended) {
    if (ended.verdict() != null) {
      return ended.verdict().retryable() || ended.end() == AttemptEnd.NOT_BEGUN;
    }
    return !ended.end().hasResult()
        && ended.end() != AttemptEnd.CANCELLED
        && ended.end() != AttemptEnd.EXPIRED;
  }

  /**
   * Returns the state after the store has found a scheduled job to be due. This transition has no
   * history event.
   */
  public Job due() {
    return status == JobStatus.SCHEDULED ? with(JobStatus.QUEUED, attempts) : this;
  }

  private Job movedTo(PeerId next) {
    return new Job(
        spec, next, submittedAt, status, refusals, attempts, outcome, finishedAt, isParent);
  }

  private Job with(JobStatus next, List<Attempt> changed) {
    return new Job(
        spec, requester, submittedAt, next, refusals, changed, outcome, finishedAt, isParent);
  }

  private List<Attempt> change(AttemptId id, UnaryOperator<Attempt> change) {
    return attempts.stream().map(one -> one.id().equals(id) ? change.apply(one) : one).toList();
  }

  private static <T> List<T> plus(List<T> list, T element) {
    return Stream.concat(list.stream(), Stream.of(element)).toList();
  }

  /**
   * The state of an attempt.
   *
   * @param number the attempt number shown to handlers and users. Unlike the id, it does not count
   *     earlier awards that definitely never started
   * @param bids the workers that were considered, the chosen one first
   * @param startedAt when the worker confirmed the award, or when the requester gave up on a worker
   *     that may have started; otherwise null
   * @param endedAt when the attempt ended, or null while it is open
   * @param end how the attempt ended, or null while it is open
   * @param detail a human-readable explanation of the end; may be empty
   * @param progress the handler's latest progress report, which is retained after the attempt ends;
   *     null before the first report
   * @param progressAt when the latest progress report arrived
   * @param verdict the failure with which the attempt ended, if any
   * @param codeVersion the version of the code that ran the attempt; null while the attempt is
   *     open, or if the code has no version
   * @param lapse the latest contact change; non-null only while the attempt is open and its contact
   *     is not {@link Contact#HEARD}
   * @param declared the options that the worker has declared; null for none
   */
  public record Attempt(
      AttemptId id,
      int number,
      PeerId worker,
      List<ScoredBid> bids,
      Instant awardedAt,
      @Nullable Instant startedAt,
      @Nullable Instant endedAt,
      @Nullable AttemptEnd end,
      String detail,
      @Nullable Progress progress,
      @Nullable Instant progressAt,
      @Nullable Failure verdict,
      @Nullable String codeVersion,
      JobEvent.@Nullable ContactChanged lapse,
      @Nullable Declaration declared) {
    private static Attempt of(JobEvent.Awarded awarded, int number) {
      return new Attempt(
          awarded.attempt(),
          number,
          awarded.worker(),
          awarded.bids(),
          awarded.at(),
          null,
          null,
          null,
          "",
          null,
          null,
          null,
          null,
          null,
          awarded.slot().declared());
    }

    /** Returns the handler's stack trace, or null if no failure included one. */
    public @Nullable String stackTrace() {
      return verdict == null ? null : verdict.stackTrace();
    }

    /** Whether the attempt ended with the given failure code. */
    public boolean hasEndedWith(FailureCode code) {
      return verdict != null && verdict.code() == code;
    }

    /** Whether the handler may have run, or may still run. */
    public boolean mayHaveStarted() {
      return end == null || !end.rulesOutStart(startedAt != null);
    }

    Attempt with(JobEvent.ContactChanged change) {
      return new Attempt(
          id,
          number,
          worker,
          bids,
          awardedAt,
          startedAt,
          endedAt,
          end,
          detail,
          progress,
          progressAt,
          verdict,
          codeVersion,
          change.contact() == Contact.HEARD ? null : change,
          declared);
    }

    Attempt started(Instant at) {
      return new Attempt(
          id,
          number,
          worker,
          bids,
          awardedAt,
          at,
          endedAt,
          end,
          detail,
          progress,
          progressAt,
          verdict,
          codeVersion,
          lapse,
          declared);
    }

    Attempt reported(Progress next, Instant at) {
      return new Attempt(
          id,
          number,
          worker,
          bids,
          awardedAt,
          startedAt,
          endedAt,
          end,
          detail,
          next,
          at,
          verdict,
          codeVersion,
          lapse,
          declared);
    }

    Attempt ended(JobEvent.AttemptEnded it) {
      return new Attempt(
          id,
          number,
          worker,
          bids,
          awardedAt,
          startedAt,
          it.at(),
          it.end(),
          it.detail(),
          progress,
          progressAt,
          it.verdict(),
          it.codeVersion(),
          null,
          declared);
    }
  }
}
