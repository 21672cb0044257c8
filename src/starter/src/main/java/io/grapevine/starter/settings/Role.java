package io.grapevine.starter.settings;

/** A role that a peer can have in the network. */
public enum Role {
  /** Accepts jobs from clients and finds workers for them. */
  REQUESTER,
  /** Bids for jobs and runs them. */
  WORKER
}
