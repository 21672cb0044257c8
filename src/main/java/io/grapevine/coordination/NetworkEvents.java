package io.grapevine.coordination;

import io.grapevine.files.FileExchange;
import io.grapevine.job.Announcement;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Offer;
import io.grapevine.job.OutcomeEnvelope;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.worker.WorkerEvent;
import java.io.IOException;
import java.util.Optional;

/**
 * Receives the messages for a peer from its {@link JobNetwork}. Any thread may call it. Never
 * waits, except {@link #outputReceived} . If the mailbox is full, gossip and bids are dropped and
 * counted, and the stream of an attempt is ended.
 */
public interface NetworkEvents {
  /** A valid offer arrived. */
  void offerHeard(Offer offer);

  /**
   * The scheduler of this peer has news.
   *
   * @return false if the mailbox is full
   */
  boolean schedulerEvent(SchedulerEvent event);

  /**
   * A worker sent output of a live job. Waits while the client reads slowly.
   *
   * @return false if the client is gone, or has output of another attempt already
   */
  boolean outputReceived(AttemptId attempt, LiveJob.Step.Output output) throws InterruptedException;

  /**
   * The work that is left before a result is complete: fetching the files that it names. Empty if
   * it names none.
   */
  default Optional<Fetch> filesOf(JobSpec job, Content result, PeerId worker) {
    return Optional.empty();
  }

  /** A transfer. It takes as long as bytes arrive. */
  @FunctionalInterface
  interface Fetch {
    /**
     * Blocks until the files are here.
     *
     * @throws java.nio.file.NoSuchFileException if the worker does not have the files
     */
    void run(FileExchange.Listener listener) throws IOException, InterruptedException;
  }

  /**
   * Something happened to this peer's worker.
   *
   * @return false if the mailbox is full
   */
  boolean workerEvent(WorkerEvent event);

  /**
   * Outcomes arrived in one envelope. The signature of their requester is checked, those on the
   * receipts may not be.
   *
   * @param outcomes at least one, in the order of the envelope
   */
  void outcomesHeard(OutcomeEnvelope outcomes);

  /** A peer announced itself; the author is proven. */
  void announcementHeard(Announcement announcement);

  /** The first connection with a peer is open, or the last one has ended. */
  void connectionChanged(PeerId peer, boolean isConnected);
}
