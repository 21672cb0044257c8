package io.grapevine.libp2p.transport;

import io.grapevine.libp2p.noise.NoiseException;
import io.grapevine.libp2p.noise.NoiseSession;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.resources.ByteAccount;
import io.grapevine.libp2p.yamux.BufferBudget;
import io.grapevine.libp2p.yamux.OpenState;
import io.grapevine.libp2p.yamux.YamuxConfig;
import io.grapevine.libp2p.yamux.YamuxEvent;
import io.grapevine.libp2p.yamux.YamuxSession;
import io.grapevine.libp2p.yamux.YamuxStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An authenticated, encrypted and multiplexed connection to one peer. It drives a {@link
 * YamuxSession}, which has no threads or sockets of its own, so that applications get blocking
 * streams.
 *
 * <p>Three kinds of thread access the session, which is guarded by one lock. The connection has a
 * virtual thread that reads the socket and one that writes to it. Application threads use {@link
 * MuxStream} and never touch the socket. For example, when a handler writes a bid and then waits
 * for the answer:
 *
 * <ol>
 *   <li>The handler's thread takes the lock, appends the bytes to the queue of its stream, signals
 *       the writer, and then waits on a condition of that stream.
 *   <li>The writer takes the lock and drains the frames of all streams into one buffer. It releases
 *       the lock before it encrypts and sends them. Data queued in the meantime is sent with the
 *       next buffer, so batches grow with the load, and no timer delays a lone message.
 *   <li>The reader receives and decrypts the answer, takes the lock, feeds the bytes to the
 *       session, and signals the condition on which the handler waits.
 * </ol>
 *
 * <p>Two rules prevent deadlock. The lock is never held during I/O, nor while a {@link
 * ConnectionListener} is called. And the reader never writes: it only queues the answer to a ping
 * or a reset for the writer. Otherwise two peers whose TCP send buffers are both full would each
 * wait for the other to read.
 *
 * <p>Reads and writes on the socket do not time out by themselves. The host calls {@link #tick} at
 * least once a second, which pings a silent remote, and closes the connection if the remote stays
 * silent or a write stays blocked for {@link ConnectionTimes#unresponsive}.
 */
public final class MuxConnection {
  private static final int EXPECTED_CONTROL_BYTES = 512;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition outputQueued = lock.newCondition();
  private final Condition openable = lock.newCondition();
  private final Condition gone = lock.newCondition();
  private final OpenStreams streams = new OpenStreams();
  private final NoiseSocket channel;
  private final byte[] early;
  private final YamuxSession session;
  private final boolean outbound;
  private final ConnectionTimes times;
  private final ConnectionListener listener;

  /** The account for this connection's buffered bytes. Guarded by the lock. */
  private final ByteAccount memory;

  private final long startedAt = System.nanoTime();
  private boolean writerIdle;
  private boolean isClosing;
  private boolean terminated;
  private @Nullable CloseReason closeReason;
  private volatile long lastOpened = startedAt;
  private volatile long lastReceived = startedAt;
  private volatile long probedAt = startedAt;
  private final LongAdder bytesMoved = new LongAdder();

  /** When the current write to the socket began; 0 between writes. */
  private volatile long writingSince;

  /**
   * @param early any plaintext that was received before the connection was started
   */
  MuxConnection(
      NoiseSocket channel,
      byte[] early,
      boolean outbound,
      ConnectionTimes times,
      ConnectionListener listener,
      ByteAccount memory) {
    this.channel = channel;
    this.early = early;
    this.outbound = outbound;
    this.session =
        new YamuxSession(
            outbound,
            YamuxConfig.DEFAULT,
            new BufferBudget(memory::allows, memory::isUnderPressure));
    this.times = times;
    this.listener = listener;
    this.memory = memory;
  }

  /** Starts the two threads. */
  public void start() {
    String name = "libp2p-" + remotePeer().toShortString();
    Thread.ofVirtual().name(name + "-read").start(this::readLoop);
    Thread.ofVirtual().name(name + "-write").start(this::writeLoop);
  }

  /** Returns the authenticated id of the remote peer. */
  public PeerId remotePeer() {
    return channel.noise().remotePeer();
  }

  /** The result of the handshake. */
  public NoiseSession noise() {
    return channel.noise();
  }

  /** The key of the private network that secures this connection; empty if there is none. */
  public Optional<PreSharedKey> networkKey() {
    return channel.networkKey();
  }

  /** Whether this side dialled. */
  public boolean outbound() {
    return outbound;
  }

  /** Returns the local address of the underlying TCP socket. */
  public InetSocketAddress local() {
    return channel.raw().local();
  }

  /**
   * Returns the remote address of the underlying TCP socket, which is the relay's for a relayed
   * connection.
   */
  public InetSocketAddress remote() {
    return channel.raw().remote();
  }

  /** Returns the time since data was last received. */
  public Duration silence() {
    return Duration.ofNanos(System.nanoTime() - lastReceived);
  }

  /** Time since the upgrade. */
  public Duration age() {
    return Duration.ofNanos(System.nanoTime() - startedAt);
  }

  /**
   * Compares start times: negative if this connection is older than the other. Unlike comparing
   * ages, the result is stable.
   */
  public int compareStart(MuxConnection other) {
    return Long.signum(startedAt - other.startedAt);
  }

  /** Time since either side opened a stream. */
  public long idleNanos() {
    return System.nanoTime() - lastOpened;
  }

  /**
   * Whether data has been received on this connection since the other connection was established.
   */
  public boolean hasAnsweredSince(MuxConnection other) {
    return lastReceived - other.startedAt >= 0;
  }

  /** Returns the number of open inbound and outbound streams. */
  public int streamCount() {
    return locked(session::streamCount);
  }

  /** Returns the number of unread and unsent bytes that are buffered for streams. */
  public int bufferedBytes() {
    return locked(() -> session.pendingBytes() + session.unreadBytes());
  }

  /** Whether new streams can be opened on this connection, either now or once capacity is free. */
  public boolean usable() {
    OpenState state = locked(session::openState);
    return state == OpenState.READY || state == OpenState.FULL;
  }

  private <T> T locked(Supplier<T> query) {
    lock.lock();
    try {
      return query.get();
    } finally {
      lock.unlock();
    }
  }

  /** An operation that modifies the session. */
  @FunctionalInterface
  interface Change<E extends Exception> {
    void run() throws E;
  }

  /** Changes the session under the lock, and wakes the writer if that queued output. */
  <E extends Exception> void change(Change<E> change) throws E {
    lock.lock();
    try {
      change.run();
      wakeWriter();
    } finally {
      release();
    }
  }

  /**
   * Opens a stream. If too many are open, waits for one of them to end.
   *
   * @throws SocketTimeoutException if no stream ended in time
   * @throws SocketException if the connection accepts no more streams
   */
  public MuxStream open(Duration timeout) throws IOException {
    lock.lock();
    try {
      long left = timeout.toNanos();
      while (session.openState() == OpenState.FULL) {
        if (left <= 0) {
          throw new SocketTimeoutException("too many streams are open");
        }
        left = openable.awaitNanos(left);
      }
      YamuxStream yamux =
          session
              .open()
              .orElseThrow(() -> new SocketException("connection accepts no more streams"));
      return register(yamux);
    } catch (InterruptedException e) {
      throw Sockets.interrupted(e);
    } finally {
      lock.unlock();
    }
  }

  /** Sends a GoAway, so that neither side opens new streams. Existing streams continue. */
  public void goAway() {
    change(session::goAway);
  }

  /**
   * Sends the queued data and a GoAway, and then closes the connection. Blocks for at most {@link
   * ConnectionTimes#goodbye}.
   */
  public void close() {
    lock.lock();
    try {
      session.goAway();
      isClosing = true;
      outputQueued.signalAll();
      long left = times.goodbye().toNanos();
      while (!terminated && left > 0) {
        left = gone.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      lock.unlock();
    }
    abort();
  }

  /** Closes the connection immediately, discarding queued data. */
  public void abort() {
    terminate(CloseReason.Kind.LOCAL, "closed by this peer");
  }

  /**
   * Handles timeouts; to be called several times a second.
   *
   * @param now the monotonic clock, in nanoseconds
   */
  public void tick(long now) {
    long silence = now - lastReceived;
    long writing = writingSince;
    long timeout = times.unresponsive().toNanos();
    if (silence > timeout || (writing != 0 && now - writing > timeout)) {
      terminate(CloseReason.Kind.UNRESPONSIVE, "stopped reading or responding");
      return;
    }
    change(
        () -> {
          if (silence > times.keepAlive().toNanos()) {
            session.ping((int) TimeUnit.NANOSECONDS.toMillis(now));
          }
          streams.overdue(now).forEach(stream -> reset(stream.yamux()));
          List<YamuxEvent> events = new ArrayList<>();
          session.tick(events);
          events.forEach(this::apply);
        });
  }

  /** Returns the total number of bytes sent and received. */
  public long bytesMoved() {
    return bytesMoved.sum();
  }

  /** Sends a ping, unless one is already outstanding. */
  public void ping() {
    change(() -> session.ping((int) TimeUnit.NANOSECONDS.toMillis(System.nanoTime())));
  }

  /**
   * Sends a ping to check a network path that may be broken, and records when the check started.
   */
  public void probe() {
    if (unansweredProbeAge().isZero()) {
      probedAt = System.nanoTime();
    }
    ping();
  }

  /**
   * Returns how long a {@link #probe} has gone unanswered, or zero if any data has been received
   * since.
   */
  public Duration unansweredProbeAge() {
    return lastReceived - probedAt >= 0
        ? Duration.ZERO
        : Duration.ofNanos(System.nanoTime() - probedAt);
  }

  /**
   * Frees memory by resetting the stream with the most buffered bytes. Returns false if no stream
   * has buffered data.
   */
  public boolean resetLargest() {
    Optional<YamuxStream> largest = locked(session::largest);
    if (largest.isEmpty()) {
      return false;
    }
    change(() -> reset(largest.get()));
    listener.streamRefused(this, StreamRefusal.BUFFER);
    return true;
  }

  private void reset(YamuxStream stream) {
    stream.reset();
    forget(stream);
  }

  private void readLoop() {
    try {
      feed(early, 0, early.length);
      int count = 0;
      while (count >= 0) {
        count = channel.receive(this::feed);
        lastReceived = System.nanoTime();
        bytesMoved.add(Math.max(0, count));
        listener.bytesIn(Math.max(0, count));
      }
      terminate(CloseReason.Kind.REMOTE, "closed by the remote");
    } catch (NoiseException e) {
      terminate(CloseReason.Kind.VIOLATION, "encryption: " + e.getMessage());
    } catch (IOException e) {
      terminate(CloseReason.Kind.FAILED, "receiving failed: " + e.getMessage());
    } finally {
      // Covers unexpected exceptions. It has no effect if the connection is already terminated.
      terminate(CloseReason.Kind.FAILED, "receiving failed unexpectedly");
    }
  }

  private void feed(byte[] buffer, int offset, int length) {
    List<MuxStream> opened = new ArrayList<>(0);
    List<YamuxEvent> events = new ArrayList<>(0);
    change(
        () -> {
          events.addAll(session.receive(buffer, offset, length));
          for (YamuxEvent event : events) {
            if (event instanceof YamuxEvent.Opened(YamuxStream stream)) {
              opened.add(register(stream));
            } else {
              apply(event);
            }
          }
          openable.signalAll();
        });
    opened.forEach(stream -> listener.streamOpened(this, stream));
    events.forEach(this::report);
  }

  private void report(YamuxEvent event) {
    if (event instanceof YamuxEvent.Refused(boolean pressed)) {
      listener.streamRefused(this, pressed ? StreamRefusal.BUFFER : StreamRefusal.LIMIT);
    } else if (event instanceof YamuxEvent.Reset reset && reset.overrun()) {
      listener.streamRefused(this, StreamRefusal.BUFFER);
    }
  }

  private void writeLoop() {
    try {
      for (int end = nextBatch(); end > 0; end = nextBatch()) {
        writingSince = System.nanoTime();
        int count = channel.send(end);
        writingSince = 0;
        bytesMoved.add(count);
        listener.bytesOut(count);
      }
      channel.endOutput();
      // After a protocol violation, close immediately. After a normal GoAway, wait for the remote
      // to close.
      locked(() -> Optional.ofNullable(closeReason)).ifPresent(this::terminate);
    } catch (InterruptedException e) {
      terminate(CloseReason.Kind.LOCAL, "writer was interrupted");
    } catch (IOException e) {
      terminate(CloseReason.Kind.FAILED, "sending failed: " + e.getMessage());
    } finally {
      writingSince = 0;
    }
  }

  /**
   * Waits for output and fills the send buffer of the channel.
   *
   * @return the end offset of the plaintext, or 0 if there will be no more output
   */
  private int nextBatch() throws InterruptedException {
    List<YamuxEvent> events = new ArrayList<>();
    lock.lock();
    try {
      int start = channel.plaintextStart();
      int end = start;
      while (end == start) {
        while (!session.hasOutput()) {
          if (terminated || isClosing || closeReason != null) {
            return 0;
          }
          writerIdle = true;
          outputQueued.await();
          writerIdle = false;
        }
        byte[] buffer = channel.sendBuffer(session.pendingBytes() + EXPECTED_CONTROL_BYTES);
        end = session.drain(buffer, start, channel.plaintextLimit(), events);
      }
      events.forEach(this::apply);
      return end;
    } finally {
      release();
    }
  }

  /** Wakes the threads affected by an event. Called with the lock held. */
  private void apply(YamuxEvent event) {
    switch (event) {
      case YamuxEvent.Received(YamuxStream stream) ->
          streams.find(stream).ifPresent(MuxStream::wakeReader);
      case YamuxEvent.Writeable(YamuxStream stream) ->
          streams.find(stream).ifPresent(MuxStream::wakeWriter);
      case YamuxEvent.Finished(YamuxStream stream) -> forget(stream);
      case YamuxEvent.Reset(YamuxStream stream, boolean _) -> forget(stream);
      case YamuxEvent.Violation(String what) ->
          closeReason = new CloseReason(CloseReason.Kind.VIOLATION, what);
      case YamuxEvent.Opened _, YamuxEvent.Refused _, YamuxEvent.Pong _, YamuxEvent.GoAway _ -> {}
    }
  }

  private MuxStream register(YamuxStream yamux) {
    MuxStream stream = new MuxStream(this, lock, yamux);
    streams.add(stream);
    lastOpened = System.nanoTime();
    return stream;
  }

  /** Removes a stream that has ended in both directions; called with the lock held. */
  void forget(YamuxStream yamux) {
    if (streams.end(yamux)) {
      openable.signalAll();
    }
  }

  /**
   * Schedules a reset in case the remote does not close its side in time. Called with the lock
   * held.
   */
  void awaitEnd(MuxStream stream) {
    streams.awaitEnd(stream, System.nanoTime() + times.streamClose().toNanos());
  }

  /** Wakes the writing thread if there is output; called with the lock held. */
  void wakeWriter() {
    settle();
    if (writerIdle && session.hasOutput()) {
      outputQueued.signal();
    }
  }

  /** Updates this connection's memory account. Called with the lock held. */
  private void settle() {
    memory.setHeld(session.pendingBytes() + (long) session.unreadBytes());
  }

  /** Releases the lock, and then runs the callbacks of the streams that have ended. */
  void release() {
    settle();
    List<MuxStream> ended = streams.takeEnded();
    lock.unlock();
    ended.forEach(MuxStream::informOwner);
  }

  private void terminate(CloseReason.Kind kind, String detail) {
    terminate(new CloseReason(kind, detail));
  }

  /** Closes the connection. A previously recorded reason takes precedence over the given one. */
  private void terminate(CloseReason suggested) {
    CloseReason reason = suggested;
    lock.lock();
    try {
      if (terminated) {
        return;
      }
      terminated = true;
      if (closeReason != null) {
        reason = closeReason;
      } else if (isClosing) {
        reason = new CloseReason(CloseReason.Kind.LOCAL, "closed by this peer");
      }
      if (reason.keepsReceived()) {
        session.closeRetainingInput();
      } else {
        session.abandon();
      }
      memory.close();
      streams.all().forEach(this::forget);
      openable.signalAll();
      outputQueued.signalAll();
      gone.signalAll();
    } finally {
      release();
    }
    channel.close();
    listener.closed(this, reason);
  }

  @Override
  public String toString() {
    return (outbound ? "connection to " : "connection from ") + remotePeer().toShortString();
  }
}
