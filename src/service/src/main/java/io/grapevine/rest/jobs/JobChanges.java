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
 * An ordered log of the latest job changes in this peer's store, including those made by other
 * requesters. It holds only job ids; {@link ChangeRenderer} reads a job when a stream sends it.
 * Thread-safe.
 */
@Component
final class JobChanges {
  /** The size of the ring buffer of changes. */
  static final int KEPT = 8_192;

  /** Identifies this process in event ids, since change numbers start over after a restart. */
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

  /** Registers a listener that is called after each change. The listener must not block. */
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

  /**
   * Returns the change number in an event id, or -1 if the id is malformed or from another process.
   */
  long changeOf(@Nullable String eventId) {
    if (eventId == null || !eventId.matches(run + "-[0-9]{1,18}")) {
      return -1;
    }
    long change = Long.parseLong(eventId.substring(run.length() + 1));
    return change <= count() ? change : -1;
  }

  /**
   * Returns the jobs that changed after the given change, each mapped to its latest change number,
   * in ascending order. Returns null if some of those changes were overwritten or missed.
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
