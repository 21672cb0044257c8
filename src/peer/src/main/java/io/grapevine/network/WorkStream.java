package io.grapevine.network;

import io.grapevine.job.JobId;
import io.grapevine.job.Receipt;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.ReceiptCodec;
import io.grapevine.network.wire.WireFields;
import io.grapevine.network.wire.WorkCodec;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.network.wire.WorkMessage.Part;
import io.grapevine.scheduler.SchedulerEffect;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One end of the stream between a requester and a worker. Each attempt has a {@link Channel} on it.
 *
 * <p>Messages are batched. Senders add them to a queue, and the writer thread drains the queue into
 * one frame. A single award is therefore sent immediately. When one commit awards fifty jobs, they
 * are sent in one frame, and their results return in a few frames with one signature each.
 *
 * <p>There is little head-of-line blocking between attempts, because only small payloads and
 * results are sent inline. Larger ones are fetched from the sender's {@link FileServer}.
 * Thread-safe.
 */
final class WorkStream {
  private static final Logger LOG = LoggerFactory.getLogger(WorkStream.class);

  /** Maximum size of an inline payload or result, in bytes. */
  static final int MAX_CONTENT = SchedulerEffect.SendPayload.MAX_EARLY_SIZE;

  /** Maximum send queue length. Reaching it means that the other end has stopped reading. */
  private static final int MAX_WAITING = 8_192;

  /** Minimum interval between notifying receivers that the other end is alive. */
  private static final Duration HEARD_INTERVAL = Duration.ofMillis(20);

  /** Delayed executor that resets a closed stream if its final messages are not written in time. */
  private static final Executor AFTER_END_LIMIT =
      CompletableFuture.delayedExecutor(10, TimeUnit.SECONDS);

  /**
   * Number of open channels at which the writer starts to linger before each frame. More results
   * then share one signature, which matters because signing takes longer than running a short job.
   */
  private static final int MANY_ATTEMPTS = 8;

  private static final Duration LINGER = Duration.ofMillis(1);

  private static final Bytes NOTHING = Bytes.wrap(new byte[0]);

  private final NetworkContext context;
  private final PeerId remotePeer;
  private final Duration maxIdle;
  private final Map<Long, Channel> channels = new ConcurrentHashMap<>();
  private final CountDownLatch written = new CountDownLatch(1);
  private volatile @Nullable WorkLink link;
  private volatile boolean wasAnswered;

  // These fields are guarded by this.
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private long latestChannel;
  private long sentAt = System.nanoTime();
  private boolean isHeartbeatDue;
  private boolean isRetired;
  private boolean isClosed;

  // These fields are confined to the thread that reads.
  private long notifiedAt = System.nanoTime() - HEARD_INTERVAL.toNanos();
  private long unread;
  private Bytes envelope = NOTHING;
  private @Nullable Map<JobId, Receipt> receipts;

  /** Callbacks for the attempt at one end of a channel, invoked on the reader thread. */
  interface Receiver {
    /**
     * Handles a message from the other end.
     *
     * @throws IOException to break the channel
     */
    void receive(Channel channel, WorkMessage message) throws IOException;

    /** Called when data arrives on the stream, for any attempt. */
    default void onActivity() {}

    /** Called when the channel breaks without a final message. */
    void onBroken(IOException failure);
  }

  /** Starts an attempt for each incoming award. */
  @FunctionalInterface
  interface Acceptor {
    void accept(Channel channel, WorkMessage.Award award) throws IOException;
  }

  /** Opens the link, which may take a while. */
  @FunctionalInterface
  interface Opener {
    WorkLink open() throws IOException;
  }

  /**
   * A message in the send queue.
   *
   * @param receipt the data to be signed in the receipt if the message is a result, otherwise null
   */
  private record Waiting(
      Channel channel,
      WorkMessage message,
      Bytes content,
      ReceiptCodec.@Nullable Statement receipt) {}

  /**
   * Creates a stream. It queues messages until the link is open, and closes after being idle with
   * no channels for {@code maxIdle}.
   */
  WorkStream(NetworkContext context, PeerId remotePeer, Duration maxIdle) {
    this.context = context;
    this.remotePeer = remotePeer;
    this.maxIdle = maxIdle;
  }

  /** Opens a channel as the requester; empty if the stream accepts no new attempts. */
  synchronized Optional<Channel> open(Receiver attempt) {
    WorkLink open = link;
    if (open != null && open.goingAway()) {
      retire();
    }
    if (isRetired || isClosed) {
      return Optional.empty();
    }
    Channel channel = new Channel(++latestChannel);
    channel.deliverTo(attempt);
    channels.put(channel.number, channel);
    return Optional.of(channel);
  }

  /** Whether the other end has sent anything. */
  boolean wasAnswered() {
    return wasAnswered;
  }

  /** Whether the stream has ever been open. */
  boolean wasOpened() {
    return link != null;
  }

  /** Stops accepting new attempts, and closes the stream when the last channel has closed. */
  synchronized void retire() {
    isRetired = true;
    if (channels.isEmpty()) {
      close();
    }
  }

