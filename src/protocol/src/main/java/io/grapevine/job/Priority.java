package io.grapevine.job;

/** The priority of a job in the queue. A lower priority gets a smaller share of the turns. */
public enum Priority {
  /** Gets the largest share of the turns. */
  HIGH,
  /** The default priority. */
  NORMAL,
  /** Gets the smallest share of the turns, but never starves. */
  LOW
}
