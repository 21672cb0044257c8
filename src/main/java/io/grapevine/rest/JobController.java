package io.grapevine.rest;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobPage;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JobRequest;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.rest.Parameters.PageCursor;
import io.grapevine.rest.Parameters.PageLimit;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.Page;
import io.grapevine.rest.model.ResultView;
import io.grapevine.rest.model.Views;
import io.grapevine.rest.model.WaitText;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.Problems;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.Parameter;
import io.swagger.v3.oas.annotations.enums.ParameterIn;
import io.swagger.v3.oas.annotations.media.ArraySchema;
import io.swagger.v3.oas.annotations.media.Content;
import io.swagger.v3.oas.annotations.media.ExampleObject;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springdoc.core.annotations.ParameterObject;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Jobs: submit, list, look up, cancel. */
@RestController
@RequestMapping(path = JobController.PATH, produces = MediaType.APPLICATION_JSON_VALUE)
@Tag(name = "jobs")
final class JobController {
  static final String PATH = "/api/v1/jobs";

  private final CoordinationService service;
  private final SubmissionReader reader;
  private final Submissions submissions;

  /**
   * Limits how many pages are read at once. A long page needs much processor time, and a virtual
   * thread does not yield meanwhile, so health checks would have to wait for all of them.
   */
  private final Semaphore pages =
      new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 2), true);

  JobController(CoordinationService service, SubmissionReader reader, Submissions submissions) {
    this.service = service;
    this.reader = reader;
    this.submissions = submissions;
  }

  @PostMapping(consumes = MediaType.APPLICATION_JSON_VALUE)
  @Operation(
      operationId = "submitJob",
      summary = "Submit a job",
      description =
          "The answer comes when the job is stored; its Location has the progress. With Prefer:"
              + " wait=N the answer waits up to N seconds for the outcome.",
      requestBody =
          @io.swagger.v3.oas.annotations.parameters.RequestBody(
              required = true,
              content =
                  @Content(
                      mediaType = MediaType.APPLICATION_JSON_VALUE,
                      schema = @Schema(ref = "#/components/schemas/JobSubmission"),
                      examples = {
                        @ExampleObject(
                            name = "echo",
                            summary = "Get the payload back",
                            value = Examples.ECHO),
                        @ExampleObject(
                            name = "echo-slow",
                            summary = "Get it back after two seconds",
                            value = Examples.ECHO_SLOW),
                        @ExampleObject(
                            name = "echo-choosy",
                            summary = "Say which worker may have it, and how urgent it is",
                            value = Examples.ECHO_CHOOSY),
                        @ExampleObject(
                            name = "web-scrape",
                            summary = "Read a web page (this one, in a local network)",
                            value = Examples.WEB_SCRAPE),
                        @ExampleObject(
                            name = "http",
                            summary = "Have a configured endpoint do it",
                            value = Examples.HTTP)
                      })))
  @SubmissionCall
  ResponseEntity<JobView> submit(
      @RequestBody byte[] body,
      @Parameter(
              name = "X-Client-Id",
              in = ParameterIn.HEADER,
              description =
                  "Who the client says it is, 1 to 128 printable ASCII characters, for its quota;"
                      + " without it, its address. The name of the header can be configured.",
              schema = @Schema(type = "string", maxLength = 128))
          HttpServletRequest request,
      @SubmissionCall.Key
          // Not required by its type either, but Spring would read the annotations at each request.
          @RequestHeader(name = "Idempotency-Key", required = false)
          @Nullable String idempotencyKey,
      @Parameter(description = WaitPreference.DESCRIPTION, example = "wait=20")
          @RequestHeader(name = "Prefer", required = false)
          @Nullable String prefer) {
    JobRequest job =
        reader.job(body, submissions.client(request), Parameters.idempotencyKey(idempotencyKey));
    return submissions.submit(
        job,
        request.getContextPath() + PATH,
        prefer,
        this::view,
        accepted -> JobView.of(accepted, null, service.names()));
  }

  @GetMapping
  @Operation(
      operationId = "listJobs",
      summary = "List the jobs that were submitted to this peer",
      description = "The newest first. All filters must match.",
      parameters =
          @Parameter(
              name = "label",
              in = ParameterIn.QUERY,
              description = "A label of the job, as name=value; may be repeated.",
              array = @ArraySchema(schema = @Schema(type = "string"))))
  @Problems(ProblemType.INVALID_REQUEST)
  Page.Jobs list(
      @ParameterObject JobFilter filter,
      @Parameter(description = "Only the shares of this batch. Default: jobs outside of batches.")
          @Schema(format = "uuid")
          @RequestParam
          @Nullable String batch,
      @Parameter(description = "Only later jobs.") @Schema(format = "date-time") @RequestParam
          @Nullable String submittedAfter,
      @Parameter(description = "Only earlier jobs.") @Schema(format = "date-time") @RequestParam
          @Nullable String submittedBefore,
      @Parameter(
              description =
                  "Words that a job must all have, in any case: in its id, type, status, labels,"
                      + " required values, worker or failure, or in the first 2 KiB of a payload"
                      + " that this client may read. With it, limit counts the jobs that are"
                      + " searched, so a page may be empty and still have a nextCursor.")
          @RequestParam
          @Nullable String search,
      @PageLimit @RequestParam @Nullable String limit,
      @PageCursor @RequestParam @Nullable String cursor,
      HttpServletRequest request) {
    JobId shares = Parameters.jobId("batch", batch);
    JobQuery query =
        filter.toQuery(
            request,
            service.names(),
            Parameters.instant("submittedAfter", submittedAfter),
            Parameters.instant("submittedBefore", submittedBefore),
            Parameters.jobId("cursor", cursor),
            Parameters.limit(limit),
            shares == null ? new JobQuery.Scope.Jobs() : new JobQuery.Scope.SharesOf(shares));
    Predicate<Job> isFound =
        search == null ? _ -> true : new JobSearch(service, submissions.client(request), search);
    pages.acquireUninterruptibly();
    try {
      JobPage page = service.list(query);
      return new Page.Jobs(
          page.jobs().stream()
              .filter(isFound)
              .map(job -> JobView.summary(job, service.names()))
              .toList(),
          Views.text(page.next()));
    } finally {
      pages.release();
    }
  }

  @GetMapping("/{id}")
  @Operation(
      operationId = "getJob",
      summary = "Show a job",
      description =
          "Any peer answers. If the requester of the job cannot be reached and the job is over, the"
              + " answer has only what the outcome told all peers, and outcomeOnly is true.")
  @Problems({ProblemType.JOB_NOT_FOUND, ProblemType.REQUESTER_UNREACHABLE})
  JobView find(@PathVariable @Schema(format = "uuid") String id) {
    JobId job = Parameters.jobId(id);
    return service
        .find(job)
        .map(this::view)
        .or(() -> broadcastOutcome(service, job).map(entry -> JobView.of(entry, service.names())))
        .orElseThrow(() -> Parameters.jobNotFound(id));
  }

  @PostMapping("/{id}/cancel")
  @ResponseStatus(HttpStatus.ACCEPTED)
  @Operation(
      operationId = "cancelJob",
      summary = "Cancel a job",
      description = "The answer comes when the cancellation is stored, or after five seconds.")
  @Problems({
    ProblemType.JOB_NOT_FOUND,
    ProblemType.JOB_FINISHED,
    ProblemType.REQUESTER_UNREACHABLE
  })
  JobView cancel(@PathVariable @Schema(format = "uuid") String id) {
    return view(
        submissions.cancel(Parameters.jobId(id)).orElseThrow(() -> Parameters.jobNotFound(id)));
  }

  /** The job with its result, which is read only if there is one. */
  private JobView view(Job job) {
    ResultView result =
        job.status() == JobStatus.SUCCEEDED
            ? service.result(job.id(), 0, ResultView.JSON_SIZE_MAX).map(ResultView::of).orElse(null)
            : null;
    JobView view = JobView.of(job, result, service.names());
    boolean isWaiting = job.status() == JobStatus.QUEUED || job.status() == JobStatus.SOLICITING;
    return isWaiting
        ? service
            .waitReason(job.id())
            .map(reason -> view.waitingFor(WaitText.of(job.spec(), reason, service)))
            .orElse(view)
        : view;
  }

  /** The outcome that the requester of the job has broadcast. */
  static Optional<LedgerEntry> broadcastOutcome(CoordinationService service, JobId id) {
    return service.names().peers().stream()
        .filter(id::mayBelongTo)
        .flatMap(requester -> service.ledger().find(requester, id).stream())
        .findFirst();
  }
}
