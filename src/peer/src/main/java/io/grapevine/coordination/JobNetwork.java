package io.grapevine.coordination;

import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Announcement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect;
import java.io.IOException;
import java.util.Set;

/**
 * Port: messages between this peer and others, itself included. Only {@link #sendOutput} waits for
 * the network. Answers arrive at the {@link NetworkEvents} of {@link #start}. A message to a peer
 * that cannot be reached is dropped and counted, unless its effect specifies an event that reports
 * the failure.
 */
public interface JobNetwork extends AutoCloseable {
  /** This peer. */
  PeerId self();

  /** Starts to listen for offers of these types, bids, awards, outcomes and announcements. */
  void start(Set<WorkType> workTypes, NetworkEvents events);

  /** Sends a message of the requester. */
  void send(SchedulerEffect.ToNetwork effect);

  /** Sends a message of the worker. */
  void send(WorkerEffect.ToRequester effect);

  /** Whether the output of this attempt is streamed to its client. */
  boolean isLive(Assignment assignment);

  /**
   * Streams a piece of a result before the attempt ends. It blocks while the requester applies
   * backpressure.
   *
   * @throws IOException if the stream that carried the earlier pieces has ended
   */
  void sendOutput(Assignment assignment, String mediaType, Bytes piece)
      throws IOException, InterruptedException;

  /** Broadcasts the work types and the load of this peer. */
  void announce(Announcement announcement);

  /** The present connections of this peer. */
  NetworkSnapshot view();

  @Override
  void close();

  /** Adds text to the log of an attempt at this worker. For any thread. */
  void log(Assignment assignment, String text);
}
