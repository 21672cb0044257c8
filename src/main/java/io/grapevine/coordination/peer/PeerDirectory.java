package io.grapevine.coordination.peer;

import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.Announcement;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The peers that have announced themselves recently, without those that have disconnected since.
 * Safe for use by many threads. No decision may depend on it, because one attacker can announce
 * many identities.
 */
final class PeerDirectory {
  /** Time to connect again in which a peer stays listed. */
  static final Duration RECONNECT_TIME = Duration.ofSeconds(3);

  private final PeerNames names;
  private final PeerId self;
  private final int sizeMax;
  private final Duration timeToLive;

  /** In the order of their latest announcements. */
  private final LinkedHashMap<PeerId, KnownPeer> peers = new LinkedHashMap<>();

  /** When the connections of these known peers ended, and no later sign of them came. */
  private final Map<PeerId, Instant> disconnected = new HashMap<>();

  private final Map<WorkType, Integer> counts = new HashMap<>();
  private Instant recountAt = Instant.MIN;

  /**
   * @param names keep the name of a peer after it is removed here
   * @param sizeMax most peers that are kept; the one that has been silent longest is removed first,
   *     this peer never
   * @param timeToLive after which a silent peer is forgotten
   */
  PeerDirectory(PeerNames names, PeerId self, int sizeMax, Duration timeToLive) {
    this.names = names;
    this.self = self;
    this.sizeMax = sizeMax;
    this.timeToLive = timeToLive;
  }

  /** Adds or updates a peer; true if it was not listed. */
  synchronized boolean heard(Announcement announcement, Instant now) {
    PeerId peer = announcement.peer();
    names.heard(peer, announcement.name(), now);
    forgetSilent(now);
    boolean isNew = !isListed(peer, now);
    if (isNew) {
      // An earlier announcement may have been sent before the connection ended.
      disconnected.remove(peer);
    }
    peers.remove(peer);
    peers.put(peer, new KnownPeer(announcement, now, peer.equals(self)));
    if (peers.size() > sizeMax) {
      peers.keySet().stream()
          .filter(known -> !known.equals(self))
          .findFirst()
          .ifPresent(this::remove);
    }
    return isNew;
  }

  /** The peer is connected again. */
  synchronized void connected(PeerId peer) {
    disconnected.remove(peer);
  }

  /**
   * The last connection with a peer has ended. If it is only this connection that is gone, its next
   * announcement comes through others.
   */
  synchronized void disconnected(PeerId peer, Instant now) {
    if (peers.containsKey(peer)) {
      disconnected.put(peer, now);
      names.store(peer);
    }
  }

  private boolean isListed(PeerId peer, Instant now) {
    Instant since = disconnected.get(peer);
    return peers.containsKey(peer) && (since == null || now.isBefore(since.plus(RECONNECT_TIME)));
  }

  private void remove(PeerId peer) {
    names.store(peer);
    peers.remove(peer);
    disconnected.remove(peer);
  }

  /** All listed peers, in the order of their ids. */
  synchronized List<KnownPeer> all(Instant now) {
    forgetSilent(now);
    List<KnownPeer> all = new ArrayList<>(peers.values());
    all.removeIf(known -> !isListed(known.announcement().peer(), now));
    all.sort(Comparator.comparing(known -> known.announcement().peer()));
    return all;
  }

  /** The number of peers that announce a work type, counted at most once a second. */
  synchronized int capable(WorkType type, Instant now) {
    if (!now.isBefore(recountAt)) {
      recountAt = now.plusSeconds(1);
      counts.clear();
      for (KnownPeer known : peers.values()) {
        known.announcement().workTypes().forEach(one -> counts.merge(one, 1, Integer::sum));
      }
    }
    return counts.getOrDefault(type, 0);
  }

  synchronized int size() {
    return peers.size();
  }

  private void forgetSilent(Instant now) {
    Instant oldest = now.minus(timeToLive);
    while (!peers.isEmpty() && peers.firstEntry().getValue().lastSeen().isBefore(oldest)) {
      remove(peers.firstEntry().getKey());
    }
  }
}
