package io.grapevine.coordination;

import io.grapevine.job.Announcement;
import io.grapevine.job.WorkType;
import java.util.Set;

/**
 * Port: messages between this peer and others, itself included. No method waits for the network.
 * Answers arrive at the {@link NetworkEvents} of {@link #start}.
 */
public interface JobNetwork extends RequesterNetwork, WorkerNetwork, AutoCloseable {
  /** Starts to listen for offers of these types, bids, awards, outcomes and announcements. */
  void start(Set<WorkType> workTypes, NetworkEvents events);

  /** Broadcasts the work types and the load of this peer. */
  void announce(Announcement announcement);

  /** The present connections of this peer. */
  NetworkSnapshot view();

  @Override
  void close();
}
