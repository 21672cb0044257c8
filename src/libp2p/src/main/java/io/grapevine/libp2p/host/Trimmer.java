package io.grapevine.libp2p.host;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * Closes the least useful connections when there are too many. A trimmed connection accepts no new
 * streams, and closes after its last stream or a timeout. Protected peers are exempt, and preferred
 * peers are trimmed last.
 */
final class Trimmer {
  private static final Comparator<Candidate<?>> LEAST_USEFUL_FIRST =
      Comparator.<Candidate<?>, Boolean>comparing(Candidate::preferred)
          .thenComparing(candidate -> candidate.streams() > 0)
          .thenComparing(Candidate::idleNanos, Comparator.reverseOrder());

  private final HostConfig.Trimming config;
  private final Refusals refusals;

  /** Needs no size limit, because only the application adds entries. */
  private final Set<Protection> protections = ConcurrentHashMap.newKeySet();

  private final List<Supplier<Set<PeerId>>> preferences = new CopyOnWriteArrayList<>();

  /**
   * A connection that may be closed.
   *
   * @param spared whether its peer is protected, or it is still within the grace period
   * @param idleNanos the time since a stream was opened on it
   */
  record Candidate<T>(
      T connection, boolean spared, boolean preferred, int streams, long idleNanos) {}

  /** A peer, and one reason to keep its connections. */
  private record Protection(PeerId peer, String tag) {}

  Trimmer(HostConfig.Trimming config, Refusals refusals) {
    this.config = config;
    this.refusals = refusals;
  }

  void protect(PeerId peer, String tag) {
    protections.add(new Protection(peer, tag));
  }

  void unprotect(PeerId peer, String tag) {
    protections.remove(new Protection(peer, tag));
  }

  boolean isProtected(PeerId peer) {
    return protections.stream().anyMatch(protection -> protection.peer().equals(peer));
  }

  void prefer(Supplier<Set<PeerId>> peers) {
    preferences.add(peers);
  }

  void trim(List<PeerLink> all) {
    List<PeerLink> kept = all.stream().filter(link -> !link.isDraining()).toList();
    if (kept.size() <= config.above()) {
      return;
    }
    Set<PeerId> preferred = new HashSet<>();
    preferences.forEach(peers -> preferred.addAll(peers.get()));
    List<Candidate<PeerLink>> candidates =
        kept.stream().map(link -> candidate(link, preferred)).toList();
    for (PeerLink link : leastUseful(candidates, kept.size() - config.downTo())) {
      if (link.drain()) {
        refusals.refused(
            HostRefusal.TRIMMED,
            "%s connections are open, so the little-used one to %s is being closed"
                .formatted(kept.size(), link.peer()));
      }
    }
  }

  private Candidate<PeerLink> candidate(PeerLink link, Set<PeerId> preferred) {
    boolean young = link.connection().age().compareTo(config.grace()) < 0;
    return new Candidate<>(
        link,
        young || isProtected(link.peer()),
        preferred.contains(link.peer()),
        link.connection().streamCount(),
        link.connection().idleNanos());
  }

  /**
   * Chooses up to {@code count} connections: first those without streams, then those with streams,
   * and finally those of preferred peers. Within each group, the connection that has been idle
   * longest comes first.
   */
  static <T> List<T> leastUseful(Collection<Candidate<T>> candidates, int count) {
    return candidates.stream()
        .filter(candidate -> !candidate.spared())
        .sorted(LEAST_USEFUL_FIRST)
        .limit(count)
        .map(Candidate::connection)
        .toList();
  }
}
