package io.grapevine.libp2p.transport;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;

/** The bytes beneath a connection, before any encryption: a TCP socket, or a relayed circuit. */
public interface RawConnection extends Closeable {
  InputStream input() throws IOException;

  /** Sends each write without a flush. */
  OutputStream output() throws IOException;

  /** The longest that one read waits; zero for no limit. */
  void readTimeout(Duration timeout) throws IOException;

  /** Ends our direction; receiving continues. */
  void closeWrite() throws IOException;

  /** This end of the TCP socket that carries the bytes. */
  InetSocketAddress local();

  /** The other end of the TCP socket that carries the bytes; of a circuit, the relay. */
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
