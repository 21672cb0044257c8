package io.grapevine.storage.jobs;

import io.grapevine.job.Content;
import io.grapevine.job.HeapSizes;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.limits.WeighedMap;
import io.grapevine.storage.sql.Notifications;
import java.util.Optional;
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
  private final WeighedMap<JobId, Finished> jobs =
      new WeighedMap<>(MAX_JOBS, MAX_BYTES, Finished::size);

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
    long size = HeapSizes.of(job) + (result == null ? 0 : result.inlineSize());
    if (size <= MAX_BYTES) {
      jobs.put(job.id(), new Finished(job, result, size));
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
    jobs.remove(id);
  }

  public synchronized void clear() {
    jobs.clear();
  }

  private synchronized Optional<Finished> finished(JobId id) {
    return jobs.get(id);
  }

  private record Finished(Job job, @Nullable Content result, long size) {}
}
