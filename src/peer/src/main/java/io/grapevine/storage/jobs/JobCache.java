package io.grapevine.storage.jobs;

import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the most recently finished jobs in memory, because most clients read a job right after it
 * finishes. They are bounded by count and total size. Thread-safe.
 */
public final class JobCache {
  private static final int MAX_JOBS = 1_000;
  private static final long MAX_BYTES = 16L << 20;

  private final SequencedMap<JobId, Finished> jobs = new LinkedHashMap<>();
  private long bytes;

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
    remove(job.id());
    jobs.put(job.id(), finished);
    bytes += finished.size();
    while (jobs.size() > MAX_JOBS || bytes > MAX_BYTES) {
      bytes -= jobs.pollFirstEntry().getValue().size();
    }
  }

  public synchronized void remove(JobId id) {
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
