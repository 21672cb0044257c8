package io.grapevine.starter.settings;

/** What a peer does for others. */
public enum Role {
  /** Accepts jobs from clients and finds workers for them. */
  REQUESTER,
  /** Bids for jobs and runs them. */
  WORKER
}
