package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.CoordinationService.Cancellation;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.JournalException;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ShareFormat;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.work.run.Lending;
import io.grapevine.work.web.CrawlPlan;
import jakarta.servlet.http.HttpServletRequest;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.stereotype.Component;

/**
 * Submits and cancels jobs and batches, and turns the answers of the service into HTTP responses.
 */
@Component
public final class Submissions {
  /** Longest wait for the outcome of a cancellation, for large batches or a store that is stuck. */
  private static final Duration CANCELLATION_LIMIT = Duration.ofSeconds(5);

  private final CoordinationService service;
  private final Access access;
  private final Duration waitMax;
  private final String clientHeader;

  Submissions(CoordinationService service, RestProperties properties, Access access) {
    this.access = access;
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
   * @param path address of all jobs or batches
   * @param prefer the header of that name
   * @param full makes the response
   * @param bare does so without reading the journal: a client must hear of a job that is accepted
   * @throws ProblemException if the job is not accepted
   */
  public <V> ResponseEntity<V> submit(
      JobRequest request,
      String path,
      @Nullable String prefer,
      Function<Job, V> full,
      Function<Job, V> bare) {
    Job accepted = accept(request);
    Optional<Duration> wait = WaitPreference.parse(prefer, waitMax);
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
    boolean finished = wait.isPresent() && later.status().isFinal();
    ResponseEntity.BodyBuilder response =
        ResponseEntity.status(finished ? 200 : 202).location(URI.create(path + "/" + later.id()));
    wait.ifPresent(granted -> response.header("Preference-Applied", "wait=" + granted.toSeconds()));
    return response.body(view);
  }

  /**
   * Submits a job or batch.
   *
   * @throws ProblemException if it is not accepted
   */
  public Job accept(JobRequest request) {
    if (request.type().equals(Lending.TYPE)) {
      requireRightToRun();
    }
    return switch (service.submit(request)) {
      case Submission.Accepted(Job job) -> job;
      case Submission.Repeated(Job job) -> job;
      case Submission.KeyConflict conflict ->
          throw ProblemException.of(
              ProblemType.IDEMPOTENCY_CONFLICT,
              "Job %s has this key and was a different request. Use a new key."
                  .formatted(conflict.existing()));
      case Submission.InvalidPayload(List<PayloadError> errors) ->
          throw CrawlPlan.isCrawl(request.payload())
              ? ValidationErrors.invalidJob("", CrawlReader.errors(errors))
              : request.payload().mediaType().equals(ShareFormat.ITEMS_MEDIA_TYPE)
                  ? ValidationErrors.invalidItems(errors)
                  : ValidationErrors.invalidJob("/payload", errors);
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
              "The job may not have been stored. Send the same request again; with an"
                  + " Idempotency-Key it stays one job.",
              storage.retryAfter());
      case Submission.NotAccepting not ->
          throw ProblemException.temporary(
              ProblemType.NOT_ACCEPTING, not.detail(), not.retryAfter());
    };
  }

  /** The right depends on the body, so the filters cannot check it. */
  private void requireRightToRun() {
    if (access.isOpen()) {
      throw ProblemException.of(
          ProblemType.RIGHT_MISSING,
          "This peer needs no key, so it accepts no commands. Remove grapevine.access.open.");
    }
    Authentication client = SecurityContextHolder.getContext().getAuthentication();
    if (client == null || !Right.RUN.isHeldBy(client)) {
      throw ProblemException.of(
          ProblemType.RIGHT_MISSING,
          "A command needs the right run. Use another key, or give this one the right.");
    }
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
   * Cancels a job or batch, and waits some seconds at most for its outcome. Once that is in the
   * journal, a crash cannot undo the cancellation.
   *
   * @return empty if it is unknown
   * @throws ProblemException if it ended in another way before
   */
  public Optional<Job> cancel(JobId id) {
    return service.cancel(id, "cancelled by the client").map(this::cancelled);
  }

  private Job cancelled(Cancellation answer) {
    Job job = answer.tooLate() ? answer.job() : awaited(answer.job(), CANCELLATION_LIMIT);
    if (answer.tooLate() || (job.status().isFinal() && job.status() != JobStatus.CANCELLED)) {
      throw ProblemException.of(
          ProblemType.JOB_FINISHED,
          "It ended as %s before it could be cancelled.".formatted(job.status()));
    }
    return job;
  }
}
