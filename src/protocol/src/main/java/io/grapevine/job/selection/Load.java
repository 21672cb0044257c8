package io.grapevine.job.selection;

/**
 * The load of a worker, as reported by that worker.
 *
 * @param running the number of attempts that are currently running
 * @param reserved the number of slots that are reserved for requesters and not in use
 * @param slots how many attempts can run at once, at least 1
 * @param cpu the fraction of the machine's CPU capacity that is in use, 0 to 1
 * @param memory the fraction of the peer's available memory that is in use, 0 to 1
 */
public record Load(int running, int reserved, int slots, double cpu, double memory) {
  /**
   * @throws IllegalArgumentException if a number is outside its range
   */
  public Load {
    if (running < 0 || reserved < 0 || slots < 1) {
      throw new IllegalArgumentException(
          "running and reserved must not be negative, and slots must be at least 1");
    }
    if (!(cpu >= 0 && cpu <= 1 && memory >= 0 && memory <= 1)) {
      throw new IllegalArgumentException("cpu and memory must be between 0 and 1");
    }
  }
}
