package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.gossip.MessageId;
import io.grapevine.libp2p.gossip.Rpc;
import io.grapevine.libp2p.gossip.config.QueueLimits;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.ByteAccount;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/**
 * The bounded send queue for one peer. Control RPCs are sent before messages.
 *
 * <p>When there are too many messages, the oldest message from the author with the most queued
 * messages is dropped, so an author who floods a topic only displaces its own messages. When there
 * are too many control RPCs, the stream is aborted: dropping one would leave the two sides
 * inconsistent, whereas a new stream starts by resending all subscriptions. Queued messages are
 * charged to a memory budget that is shared with the other peers' queues.
 */
final class OutgoingQueue {

  /** Maximum number of messages per batch, so that new control RPCs are not delayed for long. */
  private static final int BATCH_MESSAGES = 16;

  private final QueueLimits limits;
  private final ByteAccount memory;
  private final IntConsumer dropped;

  /**
   * Wakes the writer. {@code notifyAll} is avoided because it wakes a virtual thread via a platform
   * thread, which is slow on a busy machine.
   */
  private final Semaphore wakeUps = new Semaphore(0);

  // The fields below are guarded by this.
  private final Deque<Rpc> controls = new ArrayDeque<>();
  private final Deque<OutgoingMessage> messages = new ArrayDeque<>();
  private int bytes;
  private int copies;
  private int stream;
  private long lastTaken;

  /** Whether the writer is waiting briefly in order to batch forwarded messages. */
  private boolean isPacing;

  private boolean isAccepting;
  private boolean isBroken;

  /** Whether the stream should be closed once the queue has been drained. */
  private boolean isFinishing;

  /**
   * @param memory the account that is charged for queued messages; it is closed with the queue
   * @param dropped a callback that receives the number of messages dropped because the queue was
   *     full
   */
  OutgoingQueue(QueueLimits limits, ByteAccount memory, IntConsumer dropped) {
    this.limits = limits;
    this.memory = memory;
    this.dropped = dropped;
    this.lastTaken = System.nanoTime() - limits.copyPace().toNanos();
  }

  /**
   * Prepares for a new stream. The queue is cleared, and rejects all additions until {@link
   * #accept} is called.
   *
   * @return the number of the stream, for {@link #abort(int)} and {@link #finish}
   */
  synchronized int reset() {
    clear();
    isAccepting = false;
    isBroken = false;
    isFinishing = false;
    stream++;
    return stream;
  }

  /**
   * Starts accepting control RPCs and messages for a stream. Messages left over from a finished
   * stream are kept. Leftover control RPCs are discarded, because the new stream's first RPC
   * supersedes them.
   */
  synchronized void accept() {
    controls.clear();
    isAccepting = !isBroken;
  }

  /** Aborts the current stream, discards the queue and wakes the writer. */
  synchronized void abort() {
    clear();
    isAccepting = false;
    isBroken = true;
    wakeUps.release();
  }

  /** Aborts the stream with the given number, if it is still the current one. */
  synchronized void abort(int ended) {
    if (ended == stream) {
      abort();
    }
  }

  /** Requests that the stream with the given number be closed once the queue has been drained. */
  synchronized void finish(int finished) {
    if (finished == stream && !isBroken) {
      isFinishing = true;
      wakeUps.release();
    }
  }

  /**
   * Returns whether the stream was finished gracefully, and clears that state. Anything added
   * afterwards is queued for the next stream.
   */
  synchronized boolean takeFinished() {
    boolean isFinished = isFinishing && !isBroken;
    isFinishing = false;
    stream += isFinished ? 1 : 0;
    return isFinished;
  }

  /** The number of the current stream. */
  synchronized int stream() {
    return stream;
  }

  synchronized void addControl(Rpc rpc) {
    if (!isAccepting) {
      return;
    }
    if (controls.size() >= limits.maxOutgoingControls()) {
      abort();
      return;
    }
    controls.add(rpc);
    wakeUps.release();
  }

  /** Adds a message. Returns false if no stream is open. */
  boolean addMessage(OutgoingMessage message) {
    int droppedCount;
    synchronized (this) {
      if (!isAccepting) {
        return false;
      }
      messages.add(message);
      bytes += message.size();
      copies += message.isCopy() ? 1 : 0;
      droppedCount = dropExcess();
      memory.setHeld(bytes);
      if (!isPacing || isUrgent()) {
        wakeUps.release();
      }
    }
    if (droppedCount > 0) {
      dropped.accept(droppedCount);
    }
    return true;
  }

