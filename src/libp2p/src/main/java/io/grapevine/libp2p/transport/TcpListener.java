package io.grapevine.libp2p.transport;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts connections on one address until it is closed. */
public final class TcpListener implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TcpListener.class);
  private static final int BACKLOG = 256;

  /**
   * Delay after a failed accept (for example, when out of file descriptors), which prevents a busy
   * loop.
   */
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

  private final ServerSocket socket;
  private final Thread accepting;
  private final Consumer<Socket> acceptor;

  private TcpListener(ServerSocket socket, Consumer<Socket> acceptor) {
    this.socket = socket;
    this.acceptor = acceptor;
    this.accepting =
        Thread.ofVirtual()
            .name("libp2p-accept-" + socket.getLocalPort())
            .unstarted(this::acceptLoop);
  }

  /**
   * Binds the address and starts accepting connections.
   *
   * @param acceptor a callback that receives each accepted socket and must not block
   * @throws IOException if the address cannot be bound
   */
  public static TcpListener bind(InetSocketAddress address, Consumer<Socket> acceptor)
      throws IOException {
    ServerSocket socket = new ServerSocket();
    try {
      socket.setReuseAddress(true);
      socket.bind(address, BACKLOG);
    } catch (IOException e) {
      Sockets.closeQuietly(socket);
      throw new IOException("cannot listen on " + address + ": " + e.getMessage(), e);
    }
    TcpListener listener = new TcpListener(socket, acceptor);
    listener.accepting.start();
    return listener;
  }

  /** The bound address, with the real port. */
  public InetSocketAddress address() {
    return new InetSocketAddress(socket.getInetAddress(), socket.getLocalPort());
  }

  private void acceptLoop() {
    while (!socket.isClosed()) {
      try {
        Socket accepted = socket.accept();
        // Java may still accept a connection after the socket was closed.
        if (socket.isClosed()) {
          Sockets.closeQuietly(accepted);
        } else {
          acceptor.accept(accepted);
        }
      } catch (IOException e) {
        if (!socket.isClosed()) {
          LOG.warn("accepting a connection on {} failed: {}", socket, e.getMessage());
          LockSupport.parkNanos(RETRY_DELAY.toNanos());
        }
      }
    }
  }

  /**
   * Closes the socket and waits for the accepting thread, because the JDK only frees the port once
   * that thread has woken up.
   */
  @Override
  public void close() {
    Sockets.closeQuietly(socket);
    try {
      boolean _ = accepting.join(CLOSE_LIMIT);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }
}
