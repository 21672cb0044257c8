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
 * @param workTypes what the peer does at the moment; empty for a peer without a worker
 * @param load the load of the peer's worker, or null if it has no worker
 * @param version the version of its software
 * @param attributes the attributes of the machine, such as its processors and its memory
 * @param interval the mean time between its announcements, see {@link #intervalAmong}
 * @param pausedFor the rest of the time for which its owner has paused it; zero if it is not paused
 * @param capabilities the optional parts of the protocol that the peer has, among them unknown ones
 * @param obstacles the types that a fault keeps the peer from doing, each with the reason
 */
public record Announcement(
    PeerId peer,
    String name,
    SortedSet<WorkType> workTypes,
    @Nullable Load load,
    String version,
    Attributes attributes,
    Duration interval,
    Duration pausedFor,
    List<String> capabilities,
    Map<WorkType, String> obstacles) {
  /** The capability of a peer that subscribes to the outcomes, and serves its ledger. */
  public static final String LEDGER = "ledger";

  /** The maximum length of a peer's name. */
  public static final int MAX_NAME_LENGTH = 63;

  /** The interval in a network of up to 50 peers. */
  public static final Duration MIN_INTERVAL = Duration.ofSeconds(10);

  /** The maximum interval, which is reached in a network of 9 000 peers. */
  public static final Duration MAX_INTERVAL = Duration.ofMinutes(30);

  /** The target time between consecutive announcements across the whole network. */
  private static final Duration NETWORK_GAP = Duration.ofMillis(200);

  /** The longest time between two announcements of a work type that several peers have. */
  private static final Duration TYPE_GAP = Duration.ofSeconds(5);

  /** Copies the collections, and brings the interval into its range. */
  public Announcement {
    workTypes = Collections.unmodifiableSortedSet(new TreeSet<>(workTypes));
    obstacles = Collections.unmodifiableMap(new TreeMap<>(obstacles));
    capabilities = List.copyOf(capabilities);
    interval = inRange(interval.toMillis());
  }

  /**
   * The interval at which a peer announces itself. Every peer hears every announcement, so the
   * interval grows with the network, as that of RTCP does (RFC 3550, section 6.2): all peers
   * together send five a second. A peer with a rare work type sends more often, because requesters
   * find the workers of a type by their announcements.
   *
   * @param peers the size of the network
   * @param alike the number of peers that have the rarest work type of this peer
   */
  public static Duration intervalAmong(int peers, int alike) {
    return inRange(Math.min(NETWORK_GAP.toMillis() * peers, TYPE_GAP.toMillis() * alike));
  }

  private static Duration inRange(long millis) {
    return Duration.ofMillis(Math.clamp(millis, MIN_INTERVAL.toMillis(), MAX_INTERVAL.toMillis()));
  }

  /** Whether the peer announces itself less often than in a small network. */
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

  /** Returns this announcement with these capabilities in place of its own. */
  public Announcement withCapabilities(List<String> others) {
    return new Announcement(
        peer, name, workTypes, load, version, attributes, interval, pausedFor, others, obstacles);
  }

  /** Returns this announcement without capabilities, and with only some of its types. */
  public Announcement onlyAsWorkerOf(Predicate<WorkType> isKept) {
    SortedSet<WorkType> types = new TreeSet<>(workTypes);
    Map<WorkType, String> faults = new TreeMap<>(obstacles);
    types.removeIf(isKept.negate());
    faults.keySet().removeIf(isKept.negate());
    return new Announcement(
        peer, name, types, load, version, attributes, interval, pausedFor, List.of(), faults);
  }
}
