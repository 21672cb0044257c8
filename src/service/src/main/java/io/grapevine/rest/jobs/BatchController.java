package io.grapevine.rest.jobs;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JobReader;
import io.grapevine.coordination.JobRequest;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.model.BatchView;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.model.SubmissionView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ByteArrayResource;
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

/** Batches: submit, look up, list, cancel. */
@RestController
@RequestMapping(produces = MediaType.APPLICATION_JSON_VALUE)
final class BatchController {
  static final String PATH = "/api/v1/batches";

  private final JobReader store;
  private final JobViews views;
  private final Submissions submissions;
  private final SubmissionReader reader;
  private final JobPages pages;

  BatchController(
      JobReader store,
      JobViews views,
      SubmissionReader reader,
      Submissions submissions,
      JobPages pages) {
    this.store = store;
    this.views = views;
    this.submissions = submissions;
    this.reader = reader;
    this.pages = pages;
  }

  @PostMapping(path = PATH, consumes = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<SubmissionView<BatchView>> submitDocument(
      @RequestBody BatchItems batch,
      SubmissionParameters parameters,
      @RequestHeader("Prefer") @Nullable String prefer) {
    return submit(batch.type(), batch.content(), parameters, prefer);
  }

  /** Submits a batch whose body is nothing but payloads, one on each line. */
  @PostMapping(path = PATH, consumes = ListTypes.ITEMS)
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<SubmissionView<BatchView>> submitLines(
      @RequestBody(required = false) @Nullable ByteArrayResource lines,
      SubmissionParameters parameters,
      @RequestHeader("Prefer") @Nullable String prefer) {
    Content items = BatchItems.ofLines(lines == null ? new byte[0] : lines.getByteArray());
    return submit(null, items, parameters, prefer);
  }

  /** Submits a batch of any size, whose items may be files. */
  @PostMapping(
      path = PATH,
      consumes = {ListTypes.CHILDREN, MediaType.MULTIPART_FORM_DATA_VALUE})
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<SubmissionView<BatchView>> submitList(
      SubmissionParameters parameters,
      Upload upload,
      @RequestHeader("Prefer") @Nullable String prefer)
      throws IOException {
    Content list = upload.value();
    if (!ListTypes.isChildren(list.mediaType())) {
      throw ProblemException.of(
          ProblemType.INVALID_BATCH,
          "The form of a batch begins with the part $, of the type %s."
              .formatted(ListTypes.CHILDREN));
    }
    return submit(null, list, parameters, prefer);
  }

  /**
   * Submits a batch with the options in the query of the request.
   *
   * @param type absent if the query has to name it
   */
  private ResponseEntity<SubmissionView<BatchView>> submit(
      @Nullable WorkType type,
      Content items,
      SubmissionParameters parameters,
      @Nullable String prefer) {
    JobRequest batch = reader.fromQuery(parameters, type, items);
    return submissions.submit(batch, prefer, PATH, views::batch, views::acceptedBatch);
  }

  @GetMapping(PATH + "/{id}")
  @Requires(AccessLevel.READ)
  BatchView find(@PathVariable JobId id) {
    return views.batch(batch(id));
  }

  @GetMapping(PATH)
  @Requires(AccessLevel.READ)
  PageView<BatchView> list(
      @RequestParam @Nullable WorkType type,
      @RequestParam(defaultValue = Parameters.LIMIT_DEFAULT) @Min(1) @Max(Parameters.MAX_LIMIT)
          int limit,
      @RequestParam @Nullable JobId cursor,
      Caller caller) {
    JobQuery query =
        JobQuery.builder(limit)
            .scope(new JobQuery.Scope.Batches())
            .type(type)
            .before(cursor)
            .caller(caller)
            .build();
    return pages.read(query, _ -> true, views::batch);
  }

  /** Cancels a batch, and shows it. */
  @PostMapping(PATH + "/{id}/cancel")
  @Requires(AccessLevel.SUBMIT)
  @ResponseStatus(HttpStatus.ACCEPTED)
  BatchView cancel(@PathVariable JobId id) {
    return views.batch(
        submissions
            .cancel(batch(id).id())
            .orElseThrow(() -> Parameters.batchNotFound(id.toString())));
  }

  /**
   * Finds a batch.
   *
   * @throws ProblemException if there is none with this id
   */
  private Job batch(JobId id) {
    return store
        .find(id)
        .filter(job -> job.spec().isBatch())
        .orElseThrow(() -> Parameters.batchNotFound(id.toString()));
  }
}
