package io.grapevine.rest.jobs;

import io.grapevine.coordination.JobRequest;
import io.grapevine.job.WorkType;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.SubmissionView;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;

/** Submits a job whose payload is the body of the request, such as a PDF, a video or a form. */
@RestController
final class RawJobController {
  private final SubmissionReader reader;
  private final Submissions submissions;

  RawJobController(SubmissionReader reader, Submissions submissions) {
    this.reader = reader;
    this.submissions = submissions;
  }

  @PostMapping(path = "/api/v1/queues/{type}/jobs", produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<SubmissionView<JobView>> submit(
      @PathVariable WorkType type,
      SubmissionParameters options,
      Upload payload,
      @RequestHeader("Prefer") @Nullable String prefer)
      throws IOException {
    JobRequest job = reader.rawJob(type, options, payload.value());
    return submissions.submit(job, prefer);
  }
}
