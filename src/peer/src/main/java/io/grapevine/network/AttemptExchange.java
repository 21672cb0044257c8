package io.grapevine.network;

import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.WorkMessage;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One end of the exchange between requester and worker about one attempt. One thread reads. The
 * other methods may be called by any thread and never block, except {@link #awaitEnd} and {@link
 * #sendOutput}.
 */
interface AttemptExchange {
  /**
   * The capacity of the send queue. An attempt has only a handful of messages, and heartbeats are
   * seconds apart.
   */
  int QUEUE_MAX = 16;

  /** Longest wait for the last message to be written. */
  Duration END_LIMIT = Duration.ofSeconds(60);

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

  /** Queues a message that is built lazily on another thread. */
  void sendLater(Supplier<Outbound> outbound);

  /**
   * Sends output. The only method that waits for the other side to read.
   *
   * @throws IOException if the channel is over
   */
  void sendOutput(WorkMessage.Output output) throws IOException, InterruptedException;

  /** Prepares the channel for the next attempt. The other side has read all earlier messages. */
  default void renew() {}

  /** Whether earlier messages still wait to be sent. */
  boolean isBusy();

  /** Whether this side has sent its last message. */
  boolean isFinishing();

  /** Waits for the next message. */
  WorkMessage read(Duration limit) throws IOException;

  /**
   * Reads the content that follows the last message. A large one goes to the spool.
   *
   * @param onArrival runs after each part, since a large content takes longer than a lease on a
   *     slow connection
   */
  Bytes readContent(long size, Spool.Scope spool, Runnable onArrival) throws IOException;

  /** Closes the channel gracefully, after the queued messages have been sent. */
  void close();

  /** Ends both directions at once. */
  void reset();

  /** Waits until the last message is written, and resets the channel if that takes too long. */
  void awaitEnd(Duration limit);

  /**
   * Whether the connection will close after its last stream, so that the next attempt needs a new
   * one.
   */
  default boolean goingAway() {
    return false;
  }
}
