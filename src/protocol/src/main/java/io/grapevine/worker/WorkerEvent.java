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
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An event for a {@link Worker}. The identity of a requester is proven by the stream or by the
 * signature.
 */
public sealed interface WorkerEvent {

  /**
   * A requester asks for slots.
   *
   * @param cpu the share of the processors in use, 0 to 1
   * @param memory the share of the memory in use, 0 to 1
   */
  record OfferReceived(Offer offer, double cpu, double memory, Readiness readiness)
      implements WorkerEvent {}

  /**
   * A requester presents an award.
   *
   * @param waiting the number of jobs that wait at the requester for further slots of this kind
   * @param timeLeft the time left for the handler, from its start
   * @param lease how long the requester waits for a sign of life
   * @param submitter the name of the client, for which the requester vouches; null if it names none
   * @param mayWait whether the worker may hold the job until a slot is free
   * @param number the number of the attempt, as its handler sees it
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
      Map<String, String> labels)
      implements WorkerEvent {}

  /**
   * A requester presents an award that another one has made, whose job it has taken over. It may
   * continue the attempt, but never begin it.
   *
   * @param isEntitled whether it has shown the award's token, as {@link AttemptHolders} decides
   */
  record SuccessorArrived(AwardReceived award, boolean isEntitled) implements WorkerEvent {}

  /** Part of the payload of a confirmed award has come. */
  record PayloadArriving(Assignment assignment) implements WorkerEvent {}

  /** The payload of a confirmed award; its digest is not checked yet. */
  record PayloadReceived(Assignment assignment, Content payload) implements WorkerEvent {}

  /** The handler reports its progress. */
  record ProgressMade(Assignment assignment, Progress progress) implements WorkerEvent {}

  /** The handler returned a result. */
  record RunCompleted(Assignment assignment, Content result, Usage usage) implements WorkerEvent {}

  /** The handler failed, or was stopped. */
  record RunFailed(Assignment assignment, Failure failure) implements WorkerEvent {}

  /** The requester cancels the attempt. */
  record CancelReceived(Assignment assignment) implements WorkerEvent {}

  /** The work stream broke. The attempt continues, and its result is kept. */
  record RequesterLost(Assignment assignment) implements WorkerEvent {}

  /** The requester has the result. */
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
   * These work types have become unavailable. The worker frees the slots that it holds for
   * requesters, and declines their awards until it has bid again.
   */
  record BidsWithdrawn(Set<WorkType> types) implements WorkerEvent {}

  /** The disk has room for so many more bytes of payloads and results. */
  record RoomMeasured(long bytes) implements WorkerEvent {}

  /** The worker accepts no new work from now on. */
  record DrainRequested() implements WorkerEvent {}

  /** The worker stops: it gives all attempts back at once. */
  record StopRequested() implements WorkerEvent {}

  /** The instant of {@code nextDeadline} has come. An event that comes too early is harmless. */
  record DeadlineReached() implements WorkerEvent {}
}
