package io.grapevine.testing;

import io.grapevine.coordination.queue.Overuse;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.files.DiskSpace;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import java.util.List;
import java.util.Optional;

/** A base for doubles of {@link JobStore}, with the answers of an empty store. */
public interface StubJobStore extends JobStore, StubJobReader {
  @Override
  default Content keep(JobId job, Content payload) {
    return payload;
  }

  @Override
  default void requestCancellations(List<CancelRequested> requests) {}

  @Override
  default List<CancelRequested> cancellations() {
    return List.of();
  }

  @Override
  default Queues.Defaults defaultsOf(WorkType type) {
    return Queues.Defaults.NONE;
  }

  @Override
  default DiskSpace diskSpace() {
    return DiskSpace.UNKNOWN;
  }

  @Override
  default boolean isBehind() {
    return false;
  }

  @Override
  default boolean isDurable() {
    return true;
  }

  @Override
  default Optional<Overuse> overuseOf(String client) {
    return Optional.empty();
  }

  @Override
  default void release(List<JobId> jobs) {}
}
