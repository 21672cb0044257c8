package io.grapevine.coordination.directory;

import io.grapevine.job.selection.Attributes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the names and last-seen times of all peers, including offline ones. Each peer chooses
 * its own name, so a name is no proof of identity and must not be used for authorization.
 * Thread-safe.
 */
public final class PeerNames {
  /**
   * Maximum number of known peers. Departed peers have a separate limit of the same size. The peer
   * that has been silent longest is evicted first.
   */
  public static final int MAX_SIZE = 10_000;

  /**
   * How often a peer's last-seen time is persisted. After a crash, the stored time can be this much
   * out of date.
   */
  private static final Duration STORE_INTERVAL = Duration.ofMinutes(10);

  private final PeerId self;
  private final String own;
  private final Archive archive;

  /** The known peers, with the least recently announced one first. */
  private final LinkedHashMap<PeerId, Known> names = new LinkedHashMap<>();

  /**
   * The names of departed peers, which job histories still display. They are stored separately, so
   * that a pool's many short-lived workers cannot evict a member that is merely offline.
   */
  private final LinkedHashMap<PeerId, String> departed = new LinkedHashMap<>();

  /**
   * Each peer's {@code pool} attribute, if it has one. It is persisted because it determines who
   * receives rewards.
   */
  private final Map<PeerId, String> pools = new BoundedMap<>(MAX_SIZE);

  /** How many announced peers have each name. */
  private final Map<String, Integer> counts = new HashMap<>();

  /**
   * @param isHeard whether the peer has announced itself since this process started. Only such
   *     peers count as duplicates of a name. Otherwise a reinstalled machine would clash with its
   *     own old identity.
   */
  private record Known(Entry latest, Entry stored, boolean isHeard) {
    String name() {
      return latest.name();
    }
  }

  /**
   * The persisted record of a peer.
   *
   * @param lastSeen when its latest announcement was received, or null if unknown
   * @param hasDeparted whether the peer is not expected back
   */
  public record Entry(String name, @Nullable Instant lastSeen, boolean hasDeparted) {}

  /**
   * Persists peer names across restarts. Must not block for long. Failed writes are not retried.
   */
  public interface Archive {

    /** All stored names, the oldest first. */
    Map<PeerId, Entry> load();

    /** Reads one name; empty if there is none, or if it cannot be read. */
    Optional<String> find(PeerId peer);

    /** Stores a peer's entry, replacing any previous one. */
    void keep(PeerId peer, Entry entry);

    /** Loads the pool name of each peer that has one, oldest first. */
    Map<PeerId, String> loadPools();

    /** Stores a peer's pool name. An empty string means that it is in no pool. */
    void keepPool(PeerId peer, String pool);

    /** Deletes a peer's entry. */
    void remove(PeerId peer);
  }

  /**
   * Reads the stored names.
   *
   * @param own the name of this peer
   */
  public PeerNames(PeerId self, String own, Archive archive) {
    this.self = self;
    this.own = own;
    this.archive = archive;
    archive.load().forEach(this::restore);
    pools.putAll(archive.loadPools());
    heard(self, own, null);
  }

  private void restore(PeerId peer, Entry entry) {
    if (entry.hasDeparted()) {
      addDeparted(peer, entry.name());
    } else {
      names.put(peer, new Known(entry, entry, false));
    }
  }

  /** The name of this peer. */
  public String own() {
    return own;
  }

  /** The latest name of a peer; empty if it is unknown. */
  public synchronized Optional<String> find(PeerId peer) {
    Known known = names.get(peer);
    return Optional.ofNullable(known == null ? departed.get(peer) : known.name());
  }

  /**
   * Like {@link #find}, but reads the archive if the peer is unknown. Requesters that share a store
   * display each other's jobs, so a job's worker may be known only to another requester.
   */
  public Optional<String> lookUp(PeerId peer) {
    return find(peer).or(() -> archive.find(peer));
  }

  /** When a peer last announced itself, possibly before this process started; empty if unknown. */
  public synchronized Optional<Instant> lastSeen(PeerId peer) {
    return Optional.ofNullable(names.get(peer)).map(known -> known.latest().lastSeen());
  }

