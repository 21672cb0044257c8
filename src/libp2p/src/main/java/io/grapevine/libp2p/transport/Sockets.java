package io.grapevine.libp2p.transport;

import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.time.Duration;
import java.util.OptionalInt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Helpers for blocking input and output. */
public final class Sockets {
  private static final Logger LOG = LoggerFactory.getLogger(Sockets.class);

  private Sockets() {}

  /**
   * Connects a new socket.
   *
   * @param sharedPort the local port to bind so that other sockets can reuse it, or 0 for any
   *     reusable port; empty for an exclusive port
   */
  public static Socket connect(OptionalInt sharedPort, InetSocketAddress to, Duration limit)
      throws IOException {
    Socket socket = new Socket();
    try {
      if (sharedPort.isPresent()) {
        socket.setReuseAddress(true);
        if (socket.supportedOptions().contains(StandardSocketOptions.SO_REUSEPORT)) {
          socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
        }
        socket.bind(new InetSocketAddress(sharedPort.getAsInt()));
      }
      socket.connect(to, (int) Math.max(1, limit.toMillis()));
      return socket;
    } catch (IOException failed) {
      closeQuietly(socket);
      throw failed;
    }
  }

  /** Closes a socket in any state. Failures are only logged. */
  public static void closeQuietly(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      LOG.debug("closing a socket failed", e);
    }
  }

  /**
   * Converts an {@link InterruptedException} to an {@link InterruptedIOException}, and restores the
   * interrupt flag.
   */
  public static InterruptedIOException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    InterruptedIOException translated = new InterruptedIOException("interrupted while waiting");
    translated.initCause(cause);
    return translated;
  }
}
