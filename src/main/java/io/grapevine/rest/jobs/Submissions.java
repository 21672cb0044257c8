package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.CoordinationService.Cancellation;
import io.grapevine.coordination.HandOverException;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.JournalException;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.StopSignal;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.stereotype.Component;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Submits and cancels jobs and batches, and turns the answers of the service into HTTP responses.
 */
@Component
public final class Submissions {
  /** Longest wait for the outcome of a live job that was cancelled. */
  private static final Duration CANCELLATION_LIMIT = Duration.ofSeconds(5);

  /** Pause between two questions about a job of another peer. */
  private static final Duration POLL_PAUSE = Duration.ofMillis(250);

  /** The preference of RFC 7240 section 4.4. */
  private static final Pattern STRICT =
      Pattern.compile("(?i)(^|,)\\s*handling\\s*=\\s*\"?strict\\b");

  private static final int NAMES_MAX = 5;

  private final CoordinationService service;
  private final RequesterForwarding forwarding;
  private final BatchKinds kinds;
  private final List<SubmissionPolicy> policies;
  private final Duration waitMax;
  private final String clientHeader;

  Submissions(
      CoordinationService service,
      RequesterForwarding forwarding,
      RestProperties properties,
      BatchKinds kinds,
      ObjectProvider<SubmissionPolicy> policies) {
    this.policies = policies.orderedStream().toList();
    this.forwarding = forwarding;
    this.kinds = kinds;
    this.service = service;
    this.waitMax = properties.waitMax();
    this.clientHeader = properties.clientHeader();
  }

  /** The client that submits, for its quota and its idempotency keys. */
  public String client(HttpServletRequest request) {
    return Parameters.client(request, clientHeader);
  }

  /**
   * Submits a job or batch, and waits for its outcome if the client prefers that. The response is
   * 200 with the outcome, else 202.
   *
   * @param call to the address of all jobs, or of all batches of a kind
   * @param full makes the response
   * @param bare does so without reading the journal: a client must hear of a job that is accepted
   * @throws ProblemException if the job is not accepted
   */
  public <V> ResponseEntity<V> submit(
      JobRequest request, HttpServletRequest call, Function<Job, V> full, Function<Job, V> bare) {
    String prefer = Parameters.header(call, "Prefer");
    Optional<Duration> wait = WaitPreference.parse(prefer, waitMax);
    boolean isStrict = prefer != null && STRICT.matcher(prefer).find();
    JobRequest preferred =
        wait.filter(Duration::isPositive).isPresent() ? request.awaited() : request;
    Submission answer = answer(isStrict ? preferred.strict() : preferred);
    if (answer instanceof Submission.Elsewhere(JobId id)) {
      @SuppressWarnings("unchecked") // The body is the JSON of such a view.
      ResponseEntity<V> relayed =
          (ResponseEntity<V>) elsewhere(id, request.isBatch(), call, wait, full);
      return relayed;
    }
    Job accepted = accepted(answer, request);
    Job later = accepted;
    V view;
    try {
      later = wait.map(limit -> awaited(accepted, limit)).orElse(accepted);
      view = full.apply(later);
    } catch (JournalException unreadable) {
      if (accepted.status().isFinal()) {
        throw unreadable;
      }
      later = accepted;
      view = bare.apply(accepted);
    }
    ResponseEntity.BodyBuilder response =
        response(later.id(), later.status().isFinal(), call, wait);
    if (answer instanceof Submission.KeyUnchecked unchecked) {
      response.header(
          "Idempotency-Warning",
          unasked(unchecked)
              + " If an earlier try of this request was accepted there, it is two jobs now. To be"
              + " refused instead, send Prefer: handling=strict.");
    }
    return response.body(view);
  }

