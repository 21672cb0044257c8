package io.grapevine.coordination;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.Offer;
import io.grapevine.job.Outcome;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect;

/**
 * Port: messages of a requester to other peers, itself included. No method waits for the network. A
 * message to a peer that cannot be reached is dropped and counted, unless the method has an answer.
 */
public interface RequesterNetwork {
  /** The requester, which is this peer. */
  PeerId self();

  /** Publishes an offer by gossip. Answered by {@code OfferPublished}. */
  void publishOffer(Offer offer);

  /**
   * Sends the award on the stream of its slot, or opens one. Answered by a confirmation, a decline
   * or a failure to dial, which says whether the payload was sent.
   */
  void dial(SchedulerEffect.Dial award);

  /**
   * Sends the payload after the award as soon as the stream is open, without waiting for the
   * confirmation. Dropped if the attempt is over by then.
   */
  void sendPayload(AttemptId attempt, Content payload);

  /** Cancels an attempt, and ends its stream. */
  void abandon(AttemptId attempt, AttemptEnd reason);

  /**
   * Ends the work streams of a job without a reason. The workers continue and keep their results
   * for a while.
   */
  void detach(JobId job);

  /** Acknowledges the result. The stream can be used for the next award. */
  void acknowledge(AttemptId attempt);

  /**
   * Signs and publishes an outcome. This peer receives it as well, through {@link
   * NetworkEvents#outcomesHeard}.
   */
  void publishOutcome(Outcome outcome);
}
