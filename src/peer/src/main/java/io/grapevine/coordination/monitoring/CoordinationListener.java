package io.grapevine.coordination.monitoring;

import io.grapevine.coordination.Submission;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.Outcome;
import io.grapevine.job.message.Announcement;
import io.grapevine.worker.WorkerReport;
import java.util.List;

/**
 * Receives a peer's events, for metrics and logging. Called on the loop thread unless noted
 * otherwise; {@link #eventDropped} and {@link #peerJoined} may be called from any thread.
 * Implementations must not block. Exceptions are counted and otherwise ignored.
 */
public interface CoordinationListener {

  /** Called on the request thread just before the result of a submission is returned. */
  default void requestAnswered(Submission answer) {}

  /**
   * Reports that this requester is resuming a job from the store: after a restart, a take-over from
   * a dead requester, or a store outage.
   *
   * @param history the job's history, which contains at least its submission
   */
  default void jobResumed(List<JobEvent> history) {}

  /**
   * A job was accepted and queued in the store. {@link #jobClaimed} is called later, on whichever
   * requester claims it.
   */
  default void jobEnqueued(JobEvent.Submitted entry) {}

  /** This requester has claimed a job that was waiting in the store. */
  default void jobClaimed(List<JobEvent> history) {}

  /** This requester is returning a job to the store, because it has no slot for the job. */
  default void jobReturned(JobId job) {}

  /** An entry was added to the history of one of this requester's jobs. */
  default void jobEvent(JobEvent event) {}

  /** This peer's worker has reported an event. */
  default void workerReport(WorkerReport report) {}

  /** New outcomes reached this peer. */
  default void outcomesHeard(List<Outcome> outcomes) {}

  /**
   * Another peer announced itself for the first time, or reappeared after being absent. In a large
   * network, this is not called for every peer.
   */
  default void peerJoined(Announcement announcement) {}

  /** This peer's worker has sent a bid. */
  default void bidSent() {}

  /**
   * A schedule has skipped ticks without creating jobs. Called on the thread that runs schedules.
   */
  default void ticksSkipped(long ticks) {}

  /**
   * Reports the number of schedules that have skipped their last two ticks. Called about once a
   * second, on the thread that runs schedules.
   */
  default void stuckSchedulesCounted(int schedules) {}

  /** A bid has reached this requester. */
  default void bidReceived() {}

  /** An event was dropped, because this peer is overloaded. */
  default void eventDropped(Dropped kind) {}

  /**
   * An internal invariant was violated. The peer keeps running, but the affected job may have
   * failed.
   */
  default void invariantBroken(String description) {}

  /** The kinds of events that an overloaded peer may drop. */
  enum Dropped {
    /** An offer, a bid or another unsolicited message, dropped because the mailbox is full. */
    GOSSIP,
    /** An event of a running attempt, dropped because the mailbox is full. */
    ATTEMPT,
    /**
     * A history entry for a progress report or a refusal, dropped because too many writes are
     * pending.
     */
    HISTORY
  }
}
