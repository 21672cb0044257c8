package io.grapevine.coordination.peer;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobReader;
import io.grapevine.coordination.LiveJob;
import io.grapevine.coordination.LiveJob.Step;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/** Connects live jobs with their clients. Safe for use by many threads. */
final class LiveJobs {
  /** While a client reads slowly, the worker's lease is renewed this often. */
  private static final Duration RENEWAL = Duration.ofSeconds(1);

  private final CoordinationService service;
  private final JobReader store;
  private final Map<JobId, LiveOutput> outputs = new ConcurrentHashMap<>();
  private volatile boolean isDraining;

  /**
   * Creates the registry and subscribes to job events.
   *
   * @param service knows how jobs end, and cancels them
   */
  LiveJobs(CoordinationService service, JobReader store) {
    this.service = service;
    this.store = store;
    var _ = service.watchAll(this::jobChanged);
  }

  /**
   * Prepares for the output of a job if it is live. Output may come before its submission returns.
   */
  void submitted(JobEvent.Submitted entry) {
    if (entry.spec().isLive()) {
      outputs.put(entry.job(), new LiveOutput(Job.submitted(entry), this::closed));
    }
  }

  void rejected(JobId job) {
    outputs.remove(job);
  }

  private void closed(Job job) {
    outputs.remove(job.id());
    if (!job.status().isFinal()) {
      service.cancel(job.id(), "its client has gone");
    }
  }

  private void jobChanged(JobEvent event) {
    LiveOutput output = outputs.get(event.job());
    if (output == null) {
      return;
    }
    JobStatus end =
        event instanceof JobEvent.Concluded concluded ? concluded.outcome().status() : null;
    if (isDraining && end == JobStatus.CANCELLED) {
      output.end();
    } else {
      boolean hasResult = end == JobStatus.SUCCEEDED;
      output.apply(event, hasResult ? store.result(event.job()).orElse(null) : null);
    }
  }

  /**
   * The client's end of a job.
   *
   * @throws IllegalArgumentException if no such job was submitted, or its client has gone
   */
  LiveJob follow(JobId job) {
    LiveOutput output = outputs.get(job);
    if (output == null) {
      throw new IllegalArgumentException("job " + job + " is not live");
    }
    return output;
  }

  /**
   * Passes output on to the client. Waits while the client reads slowly.
   *
   * @param scheduled passes an event to the scheduler, and returns false if that is overloaded
   * @return false if the client is gone, or has output of another attempt already
   */
  boolean received(AttemptId attempt, Step.Output piece, Predicate<AttemptEvent> scheduled)
      throws InterruptedException {
    LiveOutput output = outputs.get(attempt.job());
    if (output == null
        || !output.accepts(attempt, () -> scheduled.test(new AttemptEvent.OutputBegun(attempt)))) {
      return false;
    }
    while (!output.add(piece, RENEWAL)) {
      // The client is slow, not the worker, so renew the worker's lease.
      boolean _ = scheduled.test(new AttemptEvent.HeartbeatReceived(attempt, null));
    }
    return true;
  }

  /**
   * Prepares for shutdown, which cancels the jobs that have no worker. Their clients are told that
   * the peer has stopped, and not that the job was cancelled, so that they can try another peer.
   */
  void drain() {
    isDraining = true;
  }

  /** Ends all output streams at shutdown. Clients still receive what is buffered. */
  void endAll() {
    outputs.values().forEach(LiveOutput::end);
  }
}
