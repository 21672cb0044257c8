package io.grapevine.job.selection;

/**
 * The load of a worker, by its own account.
 *
 * @param running the number of attempts that run now
 * @param reserved the number of slots that are reserved for requesters and not in use
 * @param slots how many attempts can run at once, at least 1
 * @param cpu the share of the machine's processors in use, 0 to 1
 * @param memory the share of the memory available to the peer in use, 0 to 1
 */
public record Load(int running, int reserved, int slots, double cpu, double memory) {
  /**
   * @throws IllegalArgumentException if a number is outside its range
   */
  public Load {
    if (running < 0 || reserved < 0 || slots < 1) {
      throw new IllegalArgumentException("a load counts from 0 and has at least one slot");
    }
    if (!(cpu >= 0 && cpu <= 1 && memory >= 0 && memory <= 1)) {
      throw new IllegalArgumentException("shares of processor and memory are between 0 and 1");
    }
  }
}
