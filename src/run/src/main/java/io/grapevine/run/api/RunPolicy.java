package io.grapevine.run.api;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.jobs.SubmissionPolicy;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.worker.Lending;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Authentication;

/** Admits a command if its client has the right {@code run}, and sends it to trusted machines. */
record RunPolicy(CoordinationService service, PeerNames names, Access access, Consent consent)
    implements SubmissionPolicy {
  @Override
  public WorkType type() {
    return Lending.TYPE;
  }

  @Override
  public JobRequest admit(JobRequest request, @Nullable Authentication client) {
    if (access.isOpen()) {
      throw ProblemException.of(
          ProblemType.RIGHT_MISSING,
          "This peer needs no key, so it accepts no commands. Remove grapevine.access.open.");
    }
    if (client == null || !Right.RUN.isHeldBy(client)) {
      throw ProblemException.of(
          ProblemType.RIGHT_MISSING,
          "A command needs the right run. Use another key, or give this one the right.");
    }
    request.options().workers().forEach(this::requireTrusted);
    if (request.options().workers().isEmpty() && !consent.hasMachine()) {
      // The job would wait in vain, since it keeps the machines that are trusted now.
      consent.undecidedAmong(service.workers()).forEach(this::requireTrusted);
    }
    // The workers are part of the job, so they also bind a requester that takes it over.
    return request.withDefault(consent.workers());
  }

  private void requireTrusted(PeerId machine) {
    if (!consent.workers().contains(machine)) {
      throw ProblemException.of(
          ProblemType.NOT_TRUSTED,
          "%s would get the files of this run, and is not trusted. To trust it, run: grapevine trust %s"
              .formatted(names.label(machine), names.find(machine).orElse("" + machine)));
    }
  }
}