  /**
   * Returns the peers with this name that have announced themselves since this process started. If
   * there are none, it returns the remembered peers with this name.
   */
  public synchronized List<PeerId> peersNamed(String name) {
    boolean isHeard = counts.containsKey(name);
    List<PeerId> found = new ArrayList<>();
    names.forEach(
        (peer, known) -> {
          if (known.name().equals(name) && known.isHeard() == isHeard) {
            found.add(peer);
          }
        });
    return found;
  }

  /** This peer's id. */
  public PeerId self() {
    return self;
  }

  /** All known peers, including offline ones. */
  public synchronized List<PeerId> peers() {
    return List.copyOf(names.keySet());
  }

  /**
   * Returns a peer's label for log lines. This is its name, followed by its short id if the name is
   * ambiguous, or the short id alone if the name is unknown.
   */
  public synchronized String label(PeerId peer) {
    Known known = names.get(peer);
    if (known == null) {
      return peer.toShortString();
    }
    int others = counts.getOrDefault(known.name(), 0) - (known.isHeard() ? 1 : 0);
    return others > 0 ? known.name() + " (" + peer.toShortString() + ")" : known.name();
  }

  /**
   * Records the name that a peer has announced.
   *
   * @param name the announced name, or empty if the peer has none
   */
  public synchronized void heard(PeerId peer, String name, @Nullable Instant at) {
    if (name.isEmpty()) {
      return;
    }
    departed.remove(peer);
    Known before = forget(peer);
    Entry latest = new Entry(name, peer.equals(self) ? null : at, false);
    Entry stored = before == null ? new Entry("", null, false) : before.stored();
    names.put(peer, new Known(latest, stored, true));
    counts.merge(name, 1, Integer::sum);
    if (!stored.name().equals(name) || isWorthStoring(latest.lastSeen(), stored.lastSeen())) {
      store(peer);
    }
    if (names.size() > MAX_SIZE) {
      names.keySet().stream()
          .filter(known -> !known.equals(self))
          .findFirst()
          .ifPresent(this::remove);
    }
  }

  /**
   * Records the {@code pool} attribute of a bid, unless the worker's pool is known. Bids are not
   * rate-limited like announcements, so a flood of bids must not cause writes.
   */
  public synchronized void heardBid(PeerId worker, Attributes attributes) {
    if (poolOf(worker).isEmpty()) {
      heardAttributes(worker, attributes);
    }
  }

  /** Records the {@code pool} attribute of an announcement. Other attributes are ignored. */
  public synchronized void heardAttributes(PeerId peer, Attributes attributes) {
    String pool = attributes.find("pool").orElse("");
    if (!pool.equals(poolOf(peer))) {
      pools.put(peer, pool);
      archive.keepPool(peer, pool);
    }
  }

  /** The pool that a peer last reported, even if the peer has left, or an empty string if none. */
  public synchronized String poolOf(PeerId peer) {
    return pools.getOrDefault(peer, "");
  }

  /**
   * Marks a peer as permanently gone. It is no longer listed, but its name can still be looked up.
   */
  public synchronized void departed(PeerId peer) {
    Known known = forget(peer);
    if (known != null) {
      archive.keep(peer, new Entry(known.name(), known.latest().lastSeen(), true));
      addDeparted(peer, known.name());
    }
  }

  private void addDeparted(PeerId peer, String name) {
    departed.put(peer, name);
    if (departed.size() > MAX_SIZE) {
      archive.remove(departed.pollFirstEntry().getKey());
    }
  }

  private void remove(PeerId peer) {
    if (forget(peer) != null) {
      archive.remove(peer);
    }
  }

  private static boolean isWorthStoring(@Nullable Instant seen, @Nullable Instant stored) {
    return seen != null
        && (stored == null || Duration.between(stored, seen).abs().compareTo(STORE_INTERVAL) > 0);
  }

  /** Persists a peer's latest entry now, for example because no further announcement may come. */
  public synchronized void store(PeerId peer) {
    Known known = names.get(peer);
    if (known != null && !known.latest().equals(known.stored())) {
      archive.keep(peer, known.latest());
      names.put(peer, new Known(known.latest(), known.latest(), known.isHeard()));
    }
  }

  private @Nullable Known forget(PeerId peer) {
    Known known = names.remove(peer);
    if (known != null && known.isHeard()) {
      counts.computeIfPresent(known.name(), (_, count) -> count == 1 ? null : count - 1);
    }
    return known;
  }
}
