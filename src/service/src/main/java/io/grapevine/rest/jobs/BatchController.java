package io.grapevine.rest.jobs;

import io.grapevine.coordination.BatchService;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JobRequest;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.Refusal;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WorkType;
import io.grapevine.job.batch.BatchProgress;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.model.BatchView;
import io.grapevine.rest.model.LeftOutView;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.model.WaitText;
import io.grapevine.rest.problem.ProblemException;
import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/**
 * Batches: submit, look up, list, cancel. The controller of a {@link BatchKind} delegates to the
 * public methods.
 */
@RestController
@RequestMapping(produces = MediaType.APPLICATION_JSON_VALUE)
public final class BatchController {
  static final String PATH = "/api/v1/batches";

  private final CoordinationService service;
  private final BatchService batches;
  private final Submissions submissions;
  private final SubmissionReader reader;
  private final JobPages pages;
  private final BatchKinds kinds;

  BatchController(
      CoordinationService service,
      BatchService batches,
      SubmissionReader reader,
      Submissions submissions,
      BatchKinds kinds,
      JobPages pages) {
    this.service = service;
    this.batches = batches;
    this.submissions = submissions;
    this.reader = reader;
    this.pages = pages;
    this.kinds = kinds;
  }

  @PostMapping(
      path = PATH,
      consumes = {ShareFormat.ITEMS_MEDIA_TYPE, MediaType.APPLICATION_JSON_VALUE})
  ResponseEntity<BatchView> submit(
      HttpServletRequest request, @RequestBody(required = false) byte @Nullable [] body) {
    JobRequest batch =
        reader.batch(request, body == null ? new byte[0] : body, submissions.client(request));
    return submissions.submit(batch, request, this::view, this::bare);
  }

  /**
   * Submits a batch of a {@link BatchKind}, with the options in the query of the request.
   *
   * @param parser makes the payload of the body, or throws a {@link ProblemException}
   */
  public ResponseEntity<BatchView> submit(
      HttpServletRequest request, byte[] body, WorkType type, Function<byte[], Content> parser) {
    JobRequest batch = reader.batch(request, body, submissions.client(request), type, parser);
    return submissions.submit(batch, request, this::view, this::bare);
  }

  /** Shows a batch. */
  @GetMapping(PATH + "/{id}")
  public BatchView find(@PathVariable String id) {
    return view(batch(id));
  }

  @GetMapping(PATH)
  PageView<BatchView> list(
      @RequestParam @Nullable String type,
      @RequestParam @Nullable String limit,
      @RequestParam @Nullable String cursor,
      HttpServletRequest request) {
    JobQuery query =
        new JobQuery(
            null,
            Parameters.workType(type),
            Map.of(),
            null,
            null,
            null,
            Parameters.jobId("cursor", cursor),
            Parameters.limit(limit),
            new JobQuery.Scope.Batches(),
            Callers.local(request));
    return pages.read(query, _ -> true, this::view);
  }

  /** Cancels a batch, and shows it. */
  @PostMapping(PATH + "/{id}/cancel")
  @ResponseStatus(HttpStatus.ACCEPTED)
  public BatchView cancel(
      @PathVariable String id, @RequestParam(required = false) @Nullable String signal) {
    return view(
        submissions
            .cancel(batch(id).id(), Parameters.stopSignal(signal))
            .orElseThrow(() -> Parameters.batchNotFound(id)));
  }

  /**
   * Finds a batch.
   *
   * @throws ProblemException if there is none with this id
   */
  private Job batch(String id) {
    return JobId.parse(id)
        .flatMap(service.journal()::find)
        .filter(job -> job.spec().isBatch())
        .orElseThrow(() -> Parameters.batchNotFound(id));
  }

  private BatchView view(Job batch) {
    Optional<WaitReason> reason =
        batch.status().isFinal() ? Optional.empty() : service.waitReason(batch.id());
    String waitsFor = reason.map(one -> WaitText.of(batch.spec(), one, service)).orElse(null);
    List<Refusal> refusals = reason.map(WaitReason::refusals).orElse(List.of());
    CallbackStatus callback = service.journal().callbackStatus(batch).orElse(null);
    return batches
        .progress(batch.id())
        .map(progress -> view(batch, progress, waitsFor, refusals, callback))
        .orElseGet(() -> bare(batch));
  }

  /** A batch that was accepted, before it has any progress. */
  private BatchView bare(Job batch) {
    int items = ShareFormat.items(batch.spec().payload()).size();
    return view(batch, new BatchProgress(items, 0, 0, 0, 0, 0), null, List.of(), null);
  }

  private BatchView view(
      Job batch,
      BatchProgress progress,
      @Nullable String waitsFor,
      List<Refusal> refusals,
      @Nullable CallbackStatus callback) {
    Optional<BatchKind> kind = kinds.of(batch.spec().payload());
    List<LeftOutView> leftOut =
        progress.leftOut().stream()
            .map(
                part ->
                    LeftOutView.of(
                        part, kind.flatMap(it -> it.explain(part.reason())).orElse(null)))
            .toList();
    String name = kind.map(BatchKind::name).orElse("batch");
    return BatchView.of(
        batch, name, progress, leftOut, waitsFor, refusals, callback, service.names());
  }
}
