package io.grapevine.rest.model;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.store.FailedPart;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Contact;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.OptionRules;
import io.grapevine.job.Outcome;
import io.grapevine.job.Progress;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WaitReason;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.ledger.LedgerEntry;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The state of a job, as JSON. */
public record JobView(
    UUID id,
    String type,
    JobStatus status,
    @Nullable ResultView result,
    @Nullable FailureView failure,
    Instant submittedAt,
    @Nullable Instant finishedAt,
    String requester,
    @Nullable String requesterName,
    @Nullable String submitter,
    @Nullable String worker,
    @Nullable String workerName,
    @JsonUnwrapped @JsonIgnoreProperties({"type", "payload"}) JobSubmission options,
    List<String> defaulted,
    @Nullable String queuedFor,
    @Nullable String waitsFor,
    WaitReason.@Nullable Cause waitCause,
    boolean retrying,
    @Nullable String error,
    @Nullable Instant nextAttemptAt,
    @Nullable String retryOf,
    @Nullable String retriedBy,
    @Nullable String parent,
    JobTrees.@Nullable Part part,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) @Nullable List<String> payloadFiles,
    @Nullable ChildrenView children,
    @Nullable ProgressView progress,
    List<AttemptView> attempts,
    List<BidView> bids,
    List<RefusalView> refusals,
    @Nullable CallbackStatus callbackStatus,
    boolean outcomeOnly) {

  /** The names of all JSON members except the job options. */
  static final Set<String> MEMBERS =
      Arrays.stream(JobView.class.getRecordComponents())
          .filter(member -> member.getType() != JobSubmission.class)
          .map(RecordComponent::getName)
          .collect(Collectors.toUnmodifiableSet());

  /**
   * The facts about a job that cannot be derived from its history.
   *
   * @param waitsFor what the job is waiting for, or null if it is not waiting
   * @param refusals the refusals of workers that have declined the job
   * @param nextAttemptAt the time at which the current backoff ends
   */
  public record Circumstances(
      WaitText.@Nullable Wait waitsFor,
      List<Refusal> refusals,
      @Nullable Instant nextAttemptAt,
      @Nullable JobId retriedBy,
      JobTrees.@Nullable Counts children,
      JobTrees.@Nullable Part part,
      @Nullable FailedPart failedPart) {
    /** Creates the circumstances of a job without children. */
    public Circumstances(
        WaitText.@Nullable Wait waitsFor,
        List<Refusal> refusals,
        @Nullable Instant nextAttemptAt,
        @Nullable JobId retriedBy) {
      this(waitsFor, refusals, nextAttemptAt, retriedBy, null, null, null);
    }

    /**
     * Returns a copy with the job's position in its parent, and the descendant that caused its
     * failure.
     */
    public Circumstances inTree(JobTrees.@Nullable Part own, @Nullable FailedPart failed) {
      return new Circumstances(waitsFor, refusals, nextAttemptAt, retriedBy, children, own, failed);
    }
  }

  public record ChildrenView(
      int total,
      int running,
      int succeeded,
      int failed,
      @Nullable String lastStep,
      Map<String, Map<String, Integer>> codeVersions) {
    static ChildrenView of(JobTrees.Counts it) {
      return new ChildrenView(
          it.total(),
          it.running(),
          it.succeeded(),
          it.failed(),
          Views.text(it.lastStep()),
          it.codeVersions());
    }
  }

  /** The view of a job from its history alone. */
  public static JobView summary(Job job, PeerNames names) {
    return of(
        job,
        ResultView.summary(job),
        new Circumstances(null, job.refusals(), null, null),
        List.of(),
        null,
        names);
  }

  public static JobView of(
      Job job,
      @Nullable ResultView result,
      Circumstances now,
      List<String> payloadFiles,
      @Nullable CallbackStatus callback,
      PeerNames names) {
    JobSpec spec = job.spec();
    Outcome outcome = job.outcome();
    Optional<WaitText.Wait> wait =
        Optional.ofNullable(now.waitsFor())
            .or(() -> job.openAttempt().flatMap(it -> WaitText.of(it, names)));
    return new JobView(
        spec.id().value(),
        spec.type().name(),
        job.status(),
        result,
        outcome == null ? null : FailureView.of(outcome.failure(), job, now.failedPart(), names),
        job.submittedAt(),
        job.finishedAt(),
        job.requester().toString(),
        Views.name(names, job.requester()),
        spec.client(),
        Views.text(job.worker()),
        Views.workerName(names, job.worker()),
        JobSubmission.of(spec.type(), null, job.currentOptions()),
        defaulted(spec.options()),
        Views.text(waited(job)),
        wait.map(WaitText.Wait::text).orElse(null),
        wait.map(WaitText.Wait::cause).orElse(null),
        job.isRetrying(),
        job.error().orElse(null),
        now.nextAttemptAt(),
        Views.text(spec.options().retryOf()),
        Views.text(now.retriedBy()),
        Views.text(spec.parent()),
        now.part(),
        payloadFiles,
        now.children() == null ? null : ChildrenView.of(now.children()),
        now.children() != null && outcome == null
            ? ProgressView.of(now.children(), job)
            : job.openAttempt().filter(it -> it.lapse() == null).map(ProgressView::of).orElse(null),
        job.attempts().stream().map(attempt -> AttemptView.of(attempt, names)).toList(),
        job.attempts().stream().flatMap(attempt -> BidView.of(attempt, names)).toList(),
        now.refusals().stream().map(refusal -> RefusalView.of(refusal, names)).toList(),
        callback,
        false);
  }

  /** The view of a job that is known only from its broadcast outcome. */
  public static JobView of(LedgerEntry entry, PeerNames names) {
    Outcome outcome = entry.outcome();
    return new JobView(
        outcome.job().value(),
        outcome.type().name(),
        outcome.status(),
        null,
        FailureView.of(outcome.failure()),
        Instant.ofEpochMilli(outcome.job().epochMillis()),
        entry.receivedAt(),
        outcome.requester().toString(),
        Views.name(names, outcome.requester()),
        null,
        Views.text(outcome.worker()),
        Views.name(names, outcome.worker()),
        JobSubmission.of(outcome.type(), null, null),
        List.of(),
        null,
        null,
        null,
        false,
        null,
        null,
        null,
        null,
        null,
        null,
        List.of(),
        null,
        null,
        List.of(),
        List.of(),
        List.of(),
        null,
        true);
  }

  /**
   * Names the defaults that would have another effect as a job's own options. They would override a
   * worker's declaration, and a timeout would replace the default timeout of each attempt.
   */
  private static List<String> defaulted(JobOptions accepted) {
    JobOptions own = OptionRules.withoutDeclarable(accepted);
    boolean hasDefaultTimeout =
        JobOptions.MAX_TIMEOUT.equals(accepted.timeout()) && accepted.attemptTimeout() != null;
    return Stream.of(
            hasDefaultTimeout ? "timeout" : null,
            own.maxAttempts() == null ? "maxAttempts" : null,
            own.namedDelivery() == null ? "delivery" : null,
            own.attemptTimeout() == null ? "attemptTimeout" : null,
            own.backoff() == null ? "backoff" : null)
        .filter(Objects::nonNull)
        .toList();
  }

  /**
   * How long the job waited for its first award; null if it has not been awarded. The result is
   * clamped at zero, since the times may come from different clocks.
   */
  private static @Nullable Duration waited(Job job) {
    if (job.attempts().isEmpty()) {
      return null;
    }
    Instant since = Objects.requireNonNullElse(job.spec().options().runAt(), job.submittedAt());
    Duration waited = Duration.between(since, job.attempts().getFirst().awardedAt());
    return waited.isNegative() ? Duration.ZERO : waited;
  }

  public record AttemptView(
      int number,
      int award,
      String worker,
      @Nullable String workerName,
      Instant awardedAt,
      @Nullable Instant startedAt,
      @Nullable Instant endedAt,
      @Nullable AttemptEnd end,
      String detail,
      @Nullable String stackTrace,
      @Nullable String codeVersion,
      @Nullable ProgressView progress,
      @Nullable Contact contact,
      @Nullable Instant silentSince) {
    static AttemptView of(Job.Attempt attempt, PeerNames names) {
      JobEvent.ContactChanged lapse = attempt.lapse();
      Contact contact = lapse == null ? Contact.HEARD : lapse.contact();
      return new AttemptView(
          attempt.number(),
          attempt.id().number(),
          attempt.worker().toString(),
          Views.workerName(names, attempt.worker()),
          attempt.awardedAt(),
          attempt.startedAt(),
          attempt.endedAt(),
          attempt.end(),
          attempt.detail(),
          attempt.stackTrace(),
          attempt.codeVersion(),
          ProgressView.of(attempt),
          attempt.end() == null && (attempt.startedAt() != null || lapse != null) ? contact : null,
          lapse == null || contact == Contact.RESULT_WAITING ? null : lapse.heardAt());
    }
  }

  public record BidView(
      int attempt,
      int award,
      String worker,
      @Nullable String workerName,
      double score,
      BidVerdict verdict,
      int freeSlots,
      Load load) {

    static Stream<BidView> of(Job.Attempt attempt, PeerNames names) {
      return attempt.bids().stream()
          .map(
              bid ->
                  new BidView(
                      attempt.number(),
                      attempt.id().number(),
                      bid.worker().toString(),
                      Views.name(names, bid.worker()),
                      bid.expectedIn() == null ? 0 : bid.expectedIn().toMillis() / 1e3,
                      BidVerdict.of(attempt, bid),
                      bid.free(),
                      bid.load()));
    }
  }

  public enum BidVerdict {
    CHOSEN,
    FAILED,
    OUTBID,
    NO_SLOT_RESERVED,
    BUSY,
    EXCLUDED;

    static BidVerdict of(Job.Attempt attempt, ScoredBid bid) {
      if (bid.worker().equals(attempt.worker())) {
        AttemptEnd end = attempt.end();
        return end == null || end.hasResult() ? CHOSEN : FAILED;
      }
      return switch (bid.standing()) {
        case SLOT_RESERVED -> OUTBID;
        case NO_SLOT_RESERVED -> NO_SLOT_RESERVED;
        case BUSY -> BUSY;
        case EXCLUDED -> EXCLUDED;
      };
    }
  }

  public record RefusalView(
      String worker, @Nullable String workerName, RefusalReason reason, String detail) {
    static RefusalView of(Refusal refusal, PeerNames names) {
      return new RefusalView(
          refusal.worker().toString(),
          Views.name(names, refusal.worker()),
          refusal.reason(),
          refusal.detail());
    }
  }

  public record ProgressView(int percent, String message, Instant at) {
    static ProgressView of(JobTrees.Counts children, Job parent) {
      int ended = children.succeeded() + children.failed();
      String message =
          children.total() == 0
              ? "Creating child jobs"
              : "%s of %s children have ended".formatted(ended, children.total())
                  + (children.failed() == 0 ? "" : ", and %s failed".formatted(children.failed()));
      // Merging the results counts as one more step, so an unfinished parent never reports 100
      // percent.
      return new ProgressView(
          100 * ended / (children.total() + 1),
          children.lastStep() == null ? message : "Waiting for its last step",
          parent.submittedAt());
    }

    static @Nullable ProgressView of(Job.Attempt attempt) {
      Progress progress = attempt.progress();
      Instant at = attempt.progressAt();
      return progress == null || at == null
          ? null
          : new ProgressView(progress.percent(), progress.message(), at);
    }
  }

  /**
   * Why a job has no result.
   *
   * @param job the descendant whose failure caused this job to fail; absent in lists, and for any
   *     other failure
   * @param stackTrace the stack trace of that descendant
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record FailureView(
      FailureCode code,
      String detail,
      boolean retryable,
      @Nullable UUID job,
      @Nullable String stackTrace) {
    static @Nullable FailureView of(
        @Nullable Failure failure, Job job, @Nullable FailedPart part, PeerNames names) {
      if (failure == null) {
        return null;
      }
      String detail = Views.withNames(names, job, failure.detail());
      return part == null
          ? new FailureView(failure.code(), detail, failure.retryable(), null, null)
          : new FailureView(
              failure.code(),
              detail + "\n" + part.describe(names),
              failure.retryable(),
              part.job().id().value(),
              part.stackTrace().orElse(null));
    }

    static @Nullable FailureView of(@Nullable Failure failure) {
      return failure == null
          ? null
          : new FailureView(failure.code(), failure.detail(), failure.retryable(), null, null);
    }
  }
}
