package io.grapevine.rest.jobs;

import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.JobId;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Runs jobs whose clients read the output while the worker makes it. */
@RestController
final class LiveJobController {
  private final SubmissionReader reader;
  private final Submissions submissions;
  private final LiveResponses responses;

  LiveJobController(SubmissionReader reader, Submissions submissions, LiveResponses responses) {
    this.reader = reader;
    this.submissions = submissions;
    this.responses = responses;
  }

  @PostMapping(path = JobController.PATH + "/live", consumes = MediaType.APPLICATION_JSON_VALUE)
  void run(HttpServletRequest request, HttpServletResponse response) throws IOException {
    JobId job;
    try (Spool.Scope files = reader.openFiles(request, submissions.client(request))) {
      job =
          submissions
              .accept(reader.liveJob(reader.body(request, files), submissions.client(request)))
              .id();
      files.passTo(job);
    }
    response.setHeader("Location", request.getContextPath() + JobController.PATH + "/" + job);
    responses.send(job, new LiveResponses.Listener() {}, request, response);
  }
}