  /** Closes the stream after the queued messages have been written. */
  synchronized void close() {
    if (!isClosed) {
      isClosed = true;
      notifyAll();
      AFTER_END_LIMIT.execute(this::resetUnlessWritten);
    }
  }

  /**
   * Waits for {@link #close} to complete, and resets the stream at the {@link System#nanoTime}
   * deadline.
   */
  void awaitEnd(long deadline) {
    try {
      var _ = written.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
    resetUnlessWritten();
  }

  /**
   * Resets the link if the writer has not finished. Once it has, a reset would only discard data
   * that is still buffered for sending.
   */
  private synchronized void resetUnlessWritten() {
    WorkLink open = link;
    if (open != null && written.getCount() > 0) {
      open.reset();
    }
  }

  // Reading

  /**
   * Opens the stream, delivers its messages until it ends, and then breaks the channels that are
   * left.
   */
  void run(Opener opener, Acceptor acceptor) {
    String purpose = "work " + Thread.currentThread().threadId();
    context.host().protect(remotePeer, purpose);
    IOException failure = new IOException("the stream has ended");
    try {
      WorkLink open = opener.open();
      link = open;
      Thread.ofVirtual().name("grapevine-work-writer").start(() -> writeAll(open));
      while (true) {
        WorkMessage.Frame frame = WorkCodec.decode(open.read());
        wasAnswered = true;
        envelope = frame.receipts();
        receipts = null;
        for (Part part : frame.parts()) {
          deliver(open, part, acceptor);
        }
        heard();
      }
    } catch (IOException ended) {
      LOG.debug("The work stream with {} has ended: {}", remotePeer, ended.toString());
      countIfMalformed(ended);
      failure = ended;
    } finally {
      if (!(failure instanceof EOFException)) {
        resetUnlessWritten();
      }
      close();
      for (Channel channel : channels.values()) {
        channel.broke(failure);
      }
      context.host().unprotect(remotePeer, purpose);
    }
  }

  private void deliver(WorkLink open, Part part, Acceptor acceptor) throws IOException {
    unread = part.message().contentSize();
    Channel channel = channels.get(part.channel());
    try {
      if (channel == null && part.message() instanceof WorkMessage.Award award) {
        channel = new Channel(part.channel());
        channels.put(channel.number, channel);
        acceptor.accept(channel, award);
      } else if (channel != null && part.message() instanceof WorkMessage.Reset) {
        channel.broke(new SocketException("the channel was reset"));
      } else if (channel != null && channel.receiver != null) {
        channel.receiver.receive(channel, part.message());
      }
    } catch (IOException failure) {
      Objects.requireNonNull(channel).fail(failure);
    }
    if (unread > MAX_CONTENT) {
      throw new IOException("a payload or result was not read completely");
    }
    if (unread > 0) {
      open.skipContent(unread);
    }
  }

  private void countIfMalformed(IOException failure) {
    if (failure instanceof MalformedException) {
      context.observer().streamMalformed(Topics.WORK_PROTOCOL);
    }
  }

  private void heard() {
    if (System.nanoTime() - notifiedAt >= HEARD_INTERVAL.toNanos()) {
      notifiedAt = System.nanoTime();
      channels
          .values()
          .forEach(it -> Optional.ofNullable(it.receiver).ifPresent(Receiver::onActivity));
    }
  }

  // Writing

  private synchronized void queue(Waiting next) {
    if (waiting.size() >= MAX_WAITING) {
      close();
    } else if (!isClosed) {
      waiting.add(next);
      next.channel().queued++;
      notifyAll();
    }
  }

  private void writeAll(WorkLink open) {
    try {
      while (awaitOutput()) {
        if (channels.size() >= MANY_ATTEMPTS) {
          Thread.sleep(LINGER);
        }
        write(open, take());
      }
      synchronized (this) {
        open.close();
        written.countDown();
      }
    } catch (IOException | InterruptedException broken) {
      LOG.debug("The work stream with {} broke during a write", remotePeer, broken);
    } finally {
      resetUnlessWritten();
      written.countDown();
    }
  }

  /** Waits until there is something to write. Returns false at the end of the stream. */
  private synchronized boolean awaitOutput() throws InterruptedException {
    while (waiting.isEmpty() && !isHeartbeatDue && !isClosed) {
      wait(maxIdle.toMillis());
      if (channels.isEmpty() && System.nanoTime() - sentAt >= maxIdle.toNanos()) {
        close();
      }
    }
    return !waiting.isEmpty() || !isClosed;
  }

  /** Dequeues as many messages as fit in one frame. A frame holds at most one receipt per job. */
  private synchronized List<Waiting> take() {
    List<Waiting> taken = new ArrayList<>();
    Set<JobId> results = new HashSet<>();
    long bytes = 0;
    while (!waiting.isEmpty() && results.size() < ReceiptCodec.MAX_RECEIPTS) {
      Waiting next = waiting.element();
      bytes += WorkCodec.maxSize(next.message());
      if ((bytes > WorkCodec.MAX_FRAME && !taken.isEmpty())
          || (next.receipt() != null && !results.add(next.receipt().attempt().job()))) {
        break;
      }
      taken.add(waiting.remove());
      next.channel().queued--;
    }
    isHeartbeatDue = false;
    sentAt = System.nanoTime();
    return taken;
  }

  private void write(WorkLink open, List<Waiting> messages) throws IOException {
    List<Part> parts =
        messages.stream().map(it -> new Part(it.channel().number, it.message())).toList();
    List<ReceiptCodec.Statement> statements =
        messages.stream().map(Waiting::receipt).filter(Objects::nonNull).toList();
    Bytes signed =
        statements.isEmpty()
            ? NOTHING
            : ReceiptCodec.seal(context.host().keyPair(), remotePeer, statements);
    context.observer().workFrameSent(parts.size(), statements.size());
    open.write(
        WorkCodec.encode(new WorkMessage.Frame(parts, signed)),
        messages.stream().map(Waiting::content).filter(it -> it.size() > 0).toList());
  }

  /** A logical channel for one attempt. Messages sent after it is closed are dropped. */
  final class Channel {
    private final long number;
    private volatile @Nullable Receiver receiver;

    /** The number of this channel's messages in the send queue. Guarded by the stream's monitor. */
    private int queued;

    private Channel(long number) {
      this.number = number;
    }

    void deliverTo(Receiver attempt) {
      receiver = attempt;
    }

    WorkStream stream() {
      return WorkStream.this;
    }

    PeerId remotePeer() {
      return remotePeer;
    }

    boolean isOpen() {
      return channels.get(number) == this;
    }

    /** Whether this channel still has messages in the send queue. */
    boolean isBusy() {
      synchronized (WorkStream.this) {
        return queued > 0;
      }
    }

    void send(WorkMessage message) {
      send(message, NOTHING, null);
    }

    /** Sends a payload, or a result with its receipt. */
    void send(WorkMessage message, Bytes content, ReceiptCodec.@Nullable Statement receipt) {
      synchronized (WorkStream.this) {
        if (isOpen()) {
          queue(new Waiting(this, message, content, receipt));
        }
      }
    }

    /** Sends an empty frame as a heartbeat, unless anything was sent within the given duration. */
    void heartbeat(Duration unlessWithin) {
      synchronized (WorkStream.this) {
        isHeartbeatDue |= System.nanoTime() - sentAt >= unlessWithin.toNanos();
        WorkStream.this.notifyAll();
      }
    }

    /** Queues a final message behind any pending ones, and closes the channel. */
    void finish(WorkMessage last) {
      synchronized (WorkStream.this) {
        send(last);
        close();
      }
    }

    /**
     * Discards pending messages, including any payload, then queues a final message and closes the
     * channel.
     */
    void abort(WorkMessage last) {
      synchronized (WorkStream.this) {
        dropWaiting(/* keepsAward= */ last instanceof WorkMessage.Cancel);
        finish(last);
      }
    }

    /**
     * Discards this channel's queued messages. If a cancellation follows, the award is retained,
     * because the worker could not interpret the cancellation without it. In all other cases the
     * award must be discarded, because it could arrive late and displace the channel on which it
     * was resent.
     */
    private void dropWaiting(boolean keepsAward) {
      if (isOpen() && queued > 0) {
        waiting.removeIf(
            it ->
                it.channel() == this && !(keepsAward && it.message() instanceof WorkMessage.Award));
      }
    }

    /**
     * Closes the channel without notifying the other side. Returns false if it was already closed.
     */
    boolean drop() {
      synchronized (WorkStream.this) {
        dropWaiting(/* keepsAward= */ false);
        return close();
      }
    }

    private boolean close() {
      boolean wasOpen = channels.remove(number, this);
      if (isRetired) {
        retire();
      }
      return wasOpen;
    }

    /** Breaks the channel at both ends. */
    void fail(IOException failure) {
      countIfMalformed(failure);
      queue(new Waiting(new Channel(number), new WorkMessage.Reset(), NOTHING, null));
      broke(failure);
    }

    private void broke(IOException failure) {
      if (drop() && receiver != null) {
        receiver.onBroken(failure);
      }
    }

    /** Reads the content of the message that is being delivered. */
    Bytes readContent() throws IOException {
      WireFields.require(
          unread <= MAX_CONTENT, "a payload or result is too large for a work stream");
      int size = (int) unread;
      // If the read below fails, the start of the next frame is unknown. This value then forces the
      // stream to end.
      unread = Long.MAX_VALUE;
      Bytes content =
          size == 0
              ? NOTHING
              : Objects.requireNonNull(link).readContent(size, WorkStream.this::heard);
      unread = 0;
      return content;
    }

    /**
     * Returns the receipts of the frame being delivered. Their signature is verified once per
     * frame, and not at all on a local link.
     *
     * @throws MalformedException if they cannot be read, or their worker has not signed them
     */
    Map<JobId, Receipt> receipts() throws MalformedException {
      if (receipts == null) {
        receipts =
            link instanceof WorkLink.Local
                ? ReceiptCodec.read(envelope.array())
                : ReceiptCodec.open(envelope.array());
      }
      return receipts;
    }
  }
}
