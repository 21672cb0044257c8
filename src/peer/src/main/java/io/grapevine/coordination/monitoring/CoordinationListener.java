package io.grapevine.coordination.monitoring;

import io.grapevine.coordination.Submission;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.Outcome;
import io.grapevine.job.message.Announcement;
import io.grapevine.worker.WorkerReport;
import java.util.List;

/**
 * Receives the events of a peer, for meters and logs. Called on the loop thread, except {@link
 * #eventDropped} and {@link #peerJoined}, which any thread calls. Must not block. An exception is
 * counted and has no other effect.
 */
public interface CoordinationListener {

  /** A submission is about to get this answer. Called on the thread of the request. */
  default void requestAnswered(Submission answer) {}

  /**
   * Reports that this requester resumes a job from the store: after a restart, a take-over from a
   * dead requester, or a store outage.
   *
   * @param history the job's history, which contains at least its submission
   */
  default void jobResumed(List<JobEvent> history) {}

  /** A job was accepted, and waits in the store. {@link #jobClaimed} follows at some requester. */
  default void jobEnqueued(JobEvent.Submitted entry) {}

  /** This requester has claimed a job that waited in the store. */
  default void jobClaimed(List<JobEvent> history) {}

  /** This requester gives a job back to the store, because it has no slot for it. */
  default void jobReturned(JobId job) {}

  /** A new entry in the history of a job of this requester. */
  default void jobEvent(JobEvent event) {}

  /** The worker of this peer did something. */
  default void workerReport(WorkerReport report) {}

  /** New outcomes reached this peer. */
  default void outcomesHeard(List<Outcome> outcomes) {}

  /**
   * Another peer announced itself for the first time, or after a silence. Not called for every peer
   * of a large network.
   */
  default void peerJoined(Announcement announcement) {}

  /** The worker of this peer has sent a bid. */
  default void bidSent() {}

  /** Ticks of a schedule have made no job. Called on the thread of the schedules. */
  default void ticksSkipped(long ticks) {}

  /**
   * So many schedules in the store have skipped their last two ticks. Called about once a second,
   * on the thread of the schedules.
   */
  default void stuckSchedulesCounted(int schedules) {}

  /** A bid has reached this requester. */
  default void bidReceived() {}

  /** An event was dropped, because this peer is overloaded. */
  default void eventDropped(Dropped kind) {}

  /** An invariant of one job was broken. Only this job has ended. */
  default void invariantBroken(String description) {}

  /** What an overloaded peer may drop. */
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