  private static ResponseEntity.BodyBuilder response(
      JobId id, boolean isOver, HttpServletRequest call, Optional<Duration> wait) {
    ResponseEntity.BodyBuilder response =
        ResponseEntity.status(wait.isPresent() && isOver ? 200 : 202)
            .location(URI.create(call.getContextPath() + call.getServletPath() + "/" + id));
    wait.ifPresent(
        granted -> response.header("Preference-Applied", WaitPreference.format(granted)));
    return response;
  }

  private static String unasked(Submission.KeyUnchecked unchecked) {
    List<String> peers = unchecked.peers();
    return "%s%s could not be asked about this Idempotency-Key."
        .formatted(
            String.join(", ", peers.subList(0, Math.min(peers.size(), NAMES_MAX))),
            peers.size() > NAMES_MAX ? " and others" : "");
  }

  /** Answers a repeated request with what the peer of its job says. */
  private <V> ResponseEntity<?> elsewhere(
      JobId id,
      boolean isBatch,
      HttpServletRequest call,
      Optional<Duration> wait,
      Function<Job, V> full) {
    long end = System.nanoTime() + wait.orElse(Duration.ZERO).toNanos();
    byte[] latest = null;
    while (true) {
      Optional<byte[]> view = forwarding.view(id, call).filter(json -> status(json) != null);
      latest = view.orElse(latest);
      boolean isOver = view.map(Submissions::status).filter(JobStatus::isFinal).isPresent();
      if (view.isEmpty()) {
        Optional<Job> inherited = service.journal().find(id);
        if (inherited.isPresent()) {
          Job job = awaited(inherited.get(), Duration.ofNanos(end - System.nanoTime()));
          return response(id, job.status().isFinal(), call, wait).body(full.apply(job));
        }
      }
      if (latest == null) {
        return response(id, true, call, wait).body(outcomeOnly(id, isBatch));
      }
      if (isOver || view.isEmpty() || System.nanoTime() - end >= 0) {
        return response(id, isOver, call, wait)
            .contentType(MediaType.APPLICATION_JSON)
            .body(latest);
      }
      LockSupport.parkNanos(POLL_PAUSE.toNanos());
    }
  }

  /** The status in the JSON of a job or batch; null if another peer has sent something else. */
  private static @Nullable JobStatus status(byte[] json) {
    try {
      return JobStatus.valueOf(JsonMapper.shared().readTree(json).path("status").asString(""));
    } catch (JacksonException | IllegalArgumentException malformed) {
      return null;
    }
  }

  private JobView outcomeOnly(JobId id, boolean isBatch) {
    return JobController.broadcastOutcome(service, id)
        .filter(_ -> !isBatch)
        .map(entry -> JobView.of(entry, service.names()))
        .orElseThrow(() -> unreachable(id));
  }

  private static ProblemException unreachable(JobId id) {
    return ProblemException.temporary(
        ProblemType.REQUESTER_UNREACHABLE,
        ("This Idempotency-Key belongs to job %s, whose peer cannot be reached. Send the same"
                + " request again when it is back. A new key may run the work twice.")
            .formatted(id));
  }

  /**
   * Submits a job or batch.
   *
   * @throws ProblemException if it is not accepted
   */
  public Job accept(JobRequest request) {
    return accepted(answer(request), request);
  }

  /** The same without the {@link SubmissionPolicy}, for a controller that has rules of its own. */
  public Job acceptWithoutPolicy(JobRequest request) {
    return accepted(service.submit(request), request);
  }

  /** Hands a job over to another peer, if the policies of its work type allow that. */
  void handOver(JobId id, PeerId successor) throws HandOverException {
    Optional<WorkType> type = service.journal().find(id).map(job -> job.spec().type());
    for (SubmissionPolicy policy : policies) {
      if (type.equals(Optional.of(policy.type()))) {
        policy.admitHandOver(successor);
      }
    }
    service.others().handOver(id, successor);
  }

  private Submission answer(JobRequest request) {
    Authentication client = SecurityContextHolder.getContext().getAuthentication();
    JobRequest admitted = request;
    for (SubmissionPolicy policy : policies) {
      if (policy.type().equals(request.type())) {
        admitted = policy.admit(admitted, client);
      }
    }
    return service.submit(admitted);
  }

