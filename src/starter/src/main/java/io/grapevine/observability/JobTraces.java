package io.grapevine.observability;

import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Failure;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.TraceParent;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.limits.BoundedMap;
import io.grapevine.worker.Assignment;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Traces of a peer's jobs, as requester and as worker.
 *
 * <p>The requester records one span per job, with a child span per attempt, using the timestamps
 * from the job's history. A job span's parent is the request that submitted the job. Log messages
 * are written inside the spans, so that they carry the trace id. The submitter's trace context is
 * stored with the job, so the trace continues after a wait or a restart.
 *
 * <p>The worker records only one span per run, which limits the overhead that a hostile requester
 * can cause. The requester makes the sampling decision.
 */
public final class JobTraces implements CoordinationListener, JobTracing {
  /** Maximum number of tracked awards whose run has not started. The oldest is evicted first. */
  static final int MAX_AWARDS = 10_000;

  private final Spans spans;
  private final CoordinationListener log;
  private final Map<JobId, JobSpans> jobs = new BoundedMap<>(JobMeters.MAX_JOBS);

  /** The trace contexts received with awards. Guarded by itself. */
  private final Map<Assignment, TraceParent> awards = new BoundedMap<>(MAX_AWARDS);

  /**
   * @param log the listener to which job events are forwarded inside their spans
   */
  public JobTraces(Spans spans, CoordinationListener log) {
    this.spans = spans;
    this.log = log;
  }

  @Override
  public Optional<TraceParent> current() {
    return spans.current();
  }

  @Override
  public void jobResumed(List<JobEvent> history) {
    JobSpans earlier = jobs.remove(history.getFirst().job());
    if (earlier != null) {
      earlier.end(Instant.now());
    }
    if (history.getFirst() instanceof JobEvent.Submitted submitted) {
      Span.Builder job = describe(belowSubmitter(submitted.spec()), submitted.spec());
      jobs.put(
          submitted.job(), new JobSpans(spans, job.tag("grapevine.job.resumed", "true").start()));
    }
    inside(history.getFirst().job(), () -> log.jobResumed(history));
  }

  @Override
  public void jobEvent(JobEvent event) {
    if (event instanceof JobEvent.Submitted submitted) {
      submitted(submitted);
    }
    JobSpans job = jobs.get(event.job());
    if (job != null) {
      job.follow(event);
    }
    inside(event.job(), () -> log.jobEvent(event));
    if (job != null && event instanceof JobEvent.Concluded over) {
      job.conclude(over);
      jobs.remove(over.job());
    } else if (job != null
        && (event instanceof JobEvent.Deferred || event instanceof JobEvent.FannedOut)) {
      job.end(event.at());
      jobs.remove(event.job());
    }
  }

  @Override
  public void jobEnqueued(JobEvent.Submitted entry) {
    log.jobEnqueued(entry);
  }

  @Override
  public void jobClaimed(List<JobEvent> history) {
    submitted(JobEvent.submission(history));
    inside(history.getFirst().job(), () -> log.jobClaimed(history));
  }

  @Override
  public void jobReturned(JobId id) {
    JobSpans job = jobs.remove(id);
    if (job != null) {
      job.end(Instant.now());
    }
    log.jobReturned(id);
  }

  @Override
  public void peerJoined(Announcement announcement) {
    log.peerJoined(announcement);
  }

  @Override
  public void invariantBroken(String description) {
    log.invariantBroken(description);
  }

  /** Ends the spans of the jobs that are still unfinished when the peer stops. */
  @Override
  public void close() {
    for (JobSpans job : jobs.values()) {
      job.job().tag("grapevine.job.left", "true");
      job.end(Instant.now());
    }
    jobs.clear();
  }

  private void inside(JobId id, Runnable notice) {
    JobSpans job = jobs.get(id);
    try (Tracer.SpanInScope _ = job == null ? null : spans.enter(job.job())) {
      notice.run();
    }
  }

  private void submitted(JobEvent.Submitted event) {
    Span.Builder job = describe(belowSubmitter(event.spec()), event.spec());
    jobs.put(event.job(), new JobSpans(spans, Spans.startedAt(job, event.at())));
  }

  private Span.Builder belowSubmitter(JobSpec job) {
    TraceParent trace = job.options().trace();
    return trace == null ? spans.below((TraceContext) null) : spans.below(trace);
  }

  private static Span.Builder describe(Span.Builder span, JobSpec spec) {
    return span.name(spec.isBatch() ? "batch" : "job")
        .tag("grapevine.job.id", spec.id().toString())
        .tag("grapevine.work.type", spec.type().name());
  }

  @Override
  public Optional<TraceParent> ofAttempt(AttemptId attempt) {
    return Optional.ofNullable(jobs.get(attempt.job()))
        .flatMap(job -> job.attempt(attempt))
        .flatMap(spans::parent);
  }

  @Override
  public void awarded(Assignment assignment, TraceParent parent) {
    synchronized (awards) {
      awards.put(assignment, parent);
    }
  }

  @Override
  public RunTrace run(Assignment assignment, WorkType type) {
    TraceParent parent;
    synchronized (awards) {
      parent = awards.remove(assignment);
    }
    if (parent == null) {
      return RunTrace.NONE;
    }
    return new Running(
        spans
            .below(parent)
            .name("run")
            .kind(Span.Kind.SERVER)
            .tag("grapevine.job.id", assignment.attempt().job().toString())
            .tag("grapevine.attempt", Integer.toString(assignment.attempt().number()))
            .tag("grapevine.work.type", type.name())
            .tag("grapevine.requester", assignment.requester().toString())
            .start());
  }

  /** The span of one run. Used on the handler's thread. */
  private final class Running implements RunTrace {
    private final Span span;
    private final Tracer.SpanInScope scope;

    Running(Span span) {
      this.span = span;
      this.scope = spans.enter(span);
    }

    @Override
    public Optional<TraceParent> parent() {
      return spans.parent(span);
    }

    @Override
    public void failed(Failure failure) {
      Spans.failed(span, failure.code() + ": " + failure.detail());
    }

    @Override
    public void close() {
      scope.close();
      span.end();
    }
  }
}
