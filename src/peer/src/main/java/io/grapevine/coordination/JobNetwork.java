package io.grapevine.coordination;

import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect;
import java.util.Set;

/**
 * Sends messages from this peer to other peers or to itself. No method blocks on the network.
 * Incoming messages are delivered to the {@link NetworkEvents} passed to {@link #start}. A message
 * to an unreachable peer is dropped and counted, unless its effect specifies an event that reports
 * the failure.
 */
public interface JobNetwork extends AutoCloseable {
  /** This peer's id. */
  PeerId self();

  /**
   * Starts listening for bids, awards, outcomes, announcements, and offers for the given work
   * types.
   */
  void start(Set<WorkType> workTypes, NetworkEvents events);

  /** Sends a message in this peer's role as a requester. */
  void send(SchedulerEffect.ToNetwork effect);

  /** Sends a message in this peer's role as a worker. */
  void send(WorkerEffect.ToRequester effect);

  /** Broadcasts the work types and the load of this peer. */
  void announce(Announcement announcement);

  /** Returns a snapshot of this peer's connections. */
  NetworkSnapshot view();

  @Override
  void close();

  /** Appends text to the log of an attempt on this worker. May be called from any thread. */
  void log(Assignment assignment, String text);

  /** Reports to the requester which code version this worker is using for an attempt. */
  default void runs(Assignment assignment, String codeVersion) {}
}
