package io.grapevine.job;

import io.grapevine.job.selection.Requirement;
import java.util.List;

/**
 * A class of jobs that can use the same slots, because they have the same work type and hard
 * requirements.
 */
public record Kind(WorkType type, List<Requirement> requirements) {

  /** Returns the kind of the given job. */
  public static Kind of(JobSpec job) {
    return new Kind(job.type(), job.options().requirements().hard());
  }
}
