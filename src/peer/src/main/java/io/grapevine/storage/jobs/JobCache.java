package io.grapevine.storage.jobs;

import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.storage.sql.Notifications;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the most recently finished jobs in memory, because most clients read a job right after it
 * finishes. They are bounded by count and total size. Any requester may delete any finished job, so
 * the caches of one database tell each other about deletions. Thread-safe.
 */
public final class JobCache {
  private static final int MAX_JOBS = 1_000;
  private static final long MAX_BYTES = 16L << 20;

  /** The prefix of a notification, which is followed by a job id. */
  private static final String DELETED_HINT = "deleted:";

  private final Notifications notifications;
  private final SequencedMap<JobId, Finished> jobs = new LinkedHashMap<>();
  private long bytes;

  public JobCache(Notifications notifications) {
    this.notifications = notifications;
    notifications.subscribe(this::onHint);
  }

  Optional<Job> job(JobId id) {
    return finished(id).map(Finished::job);
  }

  Optional<Content> result(JobId id) {
    // Skip a cached result that is marked as damaged, because a new upload may have repaired its
    // file.
    return finished(id).map(Finished::result).filter(result -> !result.isDamaged());
  }

  /**
   * @param job the job without the bytes of its payload
   */
  synchronized void addFinished(Job job, @Nullable Content result) {
    Finished finished = new Finished(job, result);
    if (finished.size() > MAX_BYTES) {
      return;
    }
    evict(job.id());
    jobs.put(job.id(), finished);
    bytes += finished.size();
    while (jobs.size() > MAX_JOBS || bytes > MAX_BYTES) {
      bytes -= jobs.pollFirstEntry().getValue().size();
    }
  }

  /** Removes a deleted job from this cache at once, and from those of other requesters soon. */
  public void remove(JobId id) {
    evict(id);
    notifications.publish(DELETED_HINT + id);
  }

  private void onHint(String hint) {
    if (hint.startsWith(DELETED_HINT)) {
      JobId.parse(hint.substring(DELETED_HINT.length())).ifPresent(this::evict);
    } else if (hint.equals(Notifications.GAP)) {
      clear();
    }
  }

  private synchronized void evict(JobId id) {
    Finished removed = jobs.remove(id);
    bytes -= removed == null ? 0 : removed.size();
  }

  public synchronized void clear() {
    jobs.clear();
    bytes = 0;
  }

  private synchronized Optional<Finished> finished(JobId id) {
    return Optional.ofNullable(jobs.get(id));
  }

  /**
   * @param job the job without the bytes of its payload
   */
  private record Finished(Job job, @Nullable Content result) {
    private static final int OVERHEAD_BYTES = 1_024;

    long size() {
      return OVERHEAD_BYTES + (result == null ? 0L : result.inlineSize());
    }
  }
}
