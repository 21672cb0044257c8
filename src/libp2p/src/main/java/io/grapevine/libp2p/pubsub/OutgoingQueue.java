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
 * The queue of the stream to one peer: control first, then messages, both limited.
 *
 * <p>With too many messages, the author with the most loses its oldest one, so that an author who
 * floods a topic displaces only its own messages. With too much control, the queue breaks the
 * stream: the two sides would disagree if some were lost, and a new stream starts with all
 * subscriptions. The bytes of messages come from memory that is shared with the queues of other
 * peers.
 */
final class OutgoingQueue {

  /** Messages taken at a time, so that new control need not wait long. */
  private static final int BATCH_MESSAGES = 16;

  private final QueueLimits limits;
  private final ByteAccount memory;
  private final IntConsumer dropped;

  /**
   * Wakes the writer. Not {@code notifyAll}: that wakes a virtual thread by way of a platform
   * thread, which takes long on a busy machine.
   */
  private final Semaphore wakeUps = new Semaphore(0);

  // All below is guarded by this.
  private final Deque<Rpc> controls = new ArrayDeque<>();
  private final Deque<OutgoingMessage> messages = new ArrayDeque<>();
  private int bytes;
  private int copies;
  private int stream;
  private long lastTaken;

  /** Whether the writer waits a moment, so that copies are written together. */
  private boolean isPacing;

  private boolean isAccepting;
  private boolean isBroken;

  /** Whether the stream ends when everything that waits is written. */
  private boolean isFinishing;

  /**
   * @param memory the account that is charged for queued messages; it is closed with the queue
   * @param dropped a callback that gets the number of messages that a full queue has lost
   */
  OutgoingQueue(QueueLimits limits, ByteAccount memory, IntConsumer dropped) {
    this.limits = limits;
    this.memory = memory;
    this.dropped = dropped;
    this.lastTaken = System.nanoTime() - limits.copyPace().toNanos();
  }

  /**
   * Prepares for a new stream. The queue is empty and refuses everything until {@link #accept}.
   *
   * @return the number of the stream, for {@link #breakOff(int)} and {@link #finish}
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
   * Starts to accept control and messages for a stream. After a stream that was finished, waiting
   * messages are kept. Control is not: the first RPC of the new stream replaces it.
   */
  synchronized void accept() {
    controls.clear();
    isAccepting = !isBroken;
  }

  /** Ends the current stream and wakes its writer. */
  synchronized void breakOff() {
    clear();
    isAccepting = false;
    isBroken = true;
    wakeUps.release();
  }

  /** Ends the stream with this number if it is the current one. */
  synchronized void breakOff(int ended) {
    if (ended == stream) {
      breakOff();
    }
  }

  /** Ends the stream with this number when everything that waits is written. */
  synchronized void finish(int finished) {
    if (finished == stream && !isBroken) {
      isFinishing = true;
      wakeUps.release();
    }
  }

  /** Whether the stream was finished; what is added from now on waits for the next one. */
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
      breakOff();
      return;
    }
    controls.add(rpc);
    wakeUps.release();
  }

  /** Adds a message; false if there is no stream. */
  boolean addMessage(OutgoingMessage message) {
    int lost;
    synchronized (this) {
      if (!isAccepting) {
        return false;
      }
      messages.add(message);
      bytes += message.size();
      copies += message.isCopy() ? 1 : 0;
      lost = makeRoom();
      memory.settle(bytes);
      if (!isPacing || isUrgent()) {
        wakeUps.release();
      }
    }
    if (lost > 0) {
      dropped.accept(lost);
    }
    return true;
  }

  private int makeRoom() {
    int lost = 0;
    if (messages.size() > limits.maxOutgoingMessages()) {
      dropOldestOfGreediest(any -> 1);
      lost++;
    }
    while ((bytes > limits.maxOutgoingBytes() && messages.size() > 1)
        || (!messages.isEmpty() && !memory.allows(bytes))) {
      dropOldestOfGreediest(OutgoingMessage::size);
      lost++;
    }
    return lost;
  }

  private void dropOldestOfGreediest(ToIntFunction<OutgoingMessage> measure) {
    Map<PeerId, Integer> shares = new LinkedHashMap<>();
    messages.forEach(
        each -> shares.merge(each.message().author(), measure.applyAsInt(each), Integer::sum));
    PeerId greediest = Collections.max(shares.entrySet(), Map.Entry.comparingByValue()).getKey();
    removeFirst(each -> each.message().author().equals(greediest));
  }

  /** The peer has a message: a waiting copy of it is not sent. */
  synchronized void withdraw(MessageId message) {
    if (copies > 0) {
      removeFirst(waiting -> waiting.isCopy() && waiting.message().id().equals(message));
      memory.settle(bytes);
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
        // Each timed wait of a virtual thread wakes the JDK's timer thread.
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
    memory.settle(bytes);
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

  /** Whether the writer must not wait: at the stream's end, or for more than a few copies. */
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
    memory.settle(0);
  }

  /** Breaks the stream off and releases the shared memory. */
  synchronized void close() {
    breakOff();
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
