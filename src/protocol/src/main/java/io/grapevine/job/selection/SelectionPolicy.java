package io.grapevine.job.selection;

/** How a worker is chosen from those that bid. */
public enum SelectionPolicy {
  /** The worker whose result is expected soonest; among equally soon ones, the least loaded. */
  SOONEST,
  /** The worker that has done the least work. */
  FAIR
}
