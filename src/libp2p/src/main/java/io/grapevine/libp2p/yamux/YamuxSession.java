package io.grapevine.libp2p.yamux;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One side of a Yamux connection, which multiplexes many streams over one byte stream.
 *
 * <p>The hard part of multiplexing is head-of-line blocking: a stream whose reader is slow must not
 * stop the others. So the session always accepts incoming data and buffers it for its stream, and
 * credit-based flow control keeps these buffers small. A sender may have only one receive window of
 * bytes outstanding, and gets new credit only when the application at the other end has read those
 * bytes.
 *
 * <p>For example, the remote sends a result of 1 MiB on stream 1, and a bid on stream 3:
 *
 * <ol>
 *   <li>Stream 1 begins with 256 KiB of credit. The remote sends that much, and then has to wait.
 *   <li>Nobody reads stream 1 yet, so its bytes stay in its buffer. The bid is delivered anyway.
 *   <li>When the application has read half of the window, 128 KiB, the session queues a window
 *       update for these bytes, and the remote continues.
 *   <li>If the reader keeps up, the {@link ReceiveWindow} doubles, by default up to 4 MiB, since a
 *       long and fast path needs a window as large as its bandwidth-delay product.
 * </ol>
 *
 * <p>Credit alone does not bound memory, because the remote may open a thousand streams. So {@link
 * YamuxConfig} also limits the bytes buffered per session, and a {@link BufferBudget} limits the
 * total across all sessions. While that budget is under pressure, the session refuses new streams
 * and withholds credit. A stream whose bytes would exceed a limit is reset, and the others
 * continue. A remote that sends beyond its credit violates the protocol, which ends the whole
 * session.
 *
 * <p>The session does no I/O. {@link #receive} turns bytes from the remote into events, and {@link
 * #drain} serialises the queued frames: control frames first, then data from the streams in
 * round-robin order. All other methods only change state. So the caller decides when to send, and
 * many small writes are sent in one buffer. The class is not thread-safe.
 */
public final class YamuxSession {
  /**
   * Maximum number of unread bytes retained after the remote has closed the connection. They are
   * not charged to any budget.
   */
  static final int MAX_RETAINED_BYTES = YamuxConfig.WINDOW_BYTES;

  private final YamuxConfig config;
  private final BufferBudget budget;
  private final SendLanes lanes;
  private final StreamTable streams;
  private final List<YamuxStream> finSent = new ArrayList<>();

  private List<YamuxEvent> events = new ArrayList<>();

  /** The frame that is being received: its header, its flags and the rest of its body. */
  private final byte[] header = new byte[Frame.HEADER_BYTES];

  private int headerSize;
  private int flags;
  private long bodyLeft;

  /** The stream to which the body belongs; null if the body is discarded. */
  private @Nullable YamuxStream target;

  private int unreadBytes;
  private long outstandingPing = -1;
  private boolean goAwaySent;
  private boolean goAwayReceived;
  private boolean broken;

  /** Whether window updates were withheld because of memory pressure. */
  private boolean creditHeldBack;

  /** Creates a session that shares a memory budget with other sessions. */
  public YamuxSession(boolean dialer, YamuxConfig config, BufferBudget budget) {
    this.config = config;
    this.budget = budget;
    this.lanes = new SendLanes(config, budget);
    this.streams = new StreamTable(dialer, config);
  }

  /**
   * Processes bytes from the remote, which may be split at any point. All input is ignored after a
   * {@link YamuxEvent.Violation}.
   */
  public List<YamuxEvent> receive(byte[] source, int offset, int length) {
    int position = offset;
    int end = offset + length;
    while (position < end && !broken) {
      if (headerSize < Frame.HEADER_BYTES) {
        int count = Math.min(Frame.HEADER_BYTES - headerSize, end - position);
        System.arraycopy(source, position, header, headerSize, count);
        headerSize += count;
        position += count;
        if (headerSize < Frame.HEADER_BYTES) {
          break;
        }
        bodyLeft = headerReceived();
      } else {
        int count = (int) Math.min(bodyLeft, end - position);
        bodyReceived(source, position, count);
        position += count;
        bodyLeft -= count;
      }
      if (bodyLeft == 0) {
        headerSize = 0;
        if (!broken) {
          frameEnded();
        }
      }
    }
    return takeEvents();
  }

  /** Handles a header and returns the length of the body. */
  private long headerReceived() {
    int type = Frame.type(header, 0);
    int id = Frame.id(header, 0);
    long length = Frame.length(header, 0);
    flags = Frame.flags(header, 0);
    target = null;
    if (Frame.version(header, 0) != 0) {
      violation("unsupported version " + Frame.version(header, 0));
      return 0;
    }
    switch (type) {
      case Frame.DATA -> dataHeader(id, length);
      case Frame.WINDOW_UPDATE -> windowUpdate(id, length);
      case Frame.PING -> ping(length);
      case Frame.GO_AWAY -> {
        goAwayReceived = true;
        events.add(new YamuxEvent.GoAway(length));
      }
      default -> violation("unknown frame type " + type);
    }
    return type == Frame.DATA && !broken ? length : 0;
  }

  private boolean has(int flag) {
    return (flags & flag) != 0;
  }

  private void dataHeader(int id, long length) {
    if (length > (has(Frame.SYN) ? YamuxConfig.WINDOW_BYTES : config.maxReceiveWindow())) {
      violation("oversized data frame of " + length + " bytes");
      return;
    }
    YamuxStream stream = streamOfFrame(id);
    if (stream == null) {
      return;
    }
    if (length > stream.receiveCredit) {
      violation(
          "%s bytes exceed the remaining window of %s".formatted(length, stream.receiveCredit));
      return;
    }
    if (stream.finReceived && length > 0) {
      resetLocally(stream);
      events.add(new YamuxEvent.Reset(stream, false));
      return;
    }
    stream.receiveCredit -= (int) length;
    target = stream;
  }

  private void windowUpdate(int id, long credit) {
    YamuxStream stream = streamOfFrame(id);
    if (stream == null) {
      return;
    }
    if (!stream.addSendCredit(credit)) {
      violation("window of stream " + id + " exceeds 32 bits");
      return;
    }
    if (!stream.pending.isEmpty()) {
      lanes.ready(stream);
    }
    target = stream;
  }

  private void ping(long value) {
    if (has(Frame.SYN)) {
      lanes.pong(value);
    } else if (has(Frame.ACK) && value == outstandingPing) {
      outstandingPing = -1;
      events.add(new YamuxEvent.Pong());
    }
  }

  /**
   * Returns the stream that a frame belongs to, opening it if the frame carries SYN. Returns null
   * if the stream is unknown or refused.
   */
  private @Nullable YamuxStream streamOfFrame(int id) {
    if (id == Frame.SESSION_ID) {
      violation("stream frame with stream id 0");
      return null;
    }
    YamuxStream stream = streams.find(id);
    if (has(Frame.SYN)) {
      if (stream != null || streams.isOurs(id)) {
        violation("SYN for stream " + Integer.toUnsignedString(id) + " that cannot be opened");
        return null;
      }
      return accept(id);
    }
    if (stream == null) {
      // Late frames for ended streams are normal; frames for streams that never existed get a
      // reset.
      if (!streams.wasKnown(id) && !has(Frame.RST)) {
        queueReset(id);
      }
      return null;
    }
    if (has(Frame.ACK)) {
      streams.acknowledgedOutbound(stream);
    }
    return stream;
  }

  private @Nullable YamuxStream accept(int id) {
    boolean hasCapacity = streams.hasCapacityFor(id);
    if (goAwaySent) {
      // Not reported as a refusal: the remote just had not received our GoAway yet.
      queueReset(id);
      return null;
    }
    if (!hasCapacity || budget.isUnderPressure()) {
      events.add(new YamuxEvent.Refused(hasCapacity));
      queueReset(id);
      return null;
    }
    YamuxStream stream = streams.accept(this, id);
    events.add(new YamuxEvent.Opened(stream));
    return stream;
  }

  private void bodyReceived(byte[] source, int offset, int length) {
    YamuxStream stream = target;
    if (stream == null || stream.reset || stream.discarding) {
      return;
    }
    if (unreadBytes + length > config.maxUnreadPerSession()
        || !budget.allows(unreadBytes + length + lanes.pendingBytes())) {
      resetLocally(stream);
      events.add(new YamuxEvent.Reset(stream, true));
      return;
    }
    unreadBytes += length;
    stream.received.write(source, offset, length);
    events.add(new YamuxEvent.Received(stream));
  }

  /** Applies the RST and FIN flags, which take effect after the frame's body. */
  private void frameEnded() {
    YamuxStream stream = target;
    target = null;
    if (stream == null || stream.reset) {
      return;
    }
    if (has(Frame.RST)) {
      release(stream);
      events.add(new YamuxEvent.Reset(stream, false));
    } else if (has(Frame.FIN) && !stream.finReceived) {
      stream.finReceived = true;
      events.add(new YamuxEvent.Received(stream));
      if (stream.finSent) {
        streams.forget(stream);
        events.add(new YamuxEvent.Finished(stream));
      }
    }
  }

  /**
   * Fills the target with complete frames: control frames first, then stream data in round-robin
   * order.
   *
   * @param events the list that receives events for the streams that are writable again or are
   *     finished
   * @return the position after the last byte; {@code offset} if there is nothing to send
   */
  public int drain(byte[] target, int offset, int limit, List<YamuxEvent> events) {
    int position = lanes.drain(target, offset, limit, finSent);
    for (YamuxStream stream : finSent) {
      if (stream.finReceived && !stream.reset) {
        streams.forget(stream);
        events.add(new YamuxEvent.Finished(stream));
      }
    }
    finSent.clear();
    lanes.unblock(unreadBytes, events);
    return position;
  }

  /** Whether {@link #drain} has frames to write. Data that is waiting for credit does not count. */
  public boolean hasOutput() {
    return !lanes.isEmpty();
  }

  /** Whether {@link #open} can succeed. */
  public OpenState openState() {
    if (broken || goAwaySent || goAwayReceived) {
      return OpenState.GOING_AWAY;
    }
    return streams.openState();
  }

  /**
   * Opens a stream, if {@link #openState} is ready. The remote is not notified until the first
   * flush.
   */
  public Optional<YamuxStream> open() {
    if (openState() != OpenState.READY) {
      return Optional.empty();
    }
    YamuxStream stream = streams.open(this);
    stream.pendingFlags = Frame.SYN;
    return Optional.of(stream);
  }

  /** Sends a ping unless one is outstanding; the answer is a {@link YamuxEvent.Pong}. */
  public void ping(int value) {
    if (outstandingPing < 0 && !broken) {
      outstandingPing = Integer.toUnsignedLong(value);
      lanes.ping(outstandingPing);
    }
  }

  /**
   * Performs periodic work. It sends withheld credit and unblocks writers once memory pressure has
   * eased, and releases the buffers of idle streams. Call it several times per second, because the
   * interval between calls is also used to measure each stream's throughput.
   *
   * @param events the list that receives events for the streams that are writable again
   */
  public void tick(List<YamuxEvent> events) {
    streams.all().forEach(YamuxStream::tick);
    if (creditHeldBack && !budget.isUnderPressure()) {
      creditHeldBack = false;
      streams.all().forEach(this::creditIfDue);
    }
    lanes.unblock(unreadBytes, events);
  }

  /**
   * Returns the stream with the most buffered bytes (unread plus unsent), or empty if no stream has
   * buffered data.
   */
  public Optional<YamuxStream> largest() {
    return streams.all().stream()
        .filter(stream -> stream.heldBytes() > 0)
        .max(Comparator.comparingInt(YamuxStream::heldBytes));
  }

  /**
   * Queues a GoAway: this side will not open or accept any more streams. Existing streams continue.
   */
  public void goAway() {
    if (!goAwaySent) {
      goAwaySent = true;
      lanes.goAway(Frame.NORMAL_END);
    }
  }

  /** Returns the number of open inbound and outbound streams. */
  public int streamCount() {
    return streams.size();
  }

  /** Returns the number of bytes buffered for sending. */
  public int pendingBytes() {
    return lanes.pendingBytes();
  }

  /** Received bytes that no application has read yet. */
  public int unreadBytes() {
    return unreadBytes;
  }

  /**
   * Ends the session because the connection has ended: resets all streams and discards all unsent
   * and unread data.
   */
  public void abandon() {
    broken = true;
    streams.all().forEach(this::release);
    lanes.clear();
  }

  /**
   * Ends the session because the remote has closed the connection. Up to {@value
   * #MAX_RETAINED_BYTES} bytes of received data remain readable, with priority for the oldest
   * streams.
   */
  public void closeRetainingInput() {
    int kept = 0;
    for (YamuxStream stream : streams.all()) {
      if (kept + stream.available() <= MAX_RETAINED_BYTES) {
        kept += stream.available();
        stream.retainsInput = true;
      }
    }
    abandon();
  }

  int write(YamuxStream stream, byte[] source, int offset, int length) {
    return lanes.write(stream, source, offset, length, unreadBytes);
  }

  void flush(YamuxStream stream) {
    if (!stream.pending.isEmpty()) {
      lanes.ready(stream);
    } else if (stream.pendingFlags != 0) {
      lanes.control(stream);
    }
  }

  void ready(YamuxStream stream) {
    lanes.ready(stream);
  }

  void acknowledgedInbound() {
    streams.acknowledgedInbound();
  }

  void consumed(YamuxStream stream, int bytes) {
    unreadBytes -= bytes;
    stream.unreportedCredit += bytes;
    stream.window.consumed(bytes);
    creditIfDue(stream);
  }

  private void creditIfDue(YamuxStream stream) {
    boolean due = stream.unreportedCredit >= stream.window.creditStep();
    if (due && !stream.finReceived && !stream.reset) {
      if (budget.isUnderPressure()) {
        creditHeldBack = true;
      } else {
        stream.unreportedCredit += streams.resize(stream);
        lanes.control(stream);
      }
    }
  }

  void dropReceived(YamuxStream stream) {
    unreadBytes -= stream.received.size();
    stream.received.clear();
  }

  void resetLocally(YamuxStream stream) {
    boolean known = (stream.pendingFlags & Frame.SYN) == 0;
    boolean open = streams.holds(stream);
    release(stream);
    if (known && open && !broken) {
      queueReset(stream.id());
    }
  }

  private void queueReset(int id) {
    if (!lanes.reset(id)) {
      violation("remote keeps causing stream resets without reading them");
    }
  }

  /** Marks a stream as reset and releases its bytes. */
  private void release(YamuxStream stream) {
    stream.reset = true;
    if (!stream.retainsInput) {
      dropReceived(stream);
    }
    lanes.drop(stream);
    streams.forget(stream);
  }

  private void violation(String description) {
    if (broken) {
      return;
    }
    abandon();
    goAwaySent = true;
    lanes.goAway(Frame.PROTOCOL_ERROR);
    events.add(new YamuxEvent.Violation(description));
  }

  private List<YamuxEvent> takeEvents() {
    if (events.isEmpty()) {
      return List.of();
    }
    List<YamuxEvent> taken = events;
    events = new ArrayList<>();
    return taken;
  }
}
