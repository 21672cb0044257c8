package io.grapevine.network;

import io.grapevine.job.AttemptEnd;

/** What carries the messages of an attempt at its requester. No method blocks. */
sealed interface AttemptCarrier permits SlotStream, OutgoingGroups.Member {
  /** Tells the worker that the result is stored. */
  void acknowledge(OutgoingAttempt attempt);

  /** Cancels the attempt at its worker. */
  void abandon(OutgoingAttempt attempt, AttemptEnd reason);

  /** Ends the attempt here without cancelling it, so that its worker continues. */
  void detach(OutgoingAttempt attempt);
}
