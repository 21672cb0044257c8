package io.grapevine.network;

import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.JobId;
import io.grapevine.job.Receipt;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.ReceiptCodec;
import io.grapevine.network.wire.WorkMessage;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One end of the exchange between requester and worker about one attempt. It is either an {@link
 * AttemptExchange}, which has a stream to itself, or part of a {@link GroupStream}. The thread that
 * delivers a message reads its content. The other methods may be called by any thread and never
 * block, except {@link #awaitEnd} and {@link #sendOutput}.
 */
interface AttemptChannel {
  /**
   * A message with the content that follows it.
   *
   * @param last whether this side sends no more
   */
  record Outbound(WorkMessage message, @Nullable Bytes content, boolean last) {}

  PeerId remotePeer();

  void send(Outbound outbound);

  default void send(WorkMessage message) {
    send(new Outbound(message, null, false));
  }

  /** Queues a result. Its receipt is built and signed on another thread. */
  void sendResult(
      WorkMessage.Result result,
      Bytes bytes,
      Supplier<ReceiptCodec.Statement> receipt,
      KeyPair worker);

  /** Whether these bytes can be sent as a result. */
  boolean takes(Bytes result);

  /**
   * Sends output. The only method that waits for the other side to read.
   *
   * @throws IOException if the channel is over
   */
  void sendOutput(WorkMessage.Output output) throws IOException, InterruptedException;

  /** Whether earlier messages still wait to be sent. */
  boolean isBusy();

  /** Whether this side has sent its last message. */
  boolean isFinishing();

  /**
   * Reads the content that follows the last message. A large one goes to the spool.
   *
   * @param onArrival runs after each part, since a large content takes longer than a lease on a
   *     slow connection
   */
  Bytes readContent(long size, Spool.Scope spool, Runnable onArrival) throws IOException;

  /**
   * The receipts that came with the last message, by their jobs.
   *
   * @throws MalformedException if they cannot be read, or their worker has not signed them
   */
  Map<JobId, Receipt> receipts(WorkMessage.Result result) throws MalformedException;

  /** Closes the channel gracefully, after the queued messages have been sent. */
  void close();

  /** Ends both directions at once. */
  void reset();

  /** Waits until the last message is written, and resets the channel if that takes too long. */
  void awaitEnd(Duration limit);
}
