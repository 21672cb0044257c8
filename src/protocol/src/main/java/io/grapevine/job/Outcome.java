package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * How a job ended. Each job has one outcome, which is published to all peers.
 *
 * @param status the final status of the job
 * @param worker the worker that delivered the result or reported the final failure; null if the job
 *     had no worker when it ended
 * @param attempts the number of awards
 * @param failure why the job did not succeed; null if and only if it succeeded
 * @param receipt the receipt signed by the worker; present if there is a result. For a parent whose
 *     children failed, it is the receipt for the list of children
 * @param reward the amount that the worker earned under the queue's rules; this is only recorded,
 *     not paid
 */
public record Outcome(
    JobId job,
    WorkType type,
    JobStatus status,
    PeerId requester,
    @Nullable PeerId worker,
    int attempts,
    @Nullable Failure failure,
    @Nullable Receipt receipt,
    long reward) {

  /**
   * @throws IllegalArgumentException if the components are inconsistent
   */
  public Outcome {
    if (!status.isFinal()) {
      throw new IllegalArgumentException(status + " is not a final status");
    }
    boolean succeeded = status == JobStatus.SUCCEEDED;
    if (succeeded == (failure != null) || (succeeded && receipt == null)) {
      throw new IllegalArgumentException(
          "a successful outcome requires a receipt and no failure; any other outcome requires a"
              + " failure");
    }
    if (receipt != null
        && !(receipt.attempt().job().equals(job) && Objects.equals(receipt.worker(), worker))) {
      throw new IllegalArgumentException("the receipt is for another job or worker");
    }
    if (attempts < 0) {
      throw new IllegalArgumentException("attempts must not be negative");
    }
    if (reward < 0 || (reward > 0 && worker == null)) {
      throw new IllegalArgumentException("a reward must not be negative, and requires a worker");
    }
  }

  /** Creates an outcome without a reward. */
  public Outcome(
      JobId job,
      WorkType type,
      JobStatus status,
      PeerId requester,
      @Nullable PeerId worker,
      int attempts,
      @Nullable Failure failure,
      @Nullable Receipt receipt) {
    this(job, type, status, requester, worker, attempts, failure, receipt, 0);
  }

  /** Returns this outcome with a reward for its worker. */
  public Outcome withReward(long earned) {
    return new Outcome(job, type, status, requester, worker, attempts, failure, receipt, earned);
  }

  /** Whether a worker delivered a result. */
  public boolean hasResult() {
    return receipt != null && failure == null;
  }

  /** The outcome of a job that failed because of a bug in Grapevine or damaged stored data. */
  public static Outcome faulted(Job job, boolean isDamaged) {
    return failed(
        job,
        new Failure(
            FailureCode.INTERNAL,
            isDamaged
                ? "The stored job is damaged on the disk. Check the requester's disk, and submit"
                    + " the job again."
                : "The job failed because of a bug in Grapevine. Search this peer's log for the job"
                    + " id to find the cause.",
            job.currentOptions().delivery() == Delivery.AT_LEAST_ONCE));
  }

  /** The outcome of a job that has failed without a receipt. */
  public static Outcome failed(Job job, Failure failure) {
    return new Outcome(
        job.id(),
        job.spec().type(),
        JobStatus.FAILED,
        job.requester(),
        job.worker(),
        job.attempts().size(),
        failure,
        null);
  }
}
