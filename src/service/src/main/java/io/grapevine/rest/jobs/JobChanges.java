package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.CoordinationService.Watch;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.job.JobId;
import jakarta.annotation.PreDestroy;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * The latest changes of the jobs in this peer's store, in order, whichever requester made them. It
 * keeps only ids; a job is read when it is sent. Safe for use by many threads.
 */
@Component
final class JobChanges {
  /** The size of the ring buffer of changes. */
  static final int KEPT = 8_192;

  /** Marks this run of the peer, since the numbers begin again after a restart. */
  private final String run = UUID.randomUUID().toString().substring(0, 8);

  private final JobId[] ring = new JobId[KEPT];
  private long count;

  /**
   * The change number at which this process last missed changes of other requesters. Clients that
   * are behind it must reload.
   */
  private long gapEnd;

  private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
  private final Watch watch;

  JobChanges(CoordinationService service, JobReader store) {
    watch = service.watchAll(event -> add(event.job()));
    store.shared().watch(this::add, this::missed);
  }

  @PreDestroy
  void close() {
    watch.close();
  }

  /** Calls the listener after each change, on a thread that must not block. */
  Watch listen(Runnable listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  synchronized long count() {
    return count;
  }

  String eventId(long change) {
    return run + "-" + change;
  }

  /** The change that an event id names; -1 if the id is malformed or of another process. */
  long changeOf(@Nullable String eventId) {
    if (eventId == null || !eventId.matches(run + "-[0-9]{1,18}")) {
      return -1;
    }
    long change = Long.parseLong(eventId.substring(run.length() + 1));
    return change <= count() ? change : -1;
  }

  /**
   * The jobs that changed after the given change, each with its latest change, in their order; null
   * if some changes are no longer kept.
   *
   * @param change the number of a change, at least 0
   */
  synchronized @Nullable SequencedMap<JobId, Long> after(long change) {
    if (change < gapEnd || count - change > KEPT) {
      return null;
    }
    SequencedMap<JobId, Long> changed = new LinkedHashMap<>();
    for (long next = change + 1; next <= count; next++) {
      changed.putLast(ring[(int) (next % KEPT)], next);
    }
    return changed;
  }

  private void add(JobId job) {
    synchronized (this) {
      count++;
      ring[(int) (count % KEPT)] = job;
    }
    listeners.forEach(Runnable::run);
  }

  /** Makes every client reload its list. */
  private void missed() {
    synchronized (this) {
      gapEnd = ++count;
    }
    listeners.forEach(Runnable::run);
  }
}
