package io.grapevine.rest.model;

import io.grapevine.coordination.PeerNames;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Load;
import io.grapevine.job.Outcome;
import io.grapevine.job.Preferences;
import io.grapevine.job.Priority;
import io.grapevine.job.Progress;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.ScoredBid;
import io.grapevine.job.SelectionPolicy;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.libp2p.peer.PeerId;
import io.swagger.v3.oas.annotations.media.Schema;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The state of a job, as JSON. */
@Schema(name = "Job", description = "The state of a job.")
public record JobView(
    UUID id,
    @Schema(example = "echo") String type,
    @Schema(
            description =
                "QUEUED: it waits for a worker. SOLICITING: it is the next of its kind, and an"
                    + " offer is out. DIALING: a worker was chosen. RUNNING: a worker has the job."
                    + " The others are outcomes and final.")
        JobStatus status,
    @Schema(example = "{\"team\":\"search\"}") SortedMap<String, String> labels,
    Instant submittedAt,
    @Schema(description = "Time of the outcome.") @Nullable Instant finishedAt,
    @Schema(description = "Peer to which the job was submitted.") String requester,
    @Schema(description = "Name of the requester; null if unknown.") @Nullable String requesterName,
    @Schema(description = "Worker of the latest attempt.") @Nullable String worker,
    @Schema(description = "Name of the worker; null if unknown.") @Nullable String workerName,
    @Schema(pattern = Views.DURATION, example = "PT30S") @Nullable String timeout,
    @Nullable Integer maxAttempts,
    @Nullable Delivery delivery,
    @Schema(description = "Requirements on the worker; null for none.")
        @Nullable RequirementsView requirements,
    @Schema(description = "How to choose the worker; null for the policy of the requester.")
        @Nullable SelectionPolicy policy,
    @Nullable Priority priority,
    @Schema(description = "Whether a second worker may start when the first is slow.")
        boolean hedged,
    @Schema(
            description = "Time for one attempt; null for the time that the job has left.",
            pattern = Views.DURATION,
            example = "PT10S")
        @Nullable String attemptTimeout,
    @Schema(description = "The only workers that may run it; empty for any.") List<String> workers,
    @Schema(
            description = "Time from submission to the first award; null before.",
            pattern = Views.DURATION,
            example = "PT0.002S")
        @Nullable String queuedFor,
    @Schema(
            description = "What a job without a worker waits for, in a sentence; null in lists.",
            example = "gpu-box is busy until about 14:05 CET. 3 such jobs wait.")
        @Nullable String waitsFor,
    @Schema(description = "Progress of the latest attempt; null if none runs.")
        @Nullable ProgressView progress,
    @Schema(description = "Attempts in the order of their start.") List<AttemptView> attempts,
    @Schema(
            description =
                "The workers that were considered for each attempt, the chosen one first.")
        List<BidView> bids,
    @Schema(description = "Workers that know the type and would not do a job that none did.")
        List<RefusalView> refusals,
    @Schema(description = "Why there is no result; only with an outcome other than SUCCEEDED.")
        @Nullable FailureView failure,
    @Schema(description = "What the worker delivered; only with SUCCEEDED.")
        @Nullable ResultView result,
    @Schema(
            description =
                "True if the requester cannot be reached. Then the answer has only what the outcome"
                    + " told all peers; everything else is null or empty.")
        boolean outcomeOnly) {

  /** Names of all members. */
  public static final Set<String> MEMBERS =
      Arrays.stream(JobView.class.getRecordComponents())
          .map(RecordComponent::getName)
          .collect(Collectors.toUnmodifiableSet());

  /** The view of a job in a list, which does not load its result. */
  public static JobView summary(Job job, PeerNames names) {
    return of(job, ResultView.summary(job), names);
  }

  /** The view of a job with a result that was prepared by the caller. */
  public static JobView of(Job job, @Nullable ResultView result, PeerNames names) {
    JobSpec spec = job.spec();
    Preferences asked = spec.preferences();
    Outcome outcome = job.outcome();
    return new JobView(
        spec.id().value(),
        spec.type().name(),
        job.status(),
        spec.labels(),
        job.submittedAt(),
        job.finishedAt(),
        job.requester().toString(),
        Views.name(names, job.requester()),
        Views.text(job.worker()),
        Views.name(names, job.worker()),
        spec.timeout().toString(),
        spec.maxAttempts(),
        spec.delivery(),
        RequirementsView.of(asked.requirements()),
        asked.policy(),
        asked.priority(),
        asked.hedged(),
        Views.text(asked.attemptTimeout()),
        asked.workers().stream().map(PeerId::toString).toList(),
        Views.text(waited(job)),
        null,
        ProgressView.of(job.progress(), job.progressAt()),
        job.attempts().stream().map(attempt -> AttemptView.of(attempt, names)).toList(),
        job.attempts().stream().flatMap(attempt -> BidView.of(attempt, names)).toList(),
        job.refusals().stream().map(refusal -> RefusalView.of(refusal, names)).toList(),
        outcome == null ? null : FailureView.of(outcome.failure()),
        result,
        false);
  }

  /** The view of a job whose requester cannot be reached: what its outcome told all peers. */
  public static JobView of(LedgerEntry entry, PeerNames names) {
    Outcome outcome = entry.signed().outcome();
    return new JobView(
        outcome.job().value(),
        outcome.type().name(),
        outcome.status(),
        Collections.emptySortedMap(),
        Instant.ofEpochMilli(outcome.job().epochMillis()),
        entry.receivedAt(),
        outcome.requester().toString(),
        Views.name(names, outcome.requester()),
        Views.text(outcome.worker()),
        Views.name(names, outcome.worker()),
        null,
        null,
        null,
        null,
        null,
        null,
        false,
        null,
        List.of(),
        null,
        null,
        null,
        List.of(),
        List.of(),
        List.of(),
        FailureView.of(outcome.failure()),
        null,
        true);
  }

  /** The same view of a job that waits. */
  public JobView waitingFor(String reason) {
    return new JobView(
        id,
        type,
        status,
        labels,
        submittedAt,
        finishedAt,
        requester,
        requesterName,
        worker,
        workerName,
        timeout,
        maxAttempts,
        delivery,
        requirements,
        policy,
        priority,
        hedged,
        attemptTimeout,
        workers,
        queuedFor,
        reason,
        progress,
        attempts,
        bids,
        refusals,
        failure,
        result,
        outcomeOnly);
  }

  /** Never negative, though the award and the submission may have times of different clocks. */
  private static @Nullable Duration waited(Job job) {
    if (job.attempts().isEmpty()) {
      return null;
    }
    Duration waited = Duration.between(job.submittedAt(), job.attempts().getFirst().awardedAt());
    return waited.isNegative() ? Duration.ZERO : waited;
  }

  @Schema(name = "Attempt", description = "One try at one worker.")
  public record AttemptView(
      @Schema(description = "Counts from 1.") int number,
      String worker,
      @Schema(description = "Name of the worker; null if unknown.") @Nullable String workerName,
      @Schema(description = "When its bid was chosen.") Instant awardedAt,
      @Schema(
              description =
                  "When the worker accepted the job; or, if that is not known, when the attempt was"
                      + " given up.")
          @Nullable Instant startedAt,
      @Schema(description = "When the attempt ended.") @Nullable Instant endedAt,
      @Schema(description = "Why it ended.") @Nullable AttemptEnd end,
      @Schema(description = "Details for people; may be empty.") String detail,
      @Schema(description = "The latest progress report.") @Nullable ProgressView progress) {
    static AttemptView of(Job.Attempt attempt, PeerNames names) {
      return new AttemptView(
          attempt.id().number(),
          attempt.worker().toString(),
          Views.name(names, attempt.worker()),
          attempt.awardedAt(),
          attempt.startedAt(),
          attempt.endedAt(),
          attempt.end(),
          attempt.detail(),
          ProgressView.of(attempt.progress(), attempt.progressAt()));
    }
  }

  @Schema(name = "Bid", description = "A worker that was considered for an attempt.")
  public record BidView(
      @Schema(description = "The attempt for which it was considered.") int attempt,
      String worker,
      @Schema(description = "Name of the worker; null if unknown.") @Nullable String workerName,
      @Schema(
              description =
                  "Seconds in which the result was expected from there; lower is better. 0 if no"
                      + " such run was known.",
              example = "0.25")
          double score,
      @Schema(
              description =
                  "CHOSEN: has the job, or delivered the result. FAILED: was chosen and failed."
                      + " BUSY: held no slot for it. REJECTED: another one was better.")
          BidVerdict verdict,
      @Schema(description = "Slots that the worker held for such jobs.") int freeSlots,
      LoadView load) {

    static Stream<BidView> of(Job.Attempt attempt, PeerNames names) {
      return attempt.bids().stream()
          .map(
              bid ->
                  new BidView(
                      attempt.id().number(),
                      bid.worker().toString(),
                      Views.name(names, bid.worker()),
                      bid.expectedIn() == null ? 0 : bid.expectedIn().toMillis() / 1e3,
                      BidVerdict.of(attempt, bid),
                      bid.free(),
                      LoadView.of(bid.load())));
    }
  }

  public enum BidVerdict {
    CHOSEN,
    FAILED,
    BUSY,
    REJECTED;

    static BidVerdict of(Job.Attempt attempt, ScoredBid bid) {
      if (bid.worker().equals(attempt.worker())) {
        AttemptEnd end = attempt.end();
        return end == null || end == AttemptEnd.SUCCEEDED ? CHOSEN : FAILED;
      }
      return bid.free() == 0 ? BUSY : REJECTED;
    }
  }

  @Schema(name = "Refusal", description = "A worker's refusal to bid for a job.")
  public record RefusalView(
      String worker,
      @Schema(description = "Name of the worker; null if unknown.") @Nullable String workerName,
      RefusalReason reason,
      @Schema(description = "For people; may be empty.") String detail) {
    static RefusalView of(Refusal refusal, PeerNames names) {
      return new RefusalView(
          refusal.worker().toString(),
          Views.name(names, refusal.worker()),
          refusal.reason(),
          refusal.detail());
    }
  }

  @Schema(name = "Progress", description = "Progress of an attempt.")
  public record ProgressView(
      @Schema(minimum = "0", maximum = "100") int percent,
      @Schema(description = "For people; may be empty.") String message,
      @Schema(description = "When the requester received it.") Instant at) {
    static @Nullable ProgressView of(@Nullable Progress progress, @Nullable Instant at) {
      return progress == null || at == null
          ? null
          : new ProgressView(progress.percent(), progress.message(), at);
    }
  }

  @Schema(name = "Failure", description = "Why a job did not succeed.")
  public record FailureView(
      @Schema(description = "For programs.") FailureCode code,
      @Schema(description = "For people: what happened and what to do.") String detail,
      @Schema(
              description =
                  "Whether the same request may succeed if it is submitted again. False if it would"
                      + " fail again, if the client cancelled it, and if it may run only once and"
                      + " may have run.")
          boolean retryable) {
    static @Nullable FailureView of(@Nullable Failure failure) {
      return failure == null
          ? null
          : new FailureView(failure.code(), failure.detail(), failure.retryable());
    }
  }

  @Schema(name = "Load", description = "Load of a worker, as it reports it.")
  public record LoadView(
      @Schema(description = "Running attempts.") int running,
      @Schema(description = "Slots that are held for requesters.") int reserved,
      @Schema(description = "Most attempts that run at once.") int slots,
      @Schema(description = "Share of the processors in use, 0 to 1.") double cpu,
      @Schema(description = "Share of the memory in use, 0 to 1.") double memory) {
    static LoadView of(Load load) {
      return new LoadView(load.running(), load.reserved(), load.slots(), load.cpu(), load.memory());
    }

    static @Nullable LoadView ofNullable(@Nullable Load load) {
      return load == null ? null : of(load);
    }
  }
}
