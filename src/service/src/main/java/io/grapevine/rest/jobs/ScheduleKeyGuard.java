package io.grapevine.rest.jobs;

import io.grapevine.coordination.schedule.ScheduleGuard;
import io.grapevine.job.JobSpec;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.AccessLevel;
import java.util.Optional;
import org.springframework.security.core.Authentication;
import org.springframework.stereotype.Component;

/** Lets a schedule make jobs only while its API key may submit them. */
@Component
record ScheduleKeyGuard(Access access) implements ScheduleGuard {
  @Override
  public Optional<String> objection(JobSpec job) {
    Optional<Authentication> client =
        access.holderOf(job.client()).filter(AccessLevel.SUBMIT::isGrantedTo);
    if (client.isEmpty()) {
      return Optional.of(
          "The key of %s was revoked, or has lost the right submit. Restore it, or delete the schedule."
              .formatted(job.client()));
    }
    return Optional.empty();
  }
}
