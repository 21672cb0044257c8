package io.grapevine.testing;

import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WaitReason;
import java.util.List;
import java.util.Optional;

/** A base for doubles of {@link JobTrees}, with the answers of an empty store. */
public interface StubJobTrees extends JobTrees {
  @Override
  default Counts counts(JobId parent) {
    return Counts.NONE;
  }

  @Override
  default List<Ended> endedAfter(JobId parent, int sequence) {
    return List.of();
  }

  @Override
  default int sequenceOf(JobId parent, int place) {
    return 0;
  }

  @Override
  default Optional<JobId> firstUnfinished(JobId parent) {
    return Optional.empty();
  }

  @Override
  default Optional<WaitReason.Cause> obstacle(JobId parent) {
    return Optional.empty();
  }

  @Override
  default Optional<Part> partOf(JobSpec child) {
    return Optional.empty();
  }

  @Override
  default List<String> payloadFilesOf(JobId job) {
    return List.of();
  }
}
