package io.grapevine.rest.jobs;

import io.grapevine.job.Content;
import io.grapevine.job.ListTypes;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.binding.RequestBinder;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.SubmissionView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Submits batches. Once accepted, a batch is a job with children, and is used like any other. */
@RestController
@RequestMapping(produces = MediaType.APPLICATION_JSON_VALUE)
final class BatchController {
  static final String PATH = "/api/v1/batches";

  private final Submissions submissions;
  private final SubmissionReader reader;
  private final BatchReader batches;

  BatchController(SubmissionReader reader, RequestBinder binder, Submissions submissions) {
    this.batches = new BatchReader(binder);
    this.submissions = submissions;
    this.reader = reader;
  }

  /** Submits a batch from a JSON array of payloads, or from an object that has one. */
  @PostMapping(path = PATH, consumes = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<SubmissionView<JobView>> submitDocument(
      SubmissionParameters parameters,
      Upload upload,
      @RequestHeader("Prefer") @Nullable String prefer)
      throws IOException {
    return submit(batches.document(upload), parameters, prefer);
  }

  /** Submits a batch from JSON Lines, with one payload per line. */
  @PostMapping(
      path = PATH,
      consumes = {ListTypes.ITEMS, "application/jsonl"})
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<SubmissionView<JobView>> submitLines(
      SubmissionParameters parameters,
      Upload upload,
      @RequestHeader("Prefer") @Nullable String prefer)
      throws IOException {
    return submit(batches.jsonLines(upload), parameters, prefer);
  }

  /** Submits a batch with an item for each line of a text. */
  @PostMapping(path = PATH, consumes = MediaType.TEXT_PLAIN_VALUE)
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<SubmissionView<JobView>> submitText(
      SubmissionParameters parameters,
      Upload upload,
      @RequestHeader("Prefer") @Nullable String prefer)
      throws IOException {
    return submit(batches.textLines(upload), parameters, prefer);
  }

  /** Submits a batch with an item for each row of a table. */
  @PostMapping(
      path = PATH,
      consumes = {"text/csv", "text/tab-separated-values"})
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<SubmissionView<JobView>> submitTable(
      SubmissionParameters parameters,
      Upload upload,
      @RequestHeader("Prefer") @Nullable String prefer)
      throws IOException {
    return submit(batches.table(upload), parameters, prefer);
  }

  private ResponseEntity<SubmissionView<JobView>> submit(
      BatchReader.Batch batch, SubmissionParameters parameters, @Nullable String prefer) {
    return submissions.submit(
        reader.fromQuery(parameters, batch.type(), batch.items()), prefer, batch.writer()::refusal);
  }

  /** Submits a batch of any size, whose items may be files. */
  @PostMapping(
      path = PATH,
      consumes = {ListTypes.CHILDREN, MediaType.MULTIPART_FORM_DATA_VALUE})
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<SubmissionView<JobView>> submitList(
      SubmissionParameters parameters,
      Upload upload,
      @RequestHeader("Prefer") @Nullable String prefer)
      throws IOException {
    Content list = upload.value();
    if (!ListTypes.isChildren(list.mediaType())) {
      throw ProblemException.of(
          ProblemType.INVALID_BATCH,
          "A multipart batch must start with a part named $ of type %s."
              .formatted(ListTypes.CHILDREN));
    }
    return submissions.submit(reader.fromQuery(parameters, null, list), prefer);
  }
}
