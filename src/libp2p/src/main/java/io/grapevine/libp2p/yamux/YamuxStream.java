package io.grapevine.libp2p.yamux;

/**
 * One stream of a {@link YamuxSession}. Methods must be called by the thread that currently drives
 * the session. They change state and queue frames, but do no I/O.
 */
public final class YamuxStream {
  /** Returned by {@link #read} if no data is available yet. */
  public static final int NOTHING_YET = 0;

  /** Returned by {@link #read} at the end of the stream. */
  public static final int END = -1;

  /** Maximum send credit, which must fit in 32 bits. */
  private static final long MAX_CREDIT = 0xffff_ffffL;

  private final YamuxSession session;
  private final int id;
  private final boolean outbound;

  final ByteQueue received = new ByteQueue();
  final ByteQueue pending = new ByteQueue();

  /** SYN or ACK that the next frame of this stream must carry. */
  int pendingFlags;

  long sendCredit = YamuxConfig.WINDOW_BYTES;
  int receiveCredit = YamuxConfig.WINDOW_BYTES;

  /**
   * Credit not yet sent to the remote: bytes that the application has consumed, plus any window
   * growth.
   */
  int unreportedCredit;

  final ReceiveWindow window = new ReceiveWindow();

  boolean acknowledged;
  boolean finishing;
  boolean finSent;
  boolean finReceived;
  boolean reset;
  boolean discarding;

  /** Whether the buffered input stays readable although the remote has closed the connection. */
  boolean retainsInput;

  /**
   * Flags for membership in the session's queues, which prevent the stream from being queued twice.
   */
  boolean inControlQueue;

  boolean inReadyQueue;
  boolean inBlockedQueue;

  YamuxStream(YamuxSession session, int id, boolean outbound) {
    this.session = session;
    this.id = id;
    this.outbound = outbound;
  }

  public int id() {
    return id;
  }

  /** Whether this side opened the stream. */
  public boolean outbound() {
    return outbound;
  }

  /**
   * Whether either side has reset the stream, or the session has failed. The stream is then no
   * longer writable. Buffered input stays readable only if the remote closed the connection.
   */
  public boolean isReset() {
    return reset;
  }

  /** Whether the remote has closed its write side. There may still be unread data. */
  public boolean remoteFinished() {
    return finReceived;
  }

  /** Whether the remote sent a FIN on this stream before it closed the connection. */
  public boolean endedInOrder() {
    return finReceived && retainsInput;
  }

  /** Whether {@link #finish} has closed the write side. */
  public boolean finishing() {
    return finishing;
  }

  /** Accepts an inbound stream. The ACK is sent with the stream's next frame. */
  public void accept() {
    if (!outbound && !acknowledged && !reset) {
      acknowledged = true;
      pendingFlags |= Frame.ACK;
      session.acknowledgedInbound();
    }
  }

  /**
   * Reads buffered input and grants the remote credit for it.
   *
   * @return the number of bytes, {@link #NOTHING_YET} or {@link #END}
   */
  public int read(byte[] target, int offset, int length) {
    int count = received.read(target, offset, length);
    if (count > 0) {
      session.consumed(this, count);
      return count;
    }
    return finReceived || reset || discarding ? END : NOTHING_YET;
  }

  /** Received bytes that are not yet read. */
  public int available() {
    return received.size();
  }

  /**
   * Queues as many bytes as fit in the send buffer. They are sent on {@link #flush} or when the
   * buffer is full.
   *
   * @return the number of bytes accepted; if it is less than {@code length}, a {@link
   *     YamuxEvent.Writeable} will follow
   */
  public int write(byte[] source, int offset, int length) {
    if (finishing || reset) {
      throw new IllegalStateException("stream " + id + " is closed for writing");
    }
    return session.write(this, source, offset, length);
  }

  /** Marks the buffered data, and any pending SYN or ACK, as ready to send. */
  public void flush() {
    if (!reset) {
      session.flush(this);
    }
  }

  /** Closes the write side after the buffered data has been sent. */
  public void finish() {
    if (!finishing && !reset) {
      finishing = true;
      session.ready(this);
    }
  }

  /**
   * Discards buffered and future input without granting credit. Used when the application is done
   * with the stream.
   */
  public void discardInput() {
    if (!discarding) {
      discarding = true;
      session.dropReceived(this);
    }
  }

  /** Aborts both directions immediately. */
  public void reset() {
    if (!reset) {
      session.resetLocally(this);
    } else {
      session.dropReceived(this);
    }
  }

  void tick() {
    window.tick();
    received.trim();
    pending.trim();
  }

  int heldBytes() {
    return received.size() + pending.size();
  }

  /** Adds to the send window. Returns false if the remote's update would overflow it. */
  boolean addSendCredit(long bytes) {
    sendCredit += bytes;
    return sendCredit <= MAX_CREDIT;
  }

  @Override
  public String toString() {
    return "yamux stream " + id;
  }
}
