package io.grapevine.scheduler;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.DeclineReason;
import io.grapevine.job.Failure;
import io.grapevine.job.Progress;
import io.grapevine.job.Receipt;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The network has news of an attempt. Events for an attempt that is over are ignored. */
public sealed interface AttemptEvent {
  /** The attempt to which the event belongs. */
  AttemptId attempt();

  /** The worker accepted the award and waits for the payload, or has it already. */
  record AwardConfirmed(AttemptId attempt) implements AttemptEvent {}

  /** The worker declined the award. */
  record AwardDeclined(AttemptId attempt, DeclineReason reason, String detail)
      implements AttemptEvent {}

  /**
   * The worker could not be reached, or did not answer the award in time.
   *
   * @param payloadSent whether the payload was sent, so that the worker may have begun; if not, it
   *     will not be sent any more
   */
  record DialFailed(AttemptId attempt, String detail, boolean payloadSent) implements AttemptEvent {
    /** The payload was not sent. */
    public DialFailed(AttemptId attempt, String detail) {
      this(attempt, detail, false);
    }
  }

  /** The worker is alive, which renews its lease. */
  record HeartbeatReceived(AttemptId attempt, @Nullable Progress progress)
      implements AttemptEvent {}

  /** The first output of a live job is about to leave for the client. */
  record OutputBegun(AttemptId attempt) implements AttemptEvent {}

  /**
   * The worker delivered a result; its receipt matches the content and the worker's key.
   *
   * @param slotFor how long the worker holds the slot for the next award; zero if it does not
   */
  record ResultReceived(AttemptId attempt, Content result, Receipt receipt, Duration slotFor)
      implements AttemptEvent {}

  /** The worker delivered a result that does not match its receipt. */
  record InvalidResultReceived(AttemptId attempt, String detail) implements AttemptEvent {}

  /**
   * The handler failed, or the worker gives the job back.
   *
   * @param started whether the worker says that the handler had started
   * @param slotFor as for {@link ResultReceived}
   */
  record WorkFailed(AttemptId attempt, Failure failure, boolean started, Duration slotFor)
      implements AttemptEvent {}

  /** The work stream broke. */
  record ConnectionLost(AttemptId attempt, String detail) implements AttemptEvent {}
}
