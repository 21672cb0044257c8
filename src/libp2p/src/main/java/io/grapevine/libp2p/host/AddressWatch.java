package io.grapevine.libp2p.host;

import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects when the machine gains or loses an IP address, which TCP does not report: the connections
 * just stop receiving data. Connections whose local address has disappeared are closed. The others
 * may have lost their route, so they are probed with a ping. Not thread-safe.
 */
final class AddressWatch {
  private static final Logger LOG = LoggerFactory.getLogger(AddressWatch.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final ConnectionTable table;
  private final Source source;
  private final Runnable changed;
  private @Nullable Set<InetAddress> known;
  private long readAt;

  /** Reads the addresses of the machine. */
  @FunctionalInterface
  interface Source {
    List<InetAddress> read() throws IOException;
  }

  AddressWatch(ConnectionTable table, Source source, Runnable changed) {
    this.table = table;
    this.source = source;
    this.changed = changed;
  }

  /**
   * @param now the monotonic clock, in nanoseconds
   */
  void tick(long now) {
    if (known != null && now - readAt < INTERVAL.toNanos()) {
      return;
    }
    readAt = now;
    try {
      Set<InetAddress> before = known;
      Set<InetAddress> after = Set.copyOf(source.read());
      known = after;
      if (before != null && !before.equals(after)) {
        LOG.debug("The addresses of this machine are now {}", after);
        check(before, after);
        changed.run();
      }
    } catch (IOException unknown) {
      LOG.debug("The addresses of this machine cannot be read", unknown);
    }
  }

  private void check(Set<InetAddress> before, Set<InetAddress> after) {
    for (PeerLink link : table.all()) {
      InetAddress local = link.connection().local().getAddress();
      if (before.contains(local) && !after.contains(local)) {
        link.connection().abort();
      } else if (!link.isRelayed() && !local.isLoopbackAddress()) {
        link.connection().probe();
      }
    }
  }
}
