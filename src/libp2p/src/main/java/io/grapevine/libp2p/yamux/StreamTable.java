package io.grapevine.libp2p.yamux;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Tracks a session's open streams, allocates their ids and enforces the stream limits. */
final class StreamTable {
  private static final int FIRST_DIALER_ID = 1;
  private static final int FIRST_LISTENER_ID = 2;

  private final YamuxConfig config;
  private final boolean dialer;
  private final Map<Integer, YamuxStream> streams = new LinkedHashMap<>();
  private int nextId;
  private int highestRemoteId;
  private int inbound;
  private int unacceptedInbound;
  private int unacknowledgedOutbound;

  /** Bytes by which the windows of open streams have grown. */
  private int windowGrowth;

  /**
   * The window growth of the last closed stream whose window had grown. Cleared when another stream
   * inherits it.
   */
  private int formerGrowth;

  StreamTable(boolean dialer, YamuxConfig config) {
    this(dialer, config, dialer ? FIRST_DIALER_ID : FIRST_LISTENER_ID);
  }

  /** Creates a table whose next outbound stream id is {@code nextId}. */
  StreamTable(boolean dialer, YamuxConfig config, int nextId) {
    this.config = config;
    this.dialer = dialer;
    this.nextId = nextId;
  }

  int size() {
    return streams.size();
  }

  List<YamuxStream> all() {
    return List.copyOf(streams.values());
  }

  @Nullable YamuxStream find(int id) {
    return streams.get(id);
  }

  boolean holds(YamuxStream stream) {
    return streams.get(stream.id()) == stream;
  }

  /**
   * Returns whether another outbound stream can be opened, given the remaining ids and the limits.
   */
  OpenState openState() {
    if (nextId < 0) {
      return OpenState.EXHAUSTED;
    }
    boolean full =
        streams.size() - inbound >= config.maxOutboundStreams()
            || unacknowledgedOutbound >= config.maxUnacknowledged();
    return full ? OpenState.FULL : OpenState.READY;
  }

  /** Opens a stream. The state must be {@link OpenState#READY}. */
  YamuxStream open(YamuxSession session) {
    YamuxStream stream = new YamuxStream(session, nextId, true);
    nextId += 2;
    unacknowledgedOutbound++;
    streams.put(stream.id(), stream);
    return stream;
  }

  /**
   * Records a stream id used by the remote, and returns whether the limits allow another inbound
   * stream.
   */
  boolean hasCapacityFor(int id) {
    highestRemoteId = Integer.compareUnsigned(id, highestRemoteId) > 0 ? id : highestRemoteId;
    return inbound < config.maxInboundStreams() && unacceptedInbound < config.maxUnacknowledged();
  }

  /** Adds an inbound stream. */
  YamuxStream accept(YamuxSession session, int id) {
    YamuxStream stream = new YamuxStream(session, id, false);
    streams.put(id, stream);
    inbound++;
    unacceptedInbound++;
    return stream;
  }

  /** Records that this side has acknowledged an inbound stream. */
  void acknowledgedInbound() {
    unacceptedInbound--;
  }

  /** Records that the remote has acknowledged an outbound stream. Idempotent. */
  void acknowledgedOutbound(YamuxStream stream) {
    if (stream.outbound() && !stream.acknowledged) {
      stream.acknowledged = true;
      unacknowledgedOutbound--;
    }
  }

  /**
   * Doubles a stream's window if it is the bottleneck, or halves it if it is oversized. Total
   * growth is capped at half of the session's unread limit, which leaves the other half for windows
   * of the initial size. Call this when a window update is due, because a window shrinks by
   * withholding credit from that update.
   *
   * @return the number of bytes by which the window grew; negative if it shrank
   */
  int resize(YamuxStream stream) {
    ReceiveWindow window = stream.window;
    if (window.oversized() && holds(stream)) {
      int less = window.shrink();
      windowGrowth -= less;
      return -less;
    }
    if (formerGrowth > 0
        && window.mayInherit()
        && stream.received.isEmpty()
        && holds(stream)
        && windowGrowth + formerGrowth <= config.maxUnreadPerSession() / 2) {
      window.inherit(formerGrowth);
      windowGrowth += formerGrowth;
      formerGrowth = 0;
      return window.growth();
    }
    boolean canGrow =
        window.size() <= config.maxReceiveWindow() / 2
            && windowGrowth + window.size() <= config.maxUnreadPerSession() / 2;
    if (!canGrow || !window.busy() || !stream.received.isEmpty() || !holds(stream)) {
      return 0;
    }
    windowGrowth += window.size();
    return window.grow();
  }

  void forget(YamuxStream stream) {
    if (!streams.remove(stream.id(), stream)) {
      return;
    }
    windowGrowth -= stream.window.growth();
    formerGrowth = stream.window.growth() > 0 ? stream.window.growth() : formerGrowth;
    if (!stream.outbound()) {
      inbound--;
      unacceptedInbound -= stream.acknowledged ? 0 : 1;
    } else if (!stream.acknowledged) {
      unacknowledgedOutbound--;
    }
  }

  /** Whether streams with this id are opened by this side. */
  boolean isOurs(int id) {
    return (id & 1) == (dialer ? FIRST_DIALER_ID : FIRST_LISTENER_ID) % 2;
  }

  /** Whether a stream with this id has ever been opened, by either side. */
  boolean wasKnown(int id) {
    return isOurs(id)
        ? nextId < 0 || Integer.compareUnsigned(id, nextId) < 0
        : Integer.compareUnsigned(id, highestRemoteId) <= 0;
  }
}
