package io.grapevine.run.lifecycle;

import io.grapevine.cli.client.CommandException;
import io.grapevine.run.request.ForwardedPort;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolFamily;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * A port on both loopback addresses, since {@code localhost} may be either. If it had only one, a
 * program on the other would get some of the connections.
 */
final class LoopbackPort implements Closeable {
  private static final int BACKLOG = 128;
  private static final long PAUSE_NANOS = 100_000_000;

  private final List<ServerSocketChannel> servers = new ArrayList<>();

  private LoopbackPort() {}

  /**
   * @throws CommandException if the port is taken on either address, or is not allowed
   */
  static LoopbackPort bind(ForwardedPort mapping) throws CommandException {
    LoopbackPort port = new LoopbackPort();
    try {
      port.servers.add(listen(StandardProtocolFamily.INET, "127.0.0.1", mapping.local()));
      if (hasIpv6()) {
        port.servers.add(listen(StandardProtocolFamily.INET6, "::1", mapping.local()));
      }
      return port;
    } catch (IOException refused) {
      port.close();
      throw new CommandException(
          "localhost:%s cannot be used (%s). %s"
              .formatted(mapping.local(), refused.getMessage(), mapping.remedy()));
    }
  }

  private static boolean hasIpv6() {
    try {
      listen(StandardProtocolFamily.INET6, "::1", 0).close();
      return true;
    } catch (IOException | UnsupportedOperationException switchedOff) {
      return false;
    }
  }

  private static ServerSocketChannel listen(ProtocolFamily family, String address, int port)
      throws IOException {
    ServerSocketChannel server = ServerSocketChannel.open(family);
    try {
      return server.bind(new InetSocketAddress(InetAddress.ofLiteral(address), port), BACKLOG);
    } catch (IOException | RuntimeException refused) {
      server.close();
      throw refused;
    }
  }

  /** Gives each connection to a handler, until this port is closed. */
  void accept(Consumer<Socket> handler) {
    for (ServerSocketChannel server : servers) {
      Thread.ofPlatform().daemon().name("grapevine-accept").start(() -> accept(server, handler));
    }
  }

  private static void accept(ServerSocketChannel server, Consumer<Socket> handler) {
    while (server.isOpen()) {
      try {
        handler.accept(server.accept().socket());
      } catch (IOException closedOrOutOfFiles) {
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }

  @Override
  public void close() {
    for (ServerSocketChannel server : servers) {
      try {
        server.close();
      } catch (IOException failed) {
        // The port is free either way.
      }
    }
  }
}
