package io.grapevine.libp2p.yamux;

/** An event for the driver of a session. */
public sealed interface YamuxEvent {
  /**
   * The remote opened a stream; it waits for {@link YamuxStream#accept} or {@link
   * YamuxStream#reset}.
   */
  record Opened(YamuxStream stream) implements YamuxEvent {}

  /** A read from this stream may now succeed, because data or a FIN has arrived. */
  record Received(YamuxStream stream) implements YamuxEvent {}

  /** Buffer space is available again after a partial write. */
  record Writeable(YamuxStream stream) implements YamuxEvent {}

  /**
   * The stream was reset. If {@code overrun} is true, this session reset it because too many bytes
   * were unread.
   */
  record Reset(YamuxStream stream, boolean overrun) implements YamuxEvent {}

  /**
   * Both sides have closed the stream and the last frame has been sent. Buffered input can still be
   * read.
   */
  record Finished(YamuxStream stream) implements YamuxEvent {}

  /**
   * An inbound stream was refused, because of memory pressure if {@code underPressure} is true, and
   * otherwise because of the stream limit.
   */
  record Refused(boolean underPressure) implements YamuxEvent {}

  /** The answer to our ping. */
  record Pong() implements YamuxEvent {}

  /** The remote will not open or accept any more streams. Code 0 indicates a normal shutdown. */
  record GoAway(long code) implements YamuxEvent {}

  /**
   * The remote violated the protocol. The session has ended, and only a GoAway frame remains to be
   * sent.
   */
  record Violation(String description) implements YamuxEvent {}
}
