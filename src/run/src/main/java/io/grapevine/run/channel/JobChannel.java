package io.grapevine.run.channel;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.regex.Pattern;

/**
 * A named duplex byte stream between a client and one running attempt. It behaves like a TCP
 * connection: bytes keep their order, a write waits while the other end does not read, and each
 * direction can be closed independently. No call has a timeout. One thread may read while others
 * write.
 *
 * <p>A read returns -1 only if the other end has ended its direction on purpose. After a lost
 * connection, reads and writes throw an {@link IOException}.
 */
public interface JobChannel extends Closeable {
  /** A kind, then optionally a slash and an argument of printable ASCII: {@code port/6006}. */
  Pattern NAME = Pattern.compile("[a-z][a-z0-9-]{0,31}(/[ -~]{0,1024})?");

  /** The name that the client has asked for. It matches {@link #NAME}. */
  String name();

  /** The name up to its first slash. */
  default String kind() {
    return name().split("/", 2)[0];
  }

  /** The name after its first slash; empty if it has none. It comes from the client: check it. */
  default String argument() {
    int slash = name().indexOf('/');
    return slash < 0 ? "" : name().substring(slash + 1);
  }

  /** The bytes from the other end. Closing this stream does nothing. */
  InputStream input() throws IOException;

  /** The bytes to the other end. Each write is sent at once. Closing is {@link #closeWrite}. */
  OutputStream output() throws IOException;

  /** Half-closes the channel. The other end reads -1, and can still send. */
  void closeWrite() throws IOException;

  /**
   * Ends both directions, and wakes the threads that wait in them. It never blocks, and may be
   * repeated. Bytes in transit may be lost, so read to the end first if they matter.
   */
  @Override
  void close();
}
