package io.grapevine.rest.jobs;

import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.JobId;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.jobs.SubmissionArguments.SpooledBody;
import io.grapevine.rest.problem.Links;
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
  @Requires(Right.SUBMIT)
  void run(
      SpooledBody body, ApiClient client, ClientConnection connection, HttpServletResponse response)
      throws IOException {
    JobId job;
    try (Spool.Scope files = body.files()) {
      job = submissions.accept(reader.liveJob(body.bytes(), client.name())).id();
      files.passTo(job);
    }
    response.setHeader("Location", Links.to(JobController.PATH + "/" + job));
    responses.send(job, new LiveResponses.Listener() {}, connection, response);
  }
}
