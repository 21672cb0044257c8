package io.grapevine.job.selection;

import java.util.List;

/**
 * A client's requirements for the worker of a job.
 *
 * @param hard the conditions that a worker must meet
 * @param soft the conditions that a worker should meet
 */
public record Requirements(List<Requirement> hard, List<Requirement> soft) {
  /** The maximum number of requirements of one job, hard and soft together. */
  public static final int MAX_COUNT = 16;

  public static final Requirements NONE = new Requirements(List.of(), List.of());

  /**
   * Copies the lists.
   *
   * @throws IllegalArgumentException if there are too many
   */
  public Requirements {
    hard = List.copyOf(hard);
    soft = List.copyOf(soft);
    if (hard.size() + soft.size() > MAX_COUNT) {
      throw new IllegalArgumentException("a job can have at most " + MAX_COUNT + " requirements");
    }
  }

  /**
   * Returns the fraction of the soft requirements that are met, from 0 to 1; 1 if there are none.
   */
  public double score(Attributes attributes) {
    long met = soft.stream().filter(requirement -> requirement.isMetBy(attributes)).count();
    return soft.isEmpty() ? 1 : (double) met / soft.size();
  }

  public boolean isEmpty() {
    return hard.isEmpty() && soft.isEmpty();
  }
}
