package io.grapevine.worker;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.Progress;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Readiness;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An event for a {@link Worker}. The requester has already been authenticated by its stream or its
 * signature.
 */
public sealed interface WorkerEvent {

  /**
   * A requester has sent an offer to request slots.
   *
   * @param cpu the share of the processors in use, 0 to 1
   * @param memory the share of the memory in use, 0 to 1
   */
  record OfferReceived(Offer offer, double cpu, double memory, Readiness readiness)
      implements WorkerEvent {}

  /**
   * A requester has awarded a job to this worker, or resent an award.
   *
   * @param waiting the number of further jobs of the same kind that are waiting at the requester
   * @param timeLeft the time left for the handler, from its start
   * @param lease how long the requester waits for a heartbeat
   * @param submitter the name of the client, as reported by the requester; null if the award does
   *     not identify one
   * @param mayWait whether the worker may hold the job until a slot is free
   * @param number the number of the attempt, as its handler sees it
   * @param mayRetry whether the job gets another attempt if this one fails
   */
  record AwardReceived(
      Assignment assignment,
      WorkType type,
      int waiting,
      long payloadSize,
      Digest payloadDigest,
      Duration timeLeft,
      Duration lease,
      @Nullable String submitter,
      boolean mayWait,
      int number,
      Map<String, String> labels,
      boolean mayRetry)
      implements WorkerEvent {}

  /**
   * A requester that has taken over a job has resent the award that its predecessor made. The new
   * requester may continue the attempt, but never start it.
   *
   * @param isEntitled whether the requester presented the correct award token; see {@link
   *     AttemptHolders}
   */
  record SuccessorArrived(AwardReceived award, boolean isEntitled) implements WorkerEvent {}

  /** Part of the payload of a confirmed award has arrived. */
  record PayloadArriving(Assignment assignment) implements WorkerEvent {}

  /** The payload of a confirmed award; its digest is not checked yet. */
  record PayloadReceived(Assignment assignment, Content payload) implements WorkerEvent {}

  /** The handler has reported progress. */
  record ProgressMade(Assignment assignment, Progress progress) implements WorkerEvent {}

  /** The handler returned a result. */
  record RunCompleted(Assignment assignment, Content result, Usage usage) implements WorkerEvent {}

  /** The handler failed, or was stopped. */
  record RunFailed(Assignment assignment, Failure failure) implements WorkerEvent {}

  /** The requester has cancelled the attempt. */
  record CancelReceived(Assignment assignment) implements WorkerEvent {}

  /** The work stream broke. The attempt continues, and its result is kept. */
  record RequesterLost(Assignment assignment) implements WorkerEvent {}

  /** The requester has acknowledged the result. */
  record ResultAcknowledged(Assignment assignment) implements WorkerEvent {}

  /** Run times of this worker's latest jobs of a type, the oldest first. */
  record RunTimesFound(WorkType type, List<Duration> took) implements WorkerEvent {}

  /** The results on disk after a restart. This event comes before the first award. */
  record ResultsFound(List<StoredResult> results) implements WorkerEvent {}

  /** A result was written to disk. */
  record ResultStored(Assignment assignment) implements WorkerEvent {}

  /** A result could not be written to disk. */
  record ResultNotStored(Assignment assignment) implements WorkerEvent {}

  /** A result was read from disk. */
  record ResultLoaded(Assignment assignment, Content result) implements WorkerEvent {}

  /** A result is no longer on disk, or cannot be read. */
  record ResultUnreadable(Assignment assignment) implements WorkerEvent {}

  /**
   * This work type has become unavailable. The worker frees the slots that it has reserved for it,
   * and declines its awards until it has bid again.
   */
  record BidsWithdrawn(WorkType type) implements WorkerEvent {}

  /** The disk space available for payloads and results was measured, in bytes. */
  record DiskSpaceMeasured(long bytes) implements WorkerEvent {}

  /** The worker accepts no new work from now on. */
  record DrainRequested() implements WorkerEvent {}

  /** The worker must stop now, and return all attempts to their requesters immediately. */
  record StopRequested() implements WorkerEvent {}

  /**
   * The time returned by {@link Worker#nextDeadline} has been reached. Sending this event early is
   * harmless.
   */
  record DeadlineReached() implements WorkerEvent {}
}
