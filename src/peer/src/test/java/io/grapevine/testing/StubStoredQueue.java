package io.grapevine.testing;

import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import java.util.Map;
import java.util.Optional;

/** A base for doubles of {@link StoredQueue}, with the answers of an empty store. */
public interface StubStoredQueue extends StoredQueue {
  @Override
  default Optional<Wait> waitOf(JobId job) {
    return Optional.empty();
  }

  @Override
  default Size size() {
    return Size.ZERO;
  }

  @Override
  default Size size(String client) {
    return Size.ZERO;
  }

  @Override
  default long scheduled() {
    return 0;
  }

  @Override
  default Map<WorkType, Due> due() {
    return Map.of();
  }

  @Override
  default long keys(String client) {
    return 0;
  }

  @Override
  default long resultsDeletedEarly() {
    return 0;
  }

  @Override
  default long deadJobsDeletedEarly() {
    return 0;
  }
}
