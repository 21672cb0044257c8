package io.grapevine.run.api;

import io.grapevine.coordination.JobRequest;
import io.grapevine.job.WorkType;
import io.grapevine.rest.jobs.SubmissionPolicy;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.sandbox.Lending;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.security.core.Authentication;

/**
 * Refuses commands while the feature is off. A peer accepts jobs of types that it does not know, so
 * without this policy any key could run commands on the machines that lend to this peer.
 */
@ConditionalOnMissingBean(Consent.class)
public final class RunsRefused implements SubmissionPolicy {
  @Override
  public WorkType type() {
    return Lending.TYPE;
  }

  @Override
  public JobRequest admit(JobRequest request, @Nullable Authentication client) {
    throw ProblemException.of(
        ProblemType.RIGHT_MISSING,
        "Commands are switched off at this peer. Start it with grapevine.run.enabled=true, on Linux"
            + " or macOS.");
  }
}
