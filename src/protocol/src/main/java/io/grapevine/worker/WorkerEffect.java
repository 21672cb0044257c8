package io.grapevine.worker;

import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.Progress;
import io.grapevine.job.Refusal;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.selection.Requirement;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An action that a {@link Worker} asks its driver to perform. Effects must be performed in order.
 */
public sealed interface WorkerEffect {

  /** A message to a requester, which may be this peer. */
  sealed interface ToRequester extends WorkerEffect {}

  /** Answer an offer with a bid. */
  record SendBid(PeerId requester, Bid bid) implements ToRequester {}

  /** Answer an offer with a refusal. */
  record SendRefusal(PeerId requester, Refusal refusal) implements ToRequester {}

  /**
   * Accept an award. {@code needsPayload} is false if the worker has already received the payload.
   */
  record ConfirmAward(Assignment assignment, boolean needsPayload) implements ToRequester {}

  /** Decline an award, and close its channel. */
  record DeclineAward(Assignment assignment, DeclineReason reason, String detail)
      implements ToRequester {}

  /**
   * Start the handler.
   *
   * @param limit the maximum run time, after which the handler is interrupted
   * @param submitter the client that submitted the job, or null if the award does not identify one
   * @param number the number of the attempt, as the handler sees it
   */
  record StartRun(
      Assignment assignment,
      WorkType type,
      Content payload,
      Duration limit,
      @Nullable Client submitter,
      int number,
      Map<String, String> labels,
      List<Requirement> requirements,
      boolean mayRetry)
      implements WorkerEffect {}

  /** Interrupt the handler; its result is ignored. */
  record StopRun(Assignment assignment) implements WorkerEffect {}

  /**
   * Ask a requester whether it still wants an attempt whose channel is lost. If it does not, the
   * driver reports {@link WorkerEvent.CancelReceived}; otherwise no event follows.
   */
  record CheckAttempt(Assignment assignment) implements ToRequester {}

  /**
   * Announce that this worker is draining. If the worker is then killed, the attempt does not count
   * against the job's attempt limit.
   */
  record AnnounceStop(Assignment assignment) implements ToRequester {}

  /** Renew the lease, including the latest progress if it has not been sent yet. */
  record SendHeartbeat(Assignment assignment, @Nullable Progress progress) implements ToRequester {}

  /**
   * Sign a receipt, and deliver the result.
   *
   * @param slotFor how long the slot is reserved for the next award; zero if it is not
   */
  record SendResult(Assignment assignment, Content result, Usage usage, Duration slotFor)
      implements ToRequester {}

  /**
   * Deliver a failure.
   *
   * @param started whether the handler was started
   * @param slotFor how long the slot is reserved for the next award; zero if it is not
   */
  record SendFailure(Assignment assignment, Failure failure, boolean started, Duration slotFor)
      implements ToRequester {}

  /** An effect on the results stored on disk. These effects are performed sequentially. */
  sealed interface StorageEffect extends WorkerEffect {}

  /**
   * Write a result, so that it is found after a restart. The answer is {@link
   * WorkerEvent.ResultStored} or {@link WorkerEvent.ResultNotStored}.
   */
  record StoreResult(StoredResult about, Content result) implements StorageEffect {}

  /**
   * Read a result. The answer is {@link WorkerEvent.ResultLoaded} or {@link
   * WorkerEvent.ResultUnreadable}.
   */
  record LoadResult(Assignment assignment) implements StorageEffect {}

  /** Delete a result. */
  record DeleteResult(Assignment assignment) implements StorageEffect {}

  /** Record a report in the meters and logs. */
  record Report(WorkerReport report) implements WorkerEffect {}
}
