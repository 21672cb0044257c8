package io.grapevine.rest.jobs;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.ScheduleGuard;
import io.grapevine.job.JobSpec;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.problem.ProblemException;
import java.util.Optional;
import org.springframework.security.core.Authentication;
import org.springframework.stereotype.Component;

/** Lets a schedule make only the jobs that its API key could submit now. */
@Component
record ScheduleKeyGuard(Access access, Submissions submissions) implements ScheduleGuard {
  @Override
  public Optional<String> objection(JobSpec job) {
    Optional<Authentication> client =
        access.holderOf(job.client()).filter(Right.SUBMIT::isGrantedTo);
    if (client.isEmpty()) {
      return Optional.of(
          "The key of %s was revoked, or has lost the right submit. Restore it, or delete the schedule."
              .formatted(job.client()));
    }
    return objectionToChild(
        new JobRequest(job.type(), job.payload(), job.options(), job.client(), null));
  }

  @Override
  public Optional<String> objectionToChild(JobRequest child) {
    try {
      submissions.checkPolicies(child, access.holderOf(child.client()).orElse(null));
      return Optional.empty();
    } catch (ProblemException refused) {
      return Optional.of(refused.detail());
    }
  }
}
