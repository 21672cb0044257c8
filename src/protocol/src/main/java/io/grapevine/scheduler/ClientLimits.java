package io.grapevine.scheduler;

/**
 * Limits of one client.
 *
 * @param openMax unfinished jobs
 * @param perSecond submissions per second on average
 * @param burst submissions at once after a pause
 * @param clientsMax clients with limits of their own
 */
public record ClientLimits(int openMax, int perSecond, int burst, int clientsMax) {
  /** The maximum number of clients that are examined to find one to evict. */
  public static final int LOOKS_MAX = 16;
}
