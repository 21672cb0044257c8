package io.grapevine.coordination.loop;

/** The priorities of events for the loop thread, the highest first. */
public enum EventPriority {
  /**
   * Events from this peer itself, which are always accepted. The queue needs no bound because the
   * sources are bounded: a few events per request and unfinished job, one per handler run, one from
   * the store, and those of startup and shutdown.
   */
  COMMANDS,
  /** Events of running attempts. */
  ATTEMPTS,
  /** Messages that any peer can send at any time: offers, bids, refusals. */
  GOSSIP
}
