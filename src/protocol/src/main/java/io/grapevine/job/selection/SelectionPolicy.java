package io.grapevine.job.selection;

/** How a worker is chosen from those that bid. */
public enum SelectionPolicy {
  /**
   * The worker that is expected to deliver the result soonest. Ties go to the least loaded worker.
   */
  SOONEST,
  /** The worker that has done the least work. */
  FAIR
}
