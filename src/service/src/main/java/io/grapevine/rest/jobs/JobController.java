package io.grapevine.rest.jobs;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Refusal;
import io.grapevine.job.WaitReason;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.model.ResultView;
import io.grapevine.rest.model.WaitText;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestAttribute;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Jobs: submit, list, look up, cancel. */
@RestController
@RequestMapping(path = JobController.PATH, produces = MediaType.APPLICATION_JSON_VALUE)
final class JobController {
  static final String PATH = "/api/v1/jobs";

  private final CoordinationService service;
  private final SubmissionReader reader;
  private final Submissions submissions;
  private final JobPages pages;

  JobController(
      CoordinationService service,
      SubmissionReader reader,
      Submissions submissions,
      JobPages pages) {
    this.service = service;
    this.reader = reader;
    this.submissions = submissions;
    this.pages = pages;
  }

  @PostMapping(consumes = MediaType.APPLICATION_JSON_VALUE)
  ResponseEntity<JobView> submit(HttpServletRequest request) throws IOException {
    String client = submissions.client(request);
    String key = Parameters.idempotencyKey(request);
    // The store has its own copy of a large payload by the time the job is accepted.
    try (Spool.Scope files = reader.openFiles(request, client)) {
      JobRequest job = reader.job(reader.body(request, files), client, key);
      return submissions.submit(
          job, request, this::view, accepted -> JobView.summary(accepted, service.names()));
    }
  }

  @GetMapping
  PageView<JobView> list(
      JobFilter filter,
      @RequestParam @Nullable String batch,
      @RequestParam @Nullable String submittedAfter,
      @RequestParam @Nullable String submittedBefore,
      @RequestParam @Nullable String search,
      @RequestParam @Nullable String limit,
      @RequestParam @Nullable String cursor,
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
    Predicate<Job> isFound = search == null ? _ -> true : new JobSearch(service, search);
    return pages.read(query, isFound, job -> JobView.summary(job, service.names()));
  }

  /** Other clients get the outcome, which is public. */
  @GetMapping("/{id}")
  JobView find(@PathVariable String id, @RequestAttribute(JobGate.CALLER) Caller caller) {
    JobId job = Parameters.jobId(id);
    return service
        .journal()
        .find(job)
        .filter(found -> caller.mayUse(found.spec()))
        .map(this::view)
        .or(() -> broadcastOutcome(service, job).map(entry -> JobView.of(entry, service.names())))
        .orElseThrow(() -> Parameters.jobNotFound(id));
  }

  @PostMapping("/{id}/cancel")
  @ResponseStatus(HttpStatus.ACCEPTED)
  JobView cancel(@PathVariable String id, @RequestParam(required = false) @Nullable String signal) {
    return view(
        submissions
            .cancel(Parameters.jobId(id), Parameters.stopSignal(signal))
            .orElseThrow(() -> Parameters.jobNotFound(id)));
  }

  /** The job with its result, which is read only if there is one. */
  private JobView view(Job job) {
    ResultView result =
        job.outcome() != null && job.outcome().hasResult()
            ? service.journal().result(job.id()).map(ResultView::of).orElse(null)
            : null;
    boolean isWaiting = job.status() == JobStatus.QUEUED || job.status() == JobStatus.SOLICITING;
    Optional<WaitReason> reason = isWaiting ? service.waitReason(job.id()) : Optional.empty();
    String waitsFor = reason.map(one -> WaitText.of(job.spec(), one, service)).orElse(null);
    List<Refusal> refusals = reason.map(WaitReason::refusals).orElse(job.refusals());
    CallbackStatus callback = service.journal().callbackStatus(job).orElse(null);
    return JobView.of(job, result, waitsFor, refusals, callback, service.names());
  }

  /** The outcome that the requester of the job has broadcast. */
  static Optional<LedgerEntry> broadcastOutcome(CoordinationService service, JobId id) {
    return service.names().peers().stream()
        .filter(id::mayBelongTo)
        .flatMap(requester -> service.ledger().find(requester, id).stream())
        .findFirst();
  }
}
