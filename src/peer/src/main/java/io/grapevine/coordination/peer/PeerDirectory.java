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
 * The peers that have announced themselves recently and have not disconnected since. Thread-safe.
 * It must not be trusted for decisions, because an attacker can announce many identities.
 *
 * <p>In a large network the directory holds only a sample of the peers, because it is full or has
 * not yet listened for a full announcement interval. It therefore estimates peer counts. For
 * example, if it holds all announcements from the last 20 s, a peer that announces every 600 s is
 * counted as 30 peers.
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

  /** The disconnect time of each known peer that has not reconnected since. */
  private final Map<PeerId, Instant> disconnected = new HashMap<>();

  /** The start of the period for which the directory holds every announcement received. */
  private Instant completeSince = Instant.EPOCH;

  /** The estimated number of peers per work type. */
  private final Map<WorkType, Double> counts = new HashMap<>();

  private double total;
  private Instant recountAt = Instant.MIN;

  /**
   * @param names the persistent name registry, which retains a peer's name after it leaves the
   *     directory
   * @param maxSize the maximum number of peers. The peer that has been silent longest is evicted
   *     first, but never the local peer
   * @param timeToLive how long a silent peer is remembered. It is scaled up for a peer that
   *     announces less often than the minimum interval
   * @param wallOffset supplies the offset that converts this class's monotonic times to the
   *     wall-clock times stored with the names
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

  /** Adds or updates a peer. Returns true if it was not listed before. */
  synchronized boolean heard(Announcement announcement, Instant now) {
    PeerId peer = announcement.peer();
    names.heard(peer, announcement.name(), now.plus(wallOffset.get()));
    names.heardAttributes(peer, announcement.attributes());
    forgetSilent(now);
    boolean isNew = !isListed(peer, now);
    if (isNew) {
      // Treat an announcement as proof that the peer is back only once the grace period is over.
      // One that arrives sooner may have been sent before the disconnect.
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

  /** Records that a peer has reconnected. */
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

  /** All listed peers, sorted by id. */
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
   * Whether any peer announces the given work type and has attributes that meet the given
   * requirements.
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

  /**
   * The interval at which this peer should announce itself, given the work types that it offers.
   */
  synchronized Duration interval(Set<WorkType> types, Instant now) {
    recount(now);
    int all = (int) Math.round(total);
    return Announcement.intervalAmong(
        all, types.stream().mapToInt(type -> capable(type, now)).min().orElse(all));
  }

  /** Recomputes the estimates, at most once a second. */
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
