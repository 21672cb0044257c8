package io.grapevine.coordination.peer;

import io.grapevine.coordination.CoordinationListener;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Announcement;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.Outcome;
import io.grapevine.worker.WorkerReport;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies all listeners, also if one of them fails. Exceptions are counted, and the first one is
 * logged.
 */
final class Listeners implements CoordinationListener {
  private static final Logger LOG = LoggerFactory.getLogger(Listeners.class);

  private final List<CoordinationListener> all;
  private final AtomicLong failures = new AtomicLong();

  Listeners(List<CoordinationListener> all) {
    this.all = List.copyOf(all);
  }

  /** Calls that ended in an exception. */
  long failures() {
    return failures.get();
  }

  @Override
  public void jobSubmitted(JobEvent.Submitted submitted) {
    notifyEach(listener -> listener.jobSubmitted(submitted));
  }

  @Override
  public void jobRejected(JobId job) {
    notifyEach(listener -> listener.jobRejected(job));
  }

  @Override
  public void requestAnswered(Submission answer) {
    notifyEach(listener -> listener.requestAnswered(answer));
  }

  @Override
  public void jobResumed(List<JobEvent> history) {
    notifyEach(listener -> listener.jobResumed(history));
  }

  @Override
  public void jobEvent(JobEvent event) {
    notifyEach(listener -> listener.jobEvent(event));
  }

  @Override
  public void workerReport(WorkerReport report) {
    notifyEach(listener -> listener.workerReport(report));
  }

  @Override
  public void outcomeHeard(Outcome outcome) {
    notifyEach(listener -> listener.outcomeHeard(outcome));
  }

  @Override
  public void peerJoined(Announcement announcement) {
    notifyEach(listener -> listener.peerJoined(announcement));
  }

  @Override
  public void eventDropped(String kind) {
    notifyEach(listener -> listener.eventDropped(kind));
  }

  @Override
  public void invariantBroken(String description) {
    notifyEach(listener -> listener.invariantBroken(description));
  }

  private void notifyEach(Consumer<CoordinationListener> notice) {
    for (CoordinationListener listener : all) {
      try {
        notice.accept(listener);
      } catch (RuntimeException failure) {
        if (failures.getAndIncrement() == 0) {
          LOG.warn("A listener failed. Further failures are only counted.", failure);
        }
      }
    }
  }
}
