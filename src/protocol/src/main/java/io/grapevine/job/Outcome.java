package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * How a job ended. Each job has one outcome, which is published to all peers.
 *
 * @param status the final status of the job
 * @param worker the worker that delivered the result, or whose failure was final; null if no worker
 *     had the job last
 * @param attempts the number of awards
 * @param failure why the job did not succeed; null exactly if it succeeded
 * @param receipt the receipt signed by the worker; present with a result, and for the list of a
 *     parent whose children have failed
 * @param reward what the worker has earned by the rules of the queue; a record, and no payment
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
   * @throws IllegalArgumentException if the parts do not fit together
   */
  public Outcome {
    if (!status.isFinal()) {
      throw new IllegalArgumentException(status + " is not an outcome");
    }
    boolean succeeded = status == JobStatus.SUCCEEDED;
    if (succeeded == (failure != null) || (succeeded && receipt == null)) {
      throw new IllegalArgumentException(
          "a success has a receipt, and any other outcome a failure");
    }
    if (receipt != null
        && !(receipt.attempt().job().equals(job) && Objects.equals(receipt.worker(), worker))) {
      throw new IllegalArgumentException("the receipt is for another job or worker");
    }
    if (attempts < 0) {
      throw new IllegalArgumentException("attempts count from 0");
    }
    if (reward < 0 || (reward > 0 && worker == null)) {
      throw new IllegalArgumentException("a reward is for a worker, and is not negative");
    }
  }

  /** An outcome without a reward. */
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
                ? "The stored job is damaged on the disk of its requester. Check"
                    + " that disk, and submit the job again."
                : "The job failed because of a defect of Grapevine. The log of this peer has the"
                    + " cause, with the job's id.",
            job.spec().options().delivery() == Delivery.AT_LEAST_ONCE));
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
