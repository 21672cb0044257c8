package io.grapevine.coordination;

import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect;
import java.util.Set;

/**
 * Port: messages between this peer and others, itself included. No method waits for the network.
 * Answers arrive at the {@link NetworkEvents} of {@link #start}. A message to a peer that cannot be
 * reached is dropped and counted, unless its effect specifies an event that reports the failure.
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

  /** Broadcasts the work types and the load of this peer. */
  void announce(Announcement announcement);

  /** The present connections of this peer. */
  NetworkSnapshot view();

  @Override
  void close();

  /** Adds text to the log of an attempt at this worker. For any thread. */
  void log(Assignment assignment, String text);

  /** Tells the requester which version of the code has begun an attempt at this worker. */
  default void runs(Assignment assignment, String codeVersion) {}
}
