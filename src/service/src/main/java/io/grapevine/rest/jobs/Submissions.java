package io.grapevine.rest.jobs;

import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.CoordinationService.Cancellation;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.limits.HeapBudget;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.SubmissionView;
import io.grapevine.rest.problem.Links;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationErrors;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Component;

/** Submits and cancels jobs, and converts the service's results to HTTP responses. */
@Component
final class Submissions {

  private final CoordinationService service;
  private final JobViews views;
  private final Waits waits;
  private final Duration maxWait;

  Submissions(CoordinationService service, JobViews views, Waits waits, RestProperties properties) {
    this.waits = waits;
    this.service = service;
    this.views = views;
    this.maxWait = properties.maxWait();
  }

  /**
   * Submits a job, and waits for its outcome if the request has {@code Prefer: wait}. The status is
   * 200 if the job finished within that wait, and 202 otherwise.
   *
   * @param prefer the value of the {@code Prefer} header
   * @throws ProblemException if the job is not accepted
   */
  ResponseEntity<SubmissionView<JobView>> submit(JobRequest request, @Nullable String prefer) {
    return submit(request, prefer, errors -> invalid(request.payload(), errors, ""));
  }

  /**
   * @param invalid returns the problem for the errors in the payload
   */
  ResponseEntity<SubmissionView<JobView>> submit(
      JobRequest request,
      @Nullable String prefer,
      Function<List<PayloadError>, ProblemException> invalid) {
    Optional<Duration> wait = WaitPreference.parse(prefer, maxWait);
    Submission answer = service.submit(request);
    if (answer instanceof Submission.InvalidPayload(List<PayloadError> errors)) {
      throw invalid.apply(errors);
    }
    Job accepted = accepted(answer, request.payload());
    boolean isComplete;
    JobView view;
    try {
      Optional<Job> later = wait.flatMap(limit -> waits.await(accepted, limit));
      wait = wait.filter(_ -> later.isPresent());
      view = views.full(later.orElse(accepted));
      isComplete = later.filter(job -> job.status().isFinal()).isPresent();
    } catch (StoreAccessException
        | UncheckedIOException
        | HeapBudget.NoMemoryException unreadable) {
      isComplete = false;
      view = views.accepted(accepted);
    }
    ResponseEntity.BodyBuilder response =
        ResponseEntity.status(isComplete ? 200 : 202)
            .location(URI.create(Links.to(JobController.PATH + "/" + accepted.id())));
    wait.ifPresent(
        granted -> response.header("Preference-Applied", WaitPreference.format(granted)));
    return response.body(new SubmissionView<>(view, answer instanceof Submission.Repeated));
  }

  /**
   * Submits the jobs atomically: either all are accepted, or none.
   *
   * @throws ProblemException if they are not accepted
   */
  BulkSubmission.Accepted acceptAll(List<JobRequest> requests) {
    return switch (service.submitAll(requests)) {
      case BulkSubmission.Accepted all -> all;
      case BulkSubmission.Refused(int index, Submission reason) ->
          throw refusal(reason, requests.get(index).payload(), "/jobs/" + index);
    };
  }

  /**
   * Returns the job of an answer.
   *
   * @throws ProblemException if the answer is a refusal
   */
  static Job accepted(Submission answer, Content payload) {
    return switch (answer) {
      case Submission.Accepted(Job job) -> job;
      case Submission.Repeated(Job job) -> job;
      default -> throw refusal(answer, payload, "");
    };
  }

  /**
   * Returns the problem response for a rejected job.
   *
   * @param pointer the JSON pointer to the job in the body of the request
   */
  static ProblemException refusal(Submission answer, Content payload, String pointer) {
    return switch (answer) {
      case Submission.Accepted _, Submission.Repeated _ ->
          throw new IllegalArgumentException("the job was accepted");
      case Submission.KeyConflict conflict ->
          ProblemException.of(
                  ProblemType.IDEMPOTENCY_CONFLICT,
                  "Job %s used this Idempotency-Key for a different request. Use a new key."
                      .formatted(conflict.existing()))
              .at(JobController.PATH + "/" + conflict.existing());
      case Submission.InvalidPayload(List<PayloadError> errors) ->
          invalid(payload, errors, pointer);
      case Submission.OutOfRange range ->
          ValidationErrors.invalidJob(
              pointer, List.of(new PayloadError("/" + range.field(), range.detail())));
      case Submission.TooLarge(String detail) ->
          ProblemException.of(ProblemType.CONTENT_TOO_LARGE, detail);
      case Submission.QueueFull full ->
          ProblemException.temporary(
              ProblemType.QUEUE_FULL,
              "The queue is full. Retry later, add workers, or raise grapevine.jobs.max-waiting and"
                  + " max-waiting-size.",
              full.retryAfter());
      case Submission.OverQuota over ->
          ProblemException.temporary(ProblemType.QUOTA_EXCEEDED, over.detail(), over.retryAfter());
      case Submission.StorageUnavailable storage ->
          ProblemException.temporary(
              ProblemType.STORAGE_UNAVAILABLE,
              storage.fault().sentence()
                  + " The job may not have been stored. Send the same request again; an"
                  + " Idempotency-Key prevents a duplicate job.",
              storage.retryAfter());
      case Submission.NotAccepting not ->
          ProblemException.temporary(ProblemType.NOT_ACCEPTING, not.detail(), not.retryAfter());
    };
  }

  private static ProblemException invalid(
      Content payload, List<PayloadError> errors, String pointer) {
    return ListTypes.isBatch(payload.mediaType())
        ? ValidationErrors.invalidItems(errors, _ -> "")
        : ValidationErrors.invalidJob(pointer + "/payload", errors);
  }

  private Job reread(Job job) {
    try {
      return service.await(job.id(), Duration.ZERO).orElse(job);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return job;
    }
  }

  /**
   * Cancels a job, and waits up to a few seconds until the cancellation is durable, so that a crash
   * cannot undo it.
   *
   * @return the job, or empty if it is unknown
   * @throws ProblemException if the job has already finished with another status
   * @throws StoreAccessException if the cancellation is not stored in time
   */
  Optional<Job> cancel(JobId id) {
    return service.cancel(id, "cancelled by the client").map(this::cancelled);
  }

  private Job cancelled(Cancellation answer) {
    // The returned job predates the cancellation, so read it again.
    Job job = answer.tooLate() ? answer.job() : reread(answer.job());
    if (answer.tooLate() || (job.status().isFinal() && job.status() != JobStatus.CANCELLED)) {
      throw ProblemException.of(
          ProblemType.JOB_FINISHED,
          "The job ended as %s before it could be cancelled.".formatted(job.status()));
    }
    return job;
  }

  /**
   * Returns a 202 response with the new job's {@code Location}, as for a retry or a manual run of a
   * schedule.
   */
  static ResponseEntity<JobView> created(JobView job) {
    return ResponseEntity.accepted()
        .location(URI.create(Links.to(JobController.PATH + "/" + job.id())))
        .body(job);
  }
}
