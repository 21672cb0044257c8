package io.grapevine.coordination;

import io.grapevine.job.Bid;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.job.DeclineReason;
import io.grapevine.job.Failure;
import io.grapevine.job.Progress;
import io.grapevine.job.Refusal;
import io.grapevine.job.Usage;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.worker.Assignment;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Port: messages of a worker to requesters, this peer included. Only {@link #sendOutput} waits for
 * the network. A message to a peer that cannot be reached is dropped and counted.
 */
public interface WorkerNetwork {
  /** Answers an offer. */
  void sendBid(PeerId requester, Bid bid);

  /** Answers an offer. */
  void sendRefusal(PeerId requester, Refusal refusal);

  /** Confirms an award. */
  void confirmAward(Assignment assignment);

  /** Declines an award, and ends the work stream. */
  void declineAward(Assignment assignment, DeclineReason reason, String detail);

  /** Renews the lease. */
  void sendHeartbeat(Assignment assignment, @Nullable Progress progress);

  /** Whether the client of this attempt reads the output while it is made. */
  boolean isLive(Assignment assignment);

  /**
   * Sends a piece of the result of a live job, and waits while the client reads slowly.
   *
   * @throws IOException if the client, or its requester, does not read any more
   */
  void sendOutput(Assignment assignment, String mediaType, Bytes piece)
      throws IOException, InterruptedException;

  /**
   * Signs a receipt and delivers the rest of the result.
   *
   * @param slotFor how long the slot is held for the next award; zero if the stream is to end
   */
  void sendResult(Assignment assignment, Content result, Usage usage, Duration slotFor);

  /**
   * Delivers a failure.
   *
   * @param begun whether the handler was started
   * @param slotFor as for {@link #sendResult}
   */
  void sendFailure(Assignment assignment, Failure failure, boolean begun, Duration slotFor);
}
