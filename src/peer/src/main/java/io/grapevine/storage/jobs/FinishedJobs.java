package io.grapevine.storage.jobs;

import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Caches recently finished jobs, because most clients read a job right after it ends. The cache is
 * bounded by count and by bytes.
 */
final class FinishedJobs {
  private static final int MAX_JOBS = 1_000;
  private static final long MAX_BYTES = 16L << 20;

  private final SequencedMap<JobId, Finished> jobs = new LinkedHashMap<>();
  private long bytes;

  /**
   * @param job without the bytes of its payload
   */
  synchronized void add(Job job, @Nullable Content result) {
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

  synchronized void remove(JobId id) {
    Finished removed = jobs.remove(id);
    bytes -= removed == null ? 0 : removed.size();
  }

  synchronized void clear() {
    jobs.clear();
    bytes = 0;
  }

  synchronized Optional<Finished> find(JobId id) {
    return Optional.ofNullable(jobs.get(id));
  }

  /**
   * @param job without the bytes of its payload
   * @param result absent if there is none
   */
  record Finished(Job job, @Nullable Content result) {
    private static final int OVERHEAD_BYTES = 1_024;

    long size() {
      return OVERHEAD_BYTES + (result == null ? 0L : result.bytes().heapSize());
    }
  }
}
