package io.grapevine.observability;

import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.job.AttemptId;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.TraceParent;
import io.grapevine.job.WorkType;
import io.grapevine.limits.BoundedMap;
import io.grapevine.worker.Assignment;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Propagates the submitter's trace context to the handler unchanged. Used by a peer that records no
 * spans itself.
 */
public final class TraceRelay implements CoordinationListener, JobTracing {
  private final Supplier<Optional<TraceParent>> submitter;
  private final Map<JobId, TraceParent> jobs =
      Collections.synchronizedMap(new BoundedMap<>(JobMeters.MAX_JOBS));
  private final Map<Assignment, TraceParent> awards =
      Collections.synchronizedMap(new BoundedMap<>(JobTraces.MAX_AWARDS));

  /**
   * @param submitter a function that returns the trace context of the request that the calling
   *     thread serves
   */
  public TraceRelay(Supplier<Optional<TraceParent>> submitter) {
    this.submitter = submitter;
  }

  @Override
  public Optional<TraceParent> current() {
    return submitter.get();
  }

  @Override
  public void jobEvent(JobEvent event) {
    if (event instanceof JobEvent.Submitted submitted) {
      Optional.ofNullable(submitted.spec().options().trace())
          .ifPresent(trace -> jobs.put(event.job(), trace));
    } else if (event instanceof JobEvent.Concluded
        || event instanceof JobEvent.Deferred
        || event instanceof JobEvent.FannedOut) {
      jobs.remove(event.job());
    }
  }

  @Override
  public void jobResumed(List<JobEvent> history) {
    jobEvent(history.getFirst());
  }

  @Override
  public void jobClaimed(List<JobEvent> history) {
    jobEvent(JobEvent.submission(history));
  }

  @Override
  public void jobReturned(JobId job) {
    jobs.remove(job);
  }

  @Override
  public Optional<TraceParent> ofAttempt(AttemptId attempt) {
    return Optional.ofNullable(jobs.get(attempt.job()));
  }

  @Override
  public void awarded(Assignment assignment, TraceParent parent) {
    awards.put(assignment, parent);
  }

  @Override
  public RunTrace run(Assignment assignment, WorkType type) {
    return new Relayed(Optional.ofNullable(awards.remove(assignment)));
  }

  private record Relayed(Optional<TraceParent> parent) implements RunTrace {}
}
