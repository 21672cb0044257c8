package io.grapevine.rest.jobs;

import io.grapevine.coordination.schedule.ScheduleGuard;
import io.grapevine.job.JobSpec;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.AccessLevel;
import java.util.Optional;
import org.springframework.security.core.Authentication;
import org.springframework.stereotype.Component;

/** Lets a schedule submit jobs only while its owner's API key still has the submit right. */
@Component
record ScheduleKeyGuard(Access access) implements ScheduleGuard {
  @Override
  public Optional<String> objection(JobSpec job) {
    Optional<Authentication> client =
        access.authenticationOf(job.client()).filter(AccessLevel.SUBMIT::isGrantedTo);
    if (client.isEmpty()) {
      return Optional.of(
          "The key of %s was revoked, or no longer has the submit right. Restore it, or delete the schedule."
              .formatted(job.client()));
    }
    return Optional.empty();
  }
}
