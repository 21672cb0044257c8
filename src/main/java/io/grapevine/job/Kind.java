package io.grapevine.job;

import java.util.List;

/** Jobs for which the same slots are good: of one type, with the same hard requirements. */
public record Kind(WorkType type, List<Requirement> requirements) {
  /** The kind of this job. */
  public static Kind of(JobSpec job) {
    return new Kind(job.type(), job.options().requirements().hard());
  }
}
