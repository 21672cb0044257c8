package io.grapevine.libp2p.gossip;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Retains the messages that this peer has just published, so that they can be sent to new
 * subscribers. Otherwise a message published after connecting, but before subscriptions are
 * exchanged, would not reach any peer.
 */
final class RecentPublications {

  private static final int CAPACITY = 64;

  private final Duration maxAge;
  private final Deque<Published> recent = new ArrayDeque<>();

  /**
   * @param maxAge how long a publication is kept; zero keeps nothing
   */
  RecentPublications(Duration maxAge) {
    this.maxAge = maxAge;
  }

  void add(GossipMessage message, Instant now) {
    expire(now);
    recent.add(new Published(message, now));
    if (recent.size() > CAPACITY) {
      recent.remove();
    }
  }

  /** The recent messages of a topic, the oldest first. */
  List<GossipMessage> of(String topic, Instant now) {
    expire(now);
    return recent.stream()
        .map(Published::message)
        .filter(message -> message.topic().equals(topic))
        .toList();
  }

  private void expire(Instant now) {
    while (!recent.isEmpty() && !recent.peek().at().plus(maxAge).isAfter(now)) {
      recent.remove();
    }
  }

  private record Published(GossipMessage message, Instant at) {}
}
