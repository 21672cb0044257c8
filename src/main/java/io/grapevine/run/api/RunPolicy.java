package io.grapevine.run.api;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.jobs.SubmissionPolicy;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.worker.Lending;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Authentication;

/** Admits a command if its client has the right {@code run}, and sends it to trusted machines. */
record RunPolicy(CoordinationService service, Access access, Lenders lenders)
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
    return request.options().workers().isEmpty() ? toLenders(request) : request;
  }

  /** The workers are part of the job, so they also bind a peer to which it is handed over. */
  private JobRequest toLenders(JobRequest run) {
    List<PeerId> lending =
        service.workers().stream()
            .filter(worker -> worker.announcement().workTypes().contains(Lending.TYPE))
            .map(worker -> worker.announcement().peer())
            .toList();
    try {
      return run.withDefault(lenders.workers(service.names().self(), lending));
    } catch (IOException unwritable) {
      throw new UncheckedIOException(unwritable);
    }
  }
}
