package io.grapevine.coordination.loop;

/** The priorities of events for the loop thread, the highest first. */
public enum EventPriority {
  /**
   * Events of this peer itself, which are always accepted. Their sources limit their number: a few
   * for each request and unfinished job, one for each run of a handler, one of the journal, and
   * those of a start and a stop.
   */
  COMMANDS,
  /** Events of running attempts. */
  ATTEMPTS,
  /** Messages that any peer can send at any time: offers, bids, refusals. */
  GOSSIP
}
