package io.grapevine.libp2p.transport;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;

/** The unencrypted transport underneath a connection: a TCP socket or a relayed circuit. */
public interface RawConnection extends Closeable {
  InputStream input() throws IOException;

  /** Returns an unbuffered output stream, which needs no flush. */
  OutputStream output() throws IOException;

  /** Sets how long a read may block. Zero means no timeout. */
  void readTimeout(Duration timeout) throws IOException;

  /** Closes the write side. Receiving continues. */
  void closeWrite() throws IOException;

  /** Returns the local address of the underlying TCP socket. */
  InetSocketAddress local();

  /**
   * Returns the remote address of the underlying TCP socket, which is the relay's for a circuit.
   */
  InetSocketAddress remote();

  /** Wraps a connected socket, and closes it if that fails. */
  static RawConnection of(Socket socket) throws IOException {
    try {
      socket.setTcpNoDelay(true);
    } catch (IOException broken) {
      Sockets.closeQuietly(socket);
      throw broken;
    }
    return new TcpConnection(
        socket,
        (InetSocketAddress) socket.getLocalSocketAddress(),
        (InetSocketAddress) socket.getRemoteSocketAddress());
  }
}
