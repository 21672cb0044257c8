package io.grapevine.job;

/** The priority of a job in the queue. A lower priority gets a smaller share of the job starts. */
public enum Priority {
  /** Gets the largest share of the job starts. */
  HIGH,
  /** The default priority. */
  NORMAL,
  /** Gets the smallest share of the job starts, but never starves. */
  LOW
}
