package io.grapevine.rest.server;

import io.grapevine.libp2p.resources.SourceAddress;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.apache.tomcat.util.net.NioChannel;
import org.apache.tomcat.util.net.NioEndpoint;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.apache.tomcat.util.threads.VirtualThreadExecutor;
import org.jspecify.annotations.Nullable;

/**
 * Tomcat's endpoint with a limit for each client address. Otherwise one client with many half-sent
 * requests could use up {@code server.tomcat.max-connections}, and Tomcat would accept no others,
 * not even health checks.
 *
 * <p>An address has at most an eighth of the connections. Beyond that, a new connection replaces
 * its oldest idle one, so health checks from the attacker's machine still succeed. When all
 * connections are in use, the address with the most loses one in the same way.
 *
 * <p>Connections are counted on the one thread that accepts them.
 */
final class FairEndpoint extends NioEndpoint {
  private static final int SHARES = 8;

  /** Of each address, the oldest first; closed ones are dropped when there are many. */
  private final Map<SourceAddress, Deque<SocketWrapperBase<NioChannel>>> accepted = new HashMap<>();

  private int count;

  @Override
  protected boolean setSocketOptions(SocketChannel socket) {
    // Read before Tomcat may close it.
    SourceAddress source = SourceAddress.of(socket.socket().getInetAddress());
    if (!super.setSocketOptions(socket)) {
      return false;
    }
    SocketWrapperBase<NioChannel> connection = connections.get(socket);
    if (connection != null) {
      add(source, connection);
    }
    return true;
  }

  private void add(SourceAddress source, SocketWrapperBase<NioChannel> connection) {
    Deque<SocketWrapperBase<NioChannel>> own =
        accepted.computeIfAbsent(source, _ -> new ArrayDeque<>());
    own.add(connection);
    count++;
    int most = getMaxConnections();
    if (count > 2 * most) {
      accepted.values().forEach(FairEndpoint::dropClosed);
      accepted.values().removeIf(Deque::isEmpty);
      count = accepted.values().stream().mapToInt(Deque::size).sum();
    }
    if (own.size() > Math.max(1, most / SHARES)) {
      count -= dropClosed(own);
      if (own.size() > Math.max(1, most / SHARES) && !closeOldestIdle(own)) {
        connection.close();
      }
    } else if (connections.size() >= most) {
      accepted.values().forEach(FairEndpoint::dropClosed);
      List<Deque<SocketWrapperBase<NioChannel>>> largestFirst =
          accepted.entrySet().stream()
              .filter(client -> !client.getKey().equals(source) || own.size() > 1)
              .map(Map.Entry::getValue)
              .sorted(Comparator.<Deque<?>>comparingInt(Deque::size).reversed())
              .toList();
      for (Deque<SocketWrapperBase<NioChannel>> connectionsOfOne : largestFirst) {
        // All connections of a client may have work at this moment.
        if (closeOldestIdle(connectionsOfOne)) {
          return;
        }
      }
    }
  }

  private static int dropClosed(Deque<SocketWrapperBase<NioChannel>> connections) {
    int before = connections.size();
    connections.removeIf(SocketWrapperBase::isClosed);
    return before - connections.size();
  }

  /** Closes a connection that waits for a request or for the rest of one; whether there was one. */
  private static boolean closeOldestIdle(Deque<SocketWrapperBase<NioChannel>> connections) {
    for (SocketWrapperBase<NioChannel> connection : connections) {
      // The thread that works on a request holds the lock.
      if (connection.getLock().tryLock()) {
        try {
          connection.close();
          return true;
        } finally {
          connection.getLock().unlock();
        }
      }
    }
    return false;
  }

  /** Closes the connections that are between two requests. */
  void closeUnused() {
    for (SocketWrapperBase<NioChannel> connection : connections.values()) {
      if (connection.getLock().tryLock()) {
        try {
          if (connection.getCurrentProcessor() == null) {
            connection.close();
          }
        } finally {
          connection.getLock().unlock();
        }
      }
    }
  }

  @Override
  public void setExecutor(@Nullable Executor threads) {
    super.setExecutor(
        threads instanceof VirtualThreadExecutor ? new OrderedExecutor(threads) : threads);
  }
}
