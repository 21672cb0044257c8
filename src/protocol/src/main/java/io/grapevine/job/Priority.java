package io.grapevine.job;

/** The priority of a job in the queue. A lower priority gets a smaller share of the turns. */
public enum Priority {
  /** Before the others. */
  HIGH,
  /** What is not said otherwise. */
  NORMAL,
  /** When there is room. */
  LOW
}
