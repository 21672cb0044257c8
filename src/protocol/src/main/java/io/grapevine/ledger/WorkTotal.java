package io.grapevine.ledger;

import io.grapevine.job.Usage;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;

/**
 * One peer's total work on jobs that produced a result, according to the receipts. Entries that
 * were later removed from the ledger still count.
 *
 * @param peer the worker or the requester
 * @param jobs the number of jobs with a receipt
 * @param runTime the total run time of the handlers
 * @param payloadBytes the number of payload bytes received by workers
 * @param resultBytes the number of result bytes returned by workers
 */
public record WorkTotal(
    PeerId peer, long jobs, Duration runTime, long payloadBytes, long resultBytes) {
  public static WorkTotal none(PeerId peer) {
    return new WorkTotal(peer, 0, Duration.ZERO, 0, 0);
  }

  /** Adds one job. The sums saturate instead of overflowing. */
  public WorkTotal plus(Usage usage) {
    return new WorkTotal(
        peer,
        jobs + 1,
        sum(runTime, usage.runTime()),
        sum(payloadBytes, usage.payloadSize()),
        sum(resultBytes, usage.resultSize()));
  }

  private static Duration sum(Duration a, Duration b) {
    return Duration.ofNanos(sum(a.toNanos(), b.toNanos()));
  }

  private static long sum(long a, long b) {
    long sum = a + b;
    return sum < 0 ? Long.MAX_VALUE : sum;
  }
}