  private int dropExcess() {
    int droppedCount = 0;
    if (messages.size() > limits.maxOutgoingMessages()) {
      dropOldestOfLargestAuthor(any -> 1);
      droppedCount++;
    }
    while ((bytes > limits.maxOutgoingBytes() && messages.size() > 1)
        || (!messages.isEmpty() && !memory.allows(bytes))) {
      dropOldestOfLargestAuthor(OutgoingMessage::size);
      droppedCount++;
    }
    return droppedCount;
  }

  private void dropOldestOfLargestAuthor(ToIntFunction<OutgoingMessage> measure) {
    Map<PeerId, Integer> shares = new LinkedHashMap<>();
    messages.forEach(
        each -> shares.merge(each.message().author(), measure.applyAsInt(each), Integer::sum));
    PeerId largestAuthor =
        Collections.max(shares.entrySet(), Map.Entry.comparingByValue()).getKey();
    removeFirst(each -> each.message().author().equals(largestAuthor));
  }

  /** Removes a queued forwarded message because the peer already has it. */
  synchronized void withdraw(MessageId message) {
    if (copies > 0) {
      removeFirst(waiting -> waiting.isCopy() && waiting.message().id().equals(message));
      memory.setHeld(bytes);
    }
  }

  private void removeFirst(Predicate<OutgoingMessage> condition) {
    Iterator<OutgoingMessage> oldestFirst = messages.iterator();
    while (oldestFirst.hasNext()) {
      OutgoingMessage message = oldestFirst.next();
      if (condition.test(message)) {
        oldestFirst.remove();
        removed(message);
        return;
      }
    }
  }

  private void removed(OutgoingMessage message) {
    bytes -= message.size();
    copies -= message.isCopy() ? 1 : 0;
  }

  /**
   * Waits for something to write.
   *
   * @return all queued control RPCs and some messages; both are empty when the stream ends
   */
  Batch take() throws InterruptedException {
    while (true) {
      wakeUps.drainPermits();
      long wait;
      synchronized (this) {
        wait = nanosToWait();
        if (wait <= 0) {
          return nextBatch();
        }
      }
      if (wait == Long.MAX_VALUE) {
        // Avoid a timed wait, which on a virtual thread also wakes the JDK's timer thread.
        wakeUps.acquire();
      } else {
        boolean _ = wakeUps.tryAcquire(wait, TimeUnit.NANOSECONDS);
      }
    }
  }

  private Batch nextBatch() {
    List<Rpc> control = new ArrayList<>(controls);
    controls.clear();
    List<OutgoingMessage> some = new ArrayList<>(Math.min(messages.size(), BATCH_MESSAGES));
    while (!messages.isEmpty() && some.size() < BATCH_MESSAGES) {
      OutgoingMessage oldest = messages.remove();
      removed(oldest);
      some.add(oldest);
    }
    memory.setHeld(bytes);
    lastTaken = System.nanoTime();
    return new Batch(control, some, messages.isEmpty());
  }

  private long nanosToWait() {
    long paceLeft = lastTaken + limits.copyPace().toNanos() - System.nanoTime();
    isPacing = !messages.isEmpty() && !isUrgent() && paceLeft > 0;
    if (isPacing) {
      return paceLeft;
    }
    return isUrgent() || !messages.isEmpty() ? 0 : Long.MAX_VALUE;
  }

  /**
   * Whether the writer must write without delay. Only a partial batch that consists solely of
   * forwarded messages may wait.
   */
  private boolean isUrgent() {
    return isBroken
        || isFinishing
        || !controls.isEmpty()
        || copies < messages.size()
        || messages.size() >= BATCH_MESSAGES;
  }

  private void clear() {
    controls.clear();
    messages.clear();
    bytes = 0;
    copies = 0;
    memory.setHeld(0);
  }

  /** Aborts the stream and releases the queue's memory account. */
  synchronized void close() {
    abort();
    memory.close();
  }

  /**
   * The next part of the queue to write.
   *
   * @param last whether the queue is empty afterwards, so that it is time to flush
   */
  record Batch(List<Rpc> controls, List<OutgoingMessage> messages, boolean last) {

    boolean isEnd() {
      return controls.isEmpty() && messages.isEmpty();
    }
  }
}
