package io.grapevine.coordination.peer;

import static java.time.Duration.ZERO;
import static java.time.temporal.ChronoUnit.MINUTES;
import static java.time.temporal.ChronoUnit.SECONDS;

import io.grapevine.coordination.Activity;
import io.grapevine.coordination.loop.DeadlineListener;
import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.limits.BoundedMap;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntSupplier;

/**
 * In-memory job statistics for the last hour. Updated on the loop thread and readable from any
 * thread.
 */
final class RecentActivity implements CoordinationListener, DeadlineListener {
  private static final Duration KEPT = Duration.ofHours(1);
  private static final int MAX_SCHEDULED_JOBS = 100_000;

  private final InstantSource clock;
  private final IntSupplier queueDepth;
  private final NavigableMap<Instant, Activity> minutes = new TreeMap<>();

  /** When each scheduled job became due. All other jobs are due from their submission. */
  private final Map<JobId, Instant> dueAt = new BoundedMap<>(MAX_SCHEDULED_JOBS);

  private Instant nextSample;

  RecentActivity(InstantSource clock, IntSupplier queueDepth) {
    this.clock = clock;
    this.queueDepth = queueDepth;
    this.nextSample = clock.instant();
  }

  @Override
  public void jobClaimed(List<JobEvent> history) {
    jobResumed(history);
  }

  @Override
  public void jobReturned(JobId job) {
    dueAt.remove(job);
  }

  @Override
  public void jobResumed(List<JobEvent> history) {

    if (JobEvent.submission(history).spec().options().isScheduled()) {
      JobEvent.firstDueAt(history).ifPresent(at -> dueAt.put(history.getFirst().job(), at));
    }
  }

  @Override
  public void jobEvent(JobEvent event) {
    JobId job = event.job();
    if (event instanceof JobEvent.Concluded || event instanceof JobEvent.Deferred) {
      dueAt.remove(job);
    }
    if (event instanceof JobEvent.Awarded award && award.attempt().number() == 1) {
      Instant since = dueAt.getOrDefault(job, Instant.ofEpochMilli(job.epochMillis()));
      long waited = Math.max(0, Duration.between(since, award.at()).toMillis());
      record(0, 0, 1, Duration.ofMillis(waited));
    } else if (event instanceof JobEvent.Concluded) {
      record(0, 1, 0, ZERO);
    }
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return Optional.of(nextSample);
  }

  @Override
  public void deadlineReached(Instant now) {
    nextSample = now.truncatedTo(SECONDS).plusSeconds(1);
    record(queueDepth.getAsInt(), 0, 0, ZERO);
  }

  private synchronized void record(int waiting, int finished, int started, Duration waited) {
    Instant minute = clock.instant().truncatedTo(MINUTES);
    Activity before = minutes.get(minute);
    if (before == null) {
      before = new Activity(minute, 0, 0, 0, ZERO);
      minutes.headMap(minute.minus(KEPT), true).clear();
    }
    minutes.put(
        minute,
        new Activity(
            minute,
            Math.max(before.waiting(), waiting),
            before.finished() + finished,
            before.started() + started,
            before.waited().plus(waited)));
  }

  synchronized List<Activity> minutes() {
    return List.copyOf(minutes.values());
  }
}