  private Job accepted(Submission answer, JobRequest request) {
    return switch (answer) {
      case Submission.Elsewhere(JobId id) -> throw unreachable(id);
      case Submission.KeyUnchecked unchecked ->
          Optional.ofNullable(unchecked.accepted())
              .orElseThrow(
                  () ->
                      ProblemException.temporary(
                          ProblemType.REQUESTER_UNREACHABLE,
                          unasked(unchecked)
                              + " Nothing was submitted. Retry later, or without"
                              + " handling=strict."));
      case Submission.Accepted(Job job) -> job;
      case Submission.Repeated(Job job) -> job;
      case Submission.KeyConflict conflict ->
          throw ProblemException.of(
                  ProblemType.IDEMPOTENCY_CONFLICT,
                  "Job %s used this Idempotency-Key for another request. Use a new one."
                      .formatted(conflict.existing()))
              .at(JobController.PATH + "/" + conflict.existing());
      case Submission.InvalidPayload(List<PayloadError> errors) ->
          throw invalid(request.payload(), errors);
      case Submission.OutOfRange range ->
          throw ValidationErrors.invalidJob(
              "", List.of(new PayloadError("/" + range.field(), range.detail())));
      case Submission.QueueFull full ->
          throw ProblemException.temporary(
              ProblemType.QUEUE_FULL,
              "The queue for this priority is full. Retry later or use another peer.",
              full.retryAfter());
      case Submission.OverQuota over ->
          throw ProblemException.temporary(
              ProblemType.QUOTA_EXCEEDED, over.detail(), over.retryAfter());
      case Submission.StorageUnavailable storage ->
          throw ProblemException.temporary(
              ProblemType.STORAGE_UNAVAILABLE,
              storage.trouble().sentence()
                  + " The job may not have been stored. Send the same request again; with an"
                  + " Idempotency-Key it stays one job.",
              storage.retryAfter());
      case Submission.NotAccepting not ->
          throw ProblemException.temporary(
              ProblemType.NOT_ACCEPTING, not.detail(), not.retryAfter());
    };
  }

  private ProblemException invalid(Content payload, List<PayloadError> errors) {
    Optional<BatchKind> kind = kinds.of(payload);
    if (kind.isPresent()) {
      return ValidationErrors.invalidJob("", kind.get().errorsOfSubmission(errors));
    }
    return payload.mediaType().startsWith(ShareFormat.ITEMS_MEDIA_TYPE)
        ? ValidationErrors.invalidItems(errors)
        : ValidationErrors.invalidJob("/payload", errors);
  }

  private Job awaited(Job job, Duration limit) {
    try {
      return service.await(job.id(), limit).orElse(job);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return job;
    }
  }

  /**
   * Cancels a job or batch, and waits some seconds at most until that is in the journal, so that a
   * crash cannot undo it.
   *
   * @param signal for long-running work, which then ends later; absent to end it at once
   * @return empty if it is unknown
   * @throws ProblemException if it ended in another way before
   * @throws JournalException if the outcome is not in the journal in time
   */
  public Optional<Job> cancel(JobId id, @Nullable StopSignal signal) {
    return service.cancel(id, "cancelled by the client", signal).map(this::cancelled);
  }

  private Job cancelled(Cancellation answer) {
    // The service has waited already, unless it is a live job.
    Duration limit = answer.job().spec().isLive() ? CANCELLATION_LIMIT : Duration.ZERO;
    Job job = answer.tooLate() ? answer.job() : awaited(answer.job(), limit);
    if (answer.tooLate() || (job.status().isFinal() && job.status() != JobStatus.CANCELLED)) {
      throw ProblemException.of(
          ProblemType.JOB_FINISHED,
          "It ended as %s before it could be cancelled.".formatted(job.status()));
    }
    return job;
  }
}
