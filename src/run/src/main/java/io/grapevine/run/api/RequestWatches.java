package io.grapevine.run.api;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JournalReader;
import io.grapevine.job.JobId;
import io.grapevine.run.job.JobWatch;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Opens the watches of calls that last as long as a job, and ends them when the peer stops. The web
 * server would otherwise wait for these calls, whose clients can continue after the restart.
 */
final class RequestWatches implements SmartLifecycle {
  private final CoordinationService service;
  private final JournalReader journal;
  private final Set<JobWatch> open = ConcurrentHashMap.newKeySet();
  private volatile boolean isRunning;
  private volatile boolean hasStopped;

  RequestWatches(CoordinationService service, JournalReader journal) {
    this.service = service;
    this.journal = journal;
  }

  JobWatch open(JobId id) {
    JobWatch watch = new JobWatch(service, journal, id, open::remove);
    open.add(watch);
    if (hasStopped) {
      watch.abort();
    }
    return watch;
  }

  @Override
  public void start() {
    hasStopped = false;
    isRunning = true;
  }

  @Override
  public void stop() {
    isRunning = false;
    hasStopped = true;
    open.forEach(JobWatch::abort);
  }

  @Override
  public boolean isRunning() {
    return isRunning;
  }

  /** After the peer has drained its jobs, and before the web server waits for its requests. */
  @Override
  public int getPhase() {
    return WebServerApplicationContext.GRACEFUL_SHUTDOWN_PHASE + 1;
  }
}
