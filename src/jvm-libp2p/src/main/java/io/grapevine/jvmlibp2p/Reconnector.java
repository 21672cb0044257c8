package io.grapevine.jvmlibp2p;

import static java.util.stream.Collectors.groupingBy;

import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Redials the bootstrap peers, which the library does not do. Each has its own virtual thread, so a
 * hanging dial does not delay the others.
 */
final class Reconnector implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Reconnector.class);
  private static final Duration DIAL_LIMIT = Duration.ofSeconds(10);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Upper bound of the backoff, which doubles after each failed dial. */
  private static final Duration MAX_BACKOFF = Duration.ofSeconds(16);

  private final List<Thread> threads = new ArrayList<>();

  /**
   * @param bootstrap addresses that end in a peer id; the host's own id is skipped, so that all
   *     machines can use the same list
   */
  synchronized void start(Swarm host, List<Multiaddr> bootstrap) {
    Map<PeerId, List<Multiaddr>> peers =
        bootstrap.stream().collect(groupingBy(address -> PeerId.at(address).orElseThrow()));
    peers.remove(host.peerId());
    peers.forEach((peer, addresses) -> start(host, peer, addresses));
  }

  private void start(Swarm host, PeerId peer, List<Multiaddr> addresses) {
    Runnable untilClosed =
        () -> {
          try {
            redial(host, peer, addresses);
          } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
          }
        };
    threads.add(Thread.ofVirtual().name("jvm-libp2p-dial").start(untilClosed));
  }

  private static void redial(Swarm host, PeerId peer, List<Multiaddr> addresses)
      throws InterruptedException {
    long backoffMillis = INTERVAL.toMillis();
    while (true) {
      try {
        host.connect(peer, addresses, DIAL_LIMIT);
        backoffMillis = INTERVAL.toMillis();
      } catch (IOException failed) {
        boolean isFirst = backoffMillis == INTERVAL.toMillis();
        LOG.atLevel(isFirst && !Thread.currentThread().isInterrupted() ? Level.INFO : Level.DEBUG)
            .log(
                "The peer at {} could not be reached and will be retried: {}",
                addresses,
                failed.getMessage());
        backoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF.toMillis());
      }
      // With jitter, two peers that list each other rarely dial at the same moment.
      Thread.sleep(ThreadLocalRandom.current().nextLong(backoffMillis / 2, backoffMillis));
    }
  }

  @Override
  public synchronized void close() {
    threads.forEach(Thread::interrupt);
  }
}
