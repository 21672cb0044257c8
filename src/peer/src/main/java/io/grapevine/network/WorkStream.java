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
 * <p>Whatever waits together travels together. A message is queued, and the stream's writer takes
 * all that are there when it gets to them. So the award of a lone job leaves at once. But when one
 * commit awards fifty jobs, they go in one frame, and their results come back in a few, with one
 * signature each.
 *
 * <p>Attempts hardly slow each other down, because all contents are small. Anything larger is
 * fetched from the {@link FileServer} of its sender. Safe for use by many threads.
 */
final class WorkStream {
  private static final Logger LOG = LoggerFactory.getLogger(WorkStream.class);

  /** The largest payload or result on this stream, in bytes. */
  static final int MAX_CONTENT = SchedulerEffect.SendPayload.MAX_EARLY_SIZE;

  /** So many waiting messages show that the other end has stopped reading. */
  private static final int MAX_WAITING = 8_192;

  /** Receivers are told at most this often that the other end is alive. */
  private static final Duration HEARD_INTERVAL = Duration.ofMillis(20);

  /** Resets a stream whose last messages have not left in time. */
  private static final Executor AFTER_END_LIMIT =
      CompletableFuture.delayedExecutor(10, TimeUnit.SECONDS);

  /** With so many attempts the writer lingers, because a signature costs more than a short job. */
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
  private long heardAt = System.nanoTime() - HEARD_INTERVAL.toNanos();
  private long unread;
  private Bytes envelope = NOTHING;
  private @Nullable Map<JobId, Receipt> receipts;

  /** The attempt at one end of a channel. It is called by the thread that reads. */
  interface Receiver {
    /**
     * Handles a message of the other end.
     *
     * @throws IOException to break the channel
     */
    void receive(Channel channel, WorkMessage message) throws IOException;

    /** Bytes have arrived on the stream, for whichever attempt. */
    default void heard() {}

    /** The channel has ended without a last message. */
    void broke(IOException failure);
  }

  /** Begins the attempts of the awards that arrive. */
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
   * A message that is not sent yet.
   *
   * @param receipt the statement for the receipt if the message is a result, otherwise null
   */
  private record Waiting(
      Channel channel,
      WorkMessage message,
      Bytes content,
      ReceiptCodec.@Nullable Statement receipt) {}

  /**
   * A stream that accepts messages before it is open, and closes when it has had no channel for
   * {@code maxIdle}.
   */
  WorkStream(NetworkContext context, PeerId remotePeer, Duration maxIdle) {
    this.context = context;
    this.remotePeer = remotePeer;
    this.maxIdle = maxIdle;
  }

  /** Opens a channel as the requester; empty if the stream takes no more attempts. */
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

  /** Takes no more attempts, and closes after the last one. */
  synchronized void retire() {
    isRetired = true;
    if (channels.isEmpty()) {
      close();
    }
  }

  /** Ends the stream when what waits has been written. */
  synchronized void close() {
    if (!isClosed) {
      isClosed = true;
      notifyAll();
      AFTER_END_LIMIT.execute(this::resetUnlessWritten);
    }
  }

  /** Waits for the end after {@link #close}, until a deadline by {@link System#nanoTime}. */
  void awaitEnd(long deadline) {
    try {
      var _ = written.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
    resetUnlessWritten();
  }

  /** A reset would lose what a closed link still has in its buffer. */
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
      throw new IOException("a content was not read to its end");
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
    if (System.nanoTime() - heardAt >= HEARD_INTERVAL.toNanos()) {
      heardAt = System.nanoTime();
      channels.values().forEach(it -> Optional.ofNullable(it.receiver).ifPresent(Receiver::heard));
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
      while (awaitNews()) {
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
  private synchronized boolean awaitNews() throws InterruptedException {
    while (waiting.isEmpty() && !isHeartbeatDue && !isClosed) {
      wait(maxIdle.toMillis());
      if (channels.isEmpty() && System.nanoTime() - sentAt >= maxIdle.toNanos()) {
        close();
      }
    }
    return !waiting.isEmpty() || !isClosed;
  }

  /**
   * Removes as many waiting messages as fit into a frame. Its envelope has one receipt for a job.
   */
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

  /** The part of the stream that belongs to one attempt. What is sent after its end is dropped. */
  final class Channel {
    private final long number;
    private volatile @Nullable Receiver receiver;

    /** The number of its messages that wait. Guarded by the stream. */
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

    /** Whether earlier messages still wait to be sent. */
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

    /** Sends an empty frame, unless the stream has sent anything within this time. */
    void heartbeat(Duration unlessWithin) {
      synchronized (WorkStream.this) {
        isHeartbeatDue |= System.nanoTime() - sentAt >= unlessWithin.toNanos();
        WorkStream.this.notifyAll();
      }
    }

    /** Ends the channel with a message, after those that wait. */
    void finish(WorkMessage last) {
      synchronized (WorkStream.this) {
        send(last);
        close();
      }
    }

    /**
     * Ends the channel with a message, in place of those that wait. So no payload leaves
     * afterwards.
     */
    void abort(WorkMessage last) {
      synchronized (WorkStream.this) {
        dropWaiting(/* keepsAward= */ last instanceof WorkMessage.Cancel);
        finish(last);
      }
    }

    /**
     * A cancellation means nothing without its award. Any other award must go, or it could arrive
     * late and displace the channel on which it was presented again.
     */
    private void dropWaiting(boolean keepsAward) {
      if (isOpen() && queued > 0) {
        waiting.removeIf(
            it ->
                it.channel() == this && !(keepsAward && it.message() instanceof WorkMessage.Award));
      }
    }

    /** Ends the channel because the other side has. Returns false if it was over already. */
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
        receiver.broke(failure);
      }
    }

    /** Reads the content of the message that is being delivered. */
    Bytes readContent() throws IOException {
      WireFields.require(unread <= MAX_CONTENT, "a content is too large for a work stream");
      int size = (int) unread;
      // After a failure the start of the next frame is unknown, so the stream has to end.
      unread = Long.MAX_VALUE;
      Bytes content =
          size == 0
              ? NOTHING
              : Objects.requireNonNull(link).readContent(size, WorkStream.this::heard);
      unread = 0;
      return content;
    }

    /**
     * The receipts of the frame that is being delivered. Their signature is checked once, unless it
     * is this peer's own.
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
