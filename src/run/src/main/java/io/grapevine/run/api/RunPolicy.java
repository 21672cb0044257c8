package io.grapevine.run.api;

import io.grapevine.coordination.JobRequest;
import io.grapevine.job.WorkType;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.jobs.SubmissionPolicy;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.job.Machines;
import io.grapevine.run.sandbox.Lending;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Authentication;

/** Admits a command if its client has the right {@code run}, and sends it to trusted machines. */
record RunPolicy(Access access, Machines machines) implements SubmissionPolicy {
  @Override
  public WorkType type() {
    return Lending.TYPE;
  }

  @Override
  public JobRequest admit(JobRequest request, @Nullable Authentication client) {
    if (access.isOpen()) {
      throw ProblemException.of(
          ProblemType.RIGHT_MISSING,
          "This peer's API is open to everyone, so it refuses to run commands. Remove"
              + " grapevine.access.open.");
    }
    if (client == null || !Right.RUN.isHeldBy(client)) {
      throw ProblemException.of(
          ProblemType.RIGHT_MISSING,
          "A command needs the right run. Use another key, or give this one the right.");
    }
    return machines.restrictToTrusted(request);
  }
}
