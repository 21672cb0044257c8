package io.grapevine.libp2p.host;

import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;

/**
 * A bidirectional byte stream to a protocol handler on another peer. One thread may read while
 * another writes, and both may be virtual threads. An interrupted call throws {@link
 * java.io.InterruptedIOException} and does not affect the connection.
 *
 * <p>A read or write that waits longer than its timeout throws {@link
 * java.net.SocketTimeoutException}; the stream stays usable. After a reset by either side, both
 * directions throw {@link java.net.SocketException}.
 */
public interface Stream extends AutoCloseable {
  /** Returns the remote peer, as authenticated by the connection's handshake. */
  PeerId remotePeer();

  /** The protocol id that both ends agreed on. */
  String protocol();

  /**
   * Returns the input stream, which reaches EOF when the remote has closed its write side. Always
   * returns the same instance.
   */
  InputStream input();

  /**
   * Returns the output stream. Data is buffered until {@link OutputStream#flush} or {@link
   * #closeWrite} is called or the buffer is full. A write blocks while the buffer is full and the
   * remote is not reading. Closing the output is equivalent to {@link #closeWrite}.
   */
  OutputStream output();

  /** Sets how long a read may block. The default is 30 seconds. */
  void readTimeout(Duration timeout);

  /** Sets how long a write may block waiting for buffer space. The default is 30 seconds. */
  void writeTimeout(Duration timeout);

  /** Flushes and closes the write side. The remote can still send. */
  void closeWrite() throws IOException;

  /**
   * Aborts both directions immediately and discards buffered data on both sides. Non-blocking and
   * idempotent.
   */
  void reset();

  /**
   * Closes the stream gracefully: flushes, closes the write side and discards further input. The
   * stream is reset if the remote does not close its side in time. Non-blocking and idempotent.
   */
  @Override
  void close();

  /**
   * Whether the connection is draining or may be broken. If so, a long-lived protocol should move
   * to a new stream.
   */
  default boolean goingAway() {
    return false;
  }
}
