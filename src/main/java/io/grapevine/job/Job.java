package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of a job after all entries of its history. Immutable: each entry gives a new job.
 *
 * @param progress of the latest live attempt, absent until it reports one
 * @param progressAt when that was reported, absent until then
 * @param outcome absent until the job is over
 * @param finishedAt absent until the job is over
 */
public record Job(
    JobSpec spec,
    PeerId requester,
    Instant submittedAt,
    JobStatus status,
    List<Refusal> refusals,
    List<Attempt> attempts,
    @Nullable Progress progress,
    @Nullable Instant progressAt,
    @Nullable Outcome outcome,
    @Nullable Instant finishedAt) {

  /** Most bids that are recorded with an award, and most refusals of a job. */
  public static final int BIDS_MAX = 16;

  /** A job that was just submitted. */
  public static Job submitted(JobEvent.Submitted event) {
    return new Job(
        event.spec(),
        event.requester(),
        event.at(),
        JobStatus.QUEUED,
        List.of(),
        List.of(),
        null,
        null,
        null,
        null);
  }

  /** The id in the specification. */
  public JobId id() {
    return spec.id();
  }

  /** The worker of the latest attempt, absent before the first. */
  public @Nullable PeerId worker() {
    return attempts.isEmpty() ? null : attempts.getLast().worker();
  }

  /** The job after one more entry of its history. */
  public Job apply(JobEvent event) {
    if (event instanceof JobEvent.Submitted submitted) {
      return submitted(submitted);
    }
    Draft next = new Draft(this);
    next.apply(event);
    return next.toJob();
  }

  /** A job that is being changed. */
  private static final class Draft {
    private final Job job;
    private PeerId requester;
    private JobStatus status;
    private List<Refusal> refusals;
    private List<Attempt> attempts;
    private @Nullable Outcome outcome;
    private @Nullable Instant finishedAt;

    Draft(Job job) {
      this.job = job;
      requester = job.requester;
      status = job.status;
      refusals = job.refusals;
      attempts = job.attempts;
      outcome = job.outcome;
      finishedAt = job.finishedAt;
    }

    void apply(JobEvent event) {
      switch (event) {
        case JobEvent.Submitted _ -> {}
        case JobEvent.Resumed resumed -> requester = resumed.requester();
        case JobEvent.OfferAnnounced offer ->
            status = offer.recipients() > 0 ? JobStatus.SOLICITING : status;
        case JobEvent.BidRefused refused -> refusals = plus(refusals, refused.refusal());
        case JobEvent.Awarded awarded -> {
          become(JobStatus.DIALING, event);
          attempts = plus(attempts, Attempt.of(awarded));
        }
        case JobEvent.AttemptStarted started -> {
          become(JobStatus.RUNNING, event);
          change(started.attempt(), attempt -> attempt.started(started.at()));
        }
        case JobEvent.ProgressReported reported ->
            change(
                reported.attempt(),
                attempt -> attempt.reported(reported.progress(), reported.at()));
        case JobEvent.AttemptEnded ended -> {
          change(
              ended.attempt(), attempt -> attempt.ended(ended.at(), ended.end(), ended.detail()));
          boolean isRetried = ended.verdict() != null && ended.verdict().retryable();
          if (isRetried && live().isEmpty()) {
            status = JobStatus.QUEUED;
          }
        }
        case JobEvent.Concluded concluded -> {
          status = concluded.outcome().status();
          outcome = concluded.outcome();
          finishedAt = concluded.at();
        }
      }
    }

    private void become(JobStatus next, JobEvent cause) {
      if (status.isFinal()) {
        throw new IllegalStateException("job " + job.id() + " is over, but there is " + cause);
      }
      status = next;
    }

    private void change(AttemptId id, UnaryOperator<Attempt> change) {
      attempts =
          attempts.stream()
              .map(attempt -> attempt.id().equals(id) ? change.apply(attempt) : attempt)
              .toList();
    }

    /** The latest attempt that is not over. */
    private Optional<Attempt> live() {
      return attempts.reversed().stream().filter(attempt -> attempt.end() == null).findFirst();
    }

    private static <T> List<T> plus(List<T> list, T element) {
      return Stream.concat(list.stream(), Stream.of(element)).toList();
    }

    Job toJob() {
      Attempt live = live().orElse(null);
      return new Job(
          job.spec,
          requester,
          job.submittedAt,
          status,
          refusals,
          attempts,
          live == null ? null : live.progress(),
          live == null ? null : live.progressAt(),
          outcome,
          finishedAt);
    }
  }

  /**
   * The state of an attempt.
   *
   * @param bids the workers that were considered, the chosen one first
   * @param startedAt when the worker confirmed, or was given up although it may have begun; absent
   *     otherwise
   * @param endedAt absent while the attempt is live
   * @param end absent while the attempt is live
   * @param detail more about the end, for people; may be empty
   * @param progress the latest report of the handler, also after the end; absent before the first
   * @param progressAt when that report came
   */
  public record Attempt(
      AttemptId id,
      PeerId worker,
      List<ScoredBid> bids,
      Instant awardedAt,
      @Nullable Instant startedAt,
      @Nullable Instant endedAt,
      @Nullable AttemptEnd end,
      String detail,
      @Nullable Progress progress,
      @Nullable Instant progressAt) {

    private static Attempt of(JobEvent.Awarded awarded) {
      return new Attempt(
          awarded.attempt(),
          awarded.worker(),
          awarded.bids(),
          awarded.at(),
          null,
          null,
          null,
          "",
          null,
          null);
    }

    Attempt started(Instant at) {
      return new Attempt(
          id, worker, bids, awardedAt, at, endedAt, end, detail, progress, progressAt);
    }

    Attempt reported(Progress next, Instant at) {
      return new Attempt(id, worker, bids, awardedAt, startedAt, endedAt, end, detail, next, at);
    }

    Attempt ended(Instant at, AttemptEnd why, String more) {
      return new Attempt(
          id, worker, bids, awardedAt, startedAt, at, why, more, progress, progressAt);
    }
  }
}
