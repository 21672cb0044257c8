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
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An action that a {@link Worker} asks its driver to carry out, in this order. */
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

  /** Decline an award, and end its channel. */
  record DeclineAward(Assignment assignment, DeclineReason reason, String detail)
      implements ToRequester {}

  /**
   * Start the handler.
   *
   * @param limit the longest run time; the handler is interrupted then
   * @param submitter the client that submitted the job, or null if the requester names none
   * @param number the number of the attempt, as the handler sees it
   */
  record StartRun(
      Assignment assignment,
      WorkType type,
      Content payload,
      Duration limit,
      @Nullable Client submitter,
      int number,
      Map<String, String> labels)
      implements WorkerEffect {}

  /** Interrupt the handler; its result is ignored. */
  record StopRun(Assignment assignment) implements WorkerEffect {}

  /**
   * Ask a requester whether it still wants an attempt whose channel is lost. If it does not, the
   * driver reports {@link WorkerEvent.CancelReceived}; otherwise no event follows.
   */
  record CheckAttempt(Assignment assignment) implements ToRequester {}

  /** Say that this worker drains, so that it costs the job no attempt if it is killed. */
  record AnnounceStop(Assignment assignment) implements ToRequester {}

  /** Renew the lease, with the latest progress if the requester does not know it. */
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

  /** An effect on the results that are stored on disk; carried out one after the other. */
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

  /** Report to meters and logs. */
  record Report(WorkerReport report) implements WorkerEffect {}
}
