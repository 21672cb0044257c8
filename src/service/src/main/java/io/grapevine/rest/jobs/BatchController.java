package io.grapevine.rest.jobs;

import io.grapevine.job.Content;
import io.grapevine.job.ListTypes;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.SubmissionView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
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

  BatchController(SubmissionReader reader, Submissions submissions) {
    this.submissions = submissions;
    this.reader = reader;
  }

  @PostMapping(path = PATH, consumes = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<SubmissionView<JobView>> submitDocument(
      @RequestBody BatchItems batch,
      SubmissionParameters parameters,
      @RequestHeader("Prefer") @Nullable String prefer) {
    return submissions.submit(reader.fromQuery(parameters, batch.type(), batch.content()), prefer);
  }

  /** Submits a batch from newline-delimited JSON, with one payload per line. */
  @PostMapping(path = PATH, consumes = ListTypes.ITEMS)
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<SubmissionView<JobView>> submitLines(
      @RequestBody(required = false) @Nullable ByteArrayResource lines,
      SubmissionParameters parameters,
      @RequestHeader("Prefer") @Nullable String prefer) {
    Content items = BatchItems.ofLines(lines == null ? new byte[0] : lines.getByteArray());
    return submissions.submit(reader.fromQuery(parameters, null, items), prefer);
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
