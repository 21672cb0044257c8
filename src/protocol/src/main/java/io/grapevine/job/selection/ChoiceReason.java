package io.grapevine.job.selection;

/** Why the scheduler chose a worker among the eligible ones. */
public enum ChoiceReason {
  /** The job names it as its preferred worker. */
  PREFERRED,
  /** No other worker was known to have room. */
  ONLY_AVAILABLE,
  /** Its result was expected first. Missing a soft requirement counts like being slower. */
  SOONEST,
  /** Several results were expected equally soon, and none of those workers was less loaded. */
  LEAST_LOADED,
  /** It had done the least work, and the policy is {@link SelectionPolicy#FAIR}. */
  LEAST_WORK,
  /** It had no free slot, but was expected to finish first among those that could hold the job. */
  SHORTEST_QUEUE
}
