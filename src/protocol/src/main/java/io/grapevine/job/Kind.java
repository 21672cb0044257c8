package io.grapevine.job;

import io.grapevine.job.selection.Requirement;
import java.util.List;

/**
 * A class of jobs that can use the same slots, because they have the same work type and hard
 * requirements.
 */
public record Kind(WorkType type, List<Requirement> requirements) {
  /**
   * The attribute by which a job declares that it ends on request when other jobs need its slot
   * (cooperative preemption). Its value names the job's pool. A pool is thus a kind of its own: it
   * gets its own share of a worker, and the lifetimes of its jobs stay out of the run times of
   * other jobs.
   */
  public static final String YIELDS = "yields";

  /** The kind of this job. */
  public static Kind of(JobSpec job) {
    return new Kind(job.type(), job.options().requirements().hard());
  }

  /** Whether these jobs give up their slots on request; see {@link #YIELDS}. */
  public boolean yields() {
    return requirements.stream().anyMatch(each -> each.attribute().equals(YIELDS));
  }
}
