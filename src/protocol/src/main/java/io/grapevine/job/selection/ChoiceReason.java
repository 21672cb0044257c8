package io.grapevine.job.selection;

/** Why the scheduler chose a worker among the eligible ones. */
public enum ChoiceReason {
  /** No other worker was known to have spare capacity. */
  ONLY_AVAILABLE,
  /**
   * This worker was expected to deliver the result first. Missing a soft requirement is penalized
   * like a longer run time.
   */
  SOONEST,
  /** Several workers were expected to finish equally soon, and this one had the lowest load. */
  LEAST_LOADED,
  /** This worker had done the least work, and the policy is {@link SelectionPolicy#FAIR}. */
  LEAST_WORK,
  /**
   * This worker had no free slot, but was expected to finish first among those that could hold the
   * job.
   */
  SHORTEST_QUEUE
}
