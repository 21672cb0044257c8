package io.grapevine.coordination.peer;

import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.Kind;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The peers that have announced themselves recently, without those that have disconnected since.
 * Safe for use by many threads. No decision may depend on it, because one attacker can announce
 * many identities.
 *
 * <p>In a large network the directory has only a part of the peers, because it is full or has not
 * listened for a whole interval yet. So it estimates their number. If it has all announcements of
 * the last 20 s, and one of them states an interval of 600 s, that one stands for 30 peers.
 */
final class PeerDirectory {
  /** The grace period during which a disconnected peer stays listed, so that it can reconnect. */
  static final Duration RECONNECT_TIME = Duration.ofSeconds(3);

  private final PeerNames names;
  private final PeerId self;
  private final int maxSize;
  private final Duration timeToLive;
  private final Supplier<Duration> wallOffset;

  /** The known peers, with the least recently announced one first. */
  private final LinkedHashMap<PeerId, KnownPeer> peers = new LinkedHashMap<>();

  /** The time of disconnection of each known peer that has not come back since. */
  private final Map<PeerId, Instant> disconnected = new HashMap<>();

  /** The directory has all announcements since this time. */
  private Instant completeSince = Instant.EPOCH;

  /** Estimates of the peers with each work type, and of all peers. */
  private final Map<WorkType, Double> counts = new HashMap<>();

  private double total;
  private Instant recountAt = Instant.MIN;

  /**
   * @param names the stored names, which keep the name of a peer after it is removed here
   * @param maxSize the maximum number of peers that are kept; the one that has been silent longest
   *     is removed first, this peer never
   * @param timeToLive how long a silent peer is remembered. It is scaled up for a peer that
   *     announces less often than the minimum interval
   * @param wallOffset a function that turns the monotonic times of this class into those that are
   *     stored with the names
   */
  PeerDirectory(
      PeerNames names,
      PeerId self,
      int maxSize,
      Duration timeToLive,
      Supplier<Duration> wallOffset) {
    this.names = names;
    this.self = self;
    this.maxSize = maxSize;
    this.timeToLive = timeToLive;
    this.wallOffset = wallOffset;
  }

  /** Adds or updates a peer; true if it was not listed. */
  synchronized boolean heard(Announcement announcement, Instant now) {
    PeerId peer = announcement.peer();
    names.heard(peer, announcement.name(), now.plus(wallOffset.get()));
    names.heardAttributes(peer, announcement.attributes());
    forgetSilent(now);
    boolean isNew = !isListed(peer, now);
    if (isNew) {
      // Only now does an announcement show that the peer is back. One that arrives during the grace
      // period may have been sent before the disconnect.
      disconnected.remove(peer);
    }
    if (peers.keySet().stream().allMatch(self::equals)) {
      completeSince = now;
    }
    peers.remove(peer);
    peers.put(peer, new KnownPeer(announcement, now, peer.equals(self)));
    if (peers.size() > maxSize) {
      peers.values().stream().filter(known -> !known.self()).findFirst().ifPresent(this::evict);
    }
    return isNew;
  }

  private void evict(KnownPeer oldest) {
    completeSince = oldest.lastSeen();
    remove(oldest.announcement().peer());
  }

  /** The peer is connected again. */
  synchronized void connected(PeerId peer) {
    disconnected.remove(peer);
  }

  /**
   * Records that the last connection to a peer has closed. If the peer is still alive, its next
   * announcement arrives through other peers and lists it again.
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

  /** The estimated number of peers that announce a work type. */
  synchronized int capable(WorkType type, Instant now) {
    recount(now);
    return (int) Math.round(counts.getOrDefault(type, 0.0));
  }

  /**
   * Whether a peer announces the type of these jobs, and attributes that meet their requirements.
   */
  synchronized boolean announces(Kind kind, Instant now) {
    return kind.requirements().isEmpty()
        ? capable(kind.type(), now) > 0
        : peers.values().stream()
            .map(KnownPeer::announcement)
            .filter(peer -> peer.workTypes().contains(kind.type()))
            .anyMatch(
                peer -> kind.requirements().stream().allMatch(it -> it.isMetBy(peer.attributes())));
  }

  /** The interval at which this peer should announce itself, if it has these work types. */
  synchronized Duration interval(Set<WorkType> types, Instant now) {
    recount(now);
    int all = (int) Math.round(total);
    return Announcement.intervalAmong(
        all, types.stream().mapToInt(type -> capable(type, now)).min().orElse(all));
  }

  /** Renews the estimates, at most once a second. */
  private void recount(Instant now) {
    if (now.isBefore(recountAt)) {
      return;
    }
    recountAt = now.plusSeconds(1);
    counts.clear();
    total = 0;
    double listenedMillis = Math.max(1_000, Duration.between(completeSince, now).toMillis());
    for (KnownPeer known : peers.values()) {
      Announcement latest = known.announcement();
      double weight =
          latest.isOfLargeNetwork() && !known.self()
              ? Math.max(1, latest.interval().toMillis() / listenedMillis)
              : 1;
      total += weight;
      latest.workTypes().forEach(type -> counts.merge(type, weight, Double::sum));
    }
  }

  synchronized int size() {
    return peers.size();
  }

  private void forgetSilent(Instant now) {
    Instant oldest = now.minus(timeToLive);
    peers.values().stream()
        .takeWhile(known -> known.lastSeen().isBefore(oldest))
        .filter(known -> isSilent(known, now))
        .map(known -> known.announcement().peer())
        .toList()
        .forEach(this::remove);
  }

  private boolean isSilent(KnownPeer known, Instant now) {
    long life =
        timeToLive.toMillis()
            * known.announcement().interval().toMillis()
            / Announcement.MIN_INTERVAL.toMillis();
    return known.lastSeen().plusMillis(life).isBefore(now);
  }
}
