package io.grapevine.coordination.loop;

/** The priorities of events on the loop thread, from highest to lowest. */
public enum EventPriority {
  /**
   * Events from this peer itself, which are always accepted. The queue needs no bound because the
   * sources are bounded: a few events per request and unfinished job, one per handler run, those of
   * attempts at the local worker, one from the store, and those of startup and shutdown.
   */
  COMMANDS,
  /** Events of running attempts. */
  ATTEMPTS,
  /** Messages that any peer can send at any time: offers, bids, refusals. */
  GOSSIP
}
