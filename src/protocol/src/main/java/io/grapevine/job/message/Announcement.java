package io.grapevine.job.message;

import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The message in which a peer periodically describes itself to all others. It feeds the peer
 * directory, but jobs are awarded on bids, not on announcements.
 *
 * @param name the name of the peer, see {@link #isName}; empty if it has none. Not verified, and
 *     not unique
 * @param workTypes the work types that the peer currently accepts; empty for a peer without a
 *     worker
 * @param load the load of the peer's worker, or null if it has no worker
 * @param version the version of its software
 * @param attributes the attributes of the machine, such as its processors and its memory
 * @param interval the mean time between its announcements, see {@link #intervalAmong}
 * @param code the user code that the peer's worker runs
 * @param capabilities the optional protocol features that the peer supports, possibly including
 *     unknown ones
 * @param obstacles the work types that the peer cannot run because of a fault, each with the reason
 */
public record Announcement(
    PeerId peer,
    String name,
    SortedSet<WorkType> workTypes,
    @Nullable Load load,
    String version,
    Attributes attributes,
    Duration interval,
    Code code,
    List<String> capabilities,
    Map<WorkType, String> obstacles) {
  /** The capability of a peer that subscribes to outcomes and serves its ledger. */
  public static final String LEDGER = "ledger";

  /** The maximum length of a peer's name. */
  public static final int MAX_NAME_LENGTH = 63;

  /** The maximum number of work types that one peer can offer. */
  public static final int MAX_WORK_TYPES = 256;

  /** The interval in a network of up to 50 peers. */
  public static final Duration MIN_INTERVAL = Duration.ofSeconds(10);

  /** The maximum interval, which is reached in a network of 9 000 peers. */
  public static final Duration MAX_INTERVAL = Duration.ofMinutes(30);

  /** The target time between consecutive announcements across the whole network. */
  private static final Duration NETWORK_GAP = Duration.ofMillis(200);

  /**
   * The target for the longest gap between two announcements of the same work type, across all
   * peers that support it.
   */
  private static final Duration TYPE_GAP = Duration.ofSeconds(5);

  /**
   * The user code that a worker runs, for display only.
   *
   * @param version its version, or null if that is unknown
   * @param reloadFailure the error if the worker could not load a newer version, otherwise null
   */
  public record Code(@Nullable String version, @Nullable String reloadFailure) {
    public static final Code NONE = new Code(null, null);
  }

  /** Copies the collections, and clamps the interval to its range. */
  public Announcement {
    workTypes = Collections.unmodifiableSortedSet(new TreeSet<>(workTypes));
    obstacles = Collections.unmodifiableMap(new TreeMap<>(obstacles));
    capabilities = List.copyOf(capabilities);
    interval = inRange(interval.toMillis());
  }

  /**
   * Returns the interval at which a peer announces itself. Every peer receives every announcement,
   * so the interval grows with the network size, as in RTCP (RFC 3550, section 6.2): all peers
   * together send five per second. A peer with a rare work type announces more often, because
   * requesters discover the workers of a type through their announcements.
   *
   * @param peers the size of the network
   * @param alike the number of peers that support this peer's rarest work type
   */
  public static Duration intervalAmong(int peers, int alike) {
    return inRange(Math.min(NETWORK_GAP.toMillis() * peers, TYPE_GAP.toMillis() * alike));
  }

  private static Duration inRange(long millis) {
    return Duration.ofMillis(Math.clamp(millis, MIN_INTERVAL.toMillis(), MAX_INTERVAL.toMillis()));
  }

  /**
   * Whether the peer is in a large network, as shown by an interval above {@link #MIN_INTERVAL}.
   */
  public boolean isOfLargeNetwork() {
    return interval.compareTo(MIN_INTERVAL) > 0;
  }

  /**
   * Whether a peer can have this name: 1 to {@value #MAX_NAME_LENGTH} printable ASCII characters,
   * without a space at either end.
   */
  public static boolean isName(String text) {
    return !text.isEmpty()
        && text.length() <= MAX_NAME_LENGTH
        && text.equals(text.strip())
        && text.chars().allMatch(character -> character >= ' ' && character <= '~');
  }

  /** Returns a copy with the given capabilities. */
  public Announcement withCapabilities(List<String> others) {
    return new Announcement(
        peer, name, workTypes, load, version, attributes, interval, code, others, obstacles);
  }

  /** Returns a copy that has no capabilities, and only the work types that match the predicate. */
  public Announcement onlyAsWorkerOf(Predicate<WorkType> isKept) {
    SortedSet<WorkType> types = new TreeSet<>(workTypes);
    Map<WorkType, String> faults = new TreeMap<>(obstacles);
    types.removeIf(isKept.negate());
    faults.keySet().removeIf(isKept.negate());
    return new Announcement(
        peer, name, types, load, version, attributes, interval, code, List.of(), faults);
  }
}
