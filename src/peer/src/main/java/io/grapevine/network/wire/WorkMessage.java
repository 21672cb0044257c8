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
   * From the requester: it uses a slot of this worker.
   *
   * @param waiting the number of jobs that wait for further slots of this kind
   * @param submitter the client that submitted the job, or null if the requester names none
   * @param mayWait whether the worker may hold the job until a slot is free
   * @param unstarted how many of the job's earlier awards certainly never started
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
      Map<String, String> labels)
      implements WorkMessage {}

  /** From the worker: it accepts the award, and says whether it has the payload already. */
  record Confirmation(boolean hasPayload) implements WorkMessage {}

  /** From the worker: it does not accept the award. */
  record Decline(DeclineReason reason, String detail) implements WorkMessage {}

  /**
   * From the requester, before the bytes of the payload.
   *
   * @param ticket the ticket that fetches the rest of the payload if the bytes are only its
   *     manifest, or 0 if they are the whole payload
   * @param trace the trace of the job, or null if it is not traced
   */
  record Payload(String mediaType, long size, long ticket, @Nullable TraceParent trace)
      implements WorkMessage {}

  /** From the worker: this version of its owner's code has begun the attempt. */
  record Running(String codeVersion) implements WorkMessage {}

  /** The worker is about to stop. */
  record Stopping() implements WorkMessage {}

  /** From the worker: the handler has made progress. */
  record Progressed(Progress progress) implements WorkMessage {}

  /**
   * From the worker, before the bytes of the result.
   *
   * @param ticket the ticket that fetches the rest of the result, as for a {@link Payload}
   * @param slotFor how long the slot is reserved for the next award; zero if it is not
   */
  record Result(String mediaType, long size, long ticket, Duration slotFor)
      implements WorkMessage {}

  /**
   * From the worker: the attempt failed.
   *
   * @param begun whether the handler was started
   * @param slotFor how long the slot is reserved for the next award; zero if it is not
   */
  record WorkFailure(Failure failure, boolean begun, Duration slotFor) implements WorkMessage {}

  /** From the worker: new lines of the attempt's log. */
  record Log(LogPiece piece) implements WorkMessage {}

  /** From the requester: it has stored the result. */
  record Acknowledgement() implements WorkMessage {}

  /** From the requester: it has ended the attempt. */
  record Cancel(String reason) implements WorkMessage {}

  /** From either side: the channel ends as if its stream had broken. */
  record Reset() implements WorkMessage {}

  /** The next message on the channel of one attempt. */
  record Part(long channel, WorkMessage message) {}

  /**
   * The messages that travel together.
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
