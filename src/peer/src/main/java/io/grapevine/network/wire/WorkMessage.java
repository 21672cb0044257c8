package io.grapevine.network.wire;

import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardCredential;
import io.grapevine.job.Failure;
import io.grapevine.job.LogPiece;
import io.grapevine.job.Progress;
import io.grapevine.job.TraceParent;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.selection.ReservationId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A message on a work stream. {@code work.proto} describes their order. */
public sealed interface WorkMessage {
  /**
   * Sent by the requester to assign a job to one of the worker's slots.
   *
   * @param waiting the number of jobs with the same work type and requirements that are still
   *     waiting for a slot
   * @param submitter the client that submitted the job, or null if the requester does not specify
   *     one
   * @param mayWait whether the worker may hold the job until a slot is free
   * @param unstarted how many of the job's earlier awards are known never to have started
   * @param mayRetry whether the job gets another attempt if this one fails
   */
  record Award(
      AttemptId attempt,
      ReservationId reservation,
      AwardCredential credential,
      WorkType type,
      long payloadSize,
      Digest payloadDigest,
      Bytes digestKey,
      Duration timeLeft,
      Duration lease,
      int waiting,
      @Nullable String submitter,
      boolean mayWait,
      int unstarted,
      Map<String, String> labels,
      boolean mayRetry)
      implements WorkMessage {}

  /** Sent by the worker to accept an award, indicating whether it already has the payload. */
  record Confirmation(boolean hasPayload) implements WorkMessage {}

  /** Sent by the worker to reject an award. */
  record Decline(DeclineReason reason, String detail) implements WorkMessage {}

  /**
   * Sent by the requester as the header for the payload bytes that follow the frame.
   *
   * @param ticket the ticket for fetching the payload if only its manifest follows, or 0 if the
   *     entire payload follows
   * @param trace the trace of the job, or null if it is not traced
   */
  record Payload(String mediaType, long size, long ticket, @Nullable TraceParent trace)
      implements WorkMessage {}

  /** Sent by the worker when the attempt starts, with the version of the code that runs it. */
  record Running(String codeVersion) implements WorkMessage {}

  /** Sent by the worker when it begins to shut down. */
  record Stopping() implements WorkMessage {}

  /** Sent by the worker when the handler reports progress. */
  record Progressed(Progress progress) implements WorkMessage {}

  /**
   * Sent by the worker as the header for the result bytes that follow the frame.
   *
   * @param ticket the ticket for fetching the result, as for a {@link Payload}
   * @param slotFor how long the slot is reserved for the next award; zero if it is not
   */
  record Result(String mediaType, long size, long ticket, Duration slotFor)
      implements WorkMessage {}

  /**
   * Sent by the worker when the attempt has failed.
   *
   * @param begun whether the handler was started
   * @param slotFor how long the slot is reserved for the next award; zero if it is not
   */
  record WorkFailure(Failure failure, boolean begun, Duration slotFor) implements WorkMessage {}

  /** Sent by the worker with new lines of the attempt's log. */
  record Log(LogPiece piece) implements WorkMessage {}

  /** Sent by the requester once it has stored the result. */
  record Acknowledgement() implements WorkMessage {}

  /** Sent by the requester to cancel the attempt. */
  record Cancel(String reason) implements WorkMessage {}

  /** Sent by either side to close the channel as if its stream had broken. */
  record Reset() implements WorkMessage {}

  /** A message together with the number of its channel. */
  record Part(long channel, WorkMessage message) {}

  /**
   * A batch of messages that are sent together.
   *
   * @param receipts the signed receipts of all its results; empty if it has none
   */
  record Frame(List<Part> parts, Bytes receipts) {}

  /** The number of bytes that follow the frame for this message. */
  default long contentSize() {
    return switch (this) {
      case Payload it -> it.size();
      case Result it -> it.size();
      default -> 0;
    };
  }
}
