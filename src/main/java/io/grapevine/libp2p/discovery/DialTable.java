package io.grapevine.libp2p.discovery;

import io.grapevine.libp2p.discovery.LocalPeer.Connected;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which candidates to dial and when. It has no clock, thread or socket. For one caller at a
 * time.
 *
 * <p>Candidates are dialled while fewer peers than wanted are connected, in the order of their
 * {@link Source} and at random within one source, so that a thousand peers behind one name do not
 * all dial the same twenty. Configured addresses are always dialled. Each candidate has its own
 * back-off.
 */
final class DialTable {
  /** Time after which a candidate is removed if no source offers it again; configured ones stay. */
  static final Duration FORGET_AFTER = Duration.ofMinutes(10);

  /** Pause after a dial that reached a peer of another network. */
  static final Duration FOREIGN_PAUSE = Duration.ofMinutes(10);

  /** Most addresses kept of one candidate; the latest ones win. */
  static final int ADDRESSES_MAX = 8;

  /** How long the peer that answered at an address is assumed to be still there. */
  static final Duration ANSWER_TRUST = Duration.ofMinutes(5);

  /** A connection that ends sooner counts as a failure, so that flapping slows down. */
  static final Duration STABLE_AFTER = Duration.ofSeconds(30);

  private final DiscoveryConfig config;
  private final PeerId self;
  private final RandomGenerator random;
  private final Map<Target, Entry> entries = new LinkedHashMap<>();

  private static final class Entry {
    private DialCandidate candidate;
    private Instant lastOffered;
    private Instant dueAt;
    private boolean inFlight;
    private int failures;
    private @Nullable PeerId answered;
    private Instant answeredAt = Instant.EPOCH;

    Entry(DialCandidate candidate, Instant now) {
      this.candidate = candidate;
      lastOffered = now;
      dueAt = now;
    }

    Source source() {
      return candidate.source();
    }

    void offered(DialCandidate again, Instant now) {
      lastOffered = now;
      LinkedHashSet<Multiaddr> addresses = new LinkedHashSet<>(again.addresses());
      addresses.addAll(candidate.addresses());
      candidate =
          new DialCandidate(
              candidate.target(),
              addresses.stream().limit(ADDRESSES_MAX).toList(),
              again.source().compareTo(source()) < 0 ? again.source() : source());
    }

    boolean isDue(Instant now) {
      return !inFlight && !now.isBefore(dueAt);
    }

    /** Whether the peer behind this candidate is connected, or is this host. */
    boolean isConnected(Connected connected, Instant now) {
      return switch (candidate.target()) {
        case Target.ToPeer(PeerId peer) -> connected.peers().contains(peer);
        case Target.ToAddress(Multiaddr address) -> {
          PeerId peer = answered;
          yield connected.places().contains(address)
              || (peer != null
                  && now.isBefore(answeredAt.plus(ANSWER_TRUST))
                  && (peer.equals(connected.self()) || connected.peers().contains(peer)));
        }
      };
    }

    boolean isBehind(PeerId peer) {
      return switch (candidate.target()) {
        case Target.ToPeer(PeerId wanted) -> wanted.equals(peer);
        case Target.ToAddress ignored -> answered != null && answered.equals(peer);
      };
    }
  }

  DialTable(DiscoveryConfig config, PeerId self, RandomGenerator random) {
    this.config = config;
    this.self = self;
    this.random = random;
  }

  /** Adds or refreshes a candidate. A full table keeps the better ones. */
  void offer(DialCandidate candidate, Instant now) {
    if (candidate.addresses().isEmpty()) {
      return;
    }
    if (candidate.target().equals(new Target.ToPeer(self))) {
      // Perhaps another process with a copy of this host's key, which the handshake detects.
      for (Multiaddr address : candidate.addresses()) {
        offer(
            new DialCandidate(new Target.ToAddress(address), List.of(address), candidate.source()),
            now);
      }
      return;
    }
    Entry entry = entries.get(candidate.target());
    if (entry != null) {
      entry.offered(candidate, now);
    } else if (entries.size() < config.candidatesMax() || makeRoom(candidate.source())) {
      entries.put(candidate.target(), new Entry(candidate, now));
    }
  }

  /** The candidates to dial now. Each counts as running until its result is recorded. */
  List<DialCandidate> due(Connected connected, Instant now) {
    removeStale(now);
    Set<Multiaddr> placesUnderWay = new HashSet<>();
    int underWay = 0;
    for (Entry entry : entries.values()) {
      if (entry.inFlight) {
        underWay++;
        placesUnderWay.addAll(entry.candidate.addresses());
      }
    }
    int wanted = config.connectionsTarget() - connected.peers().size() - underWay;
    List<DialCandidate> dials = new ArrayList<>();
    for (Entry entry : inOrder()) {
      List<Multiaddr> addresses = entry.candidate.addresses();
      boolean hasRoom = underWay + dials.size() < config.dialsMax();
      boolean isWanted = entry.source() == Source.BOOTSTRAP || dials.size() < wanted;
      if (hasRoom
          && isWanted
          && entry.isDue(now)
          && !entry.isConnected(connected, now)
          // The same peer may be offered by address and by id: one dial of a place is enough.
          && Collections.disjoint(placesUnderWay, addresses)) {
        entry.inFlight = true;
        dials.add(entry.candidate);
        placesUnderWay.addAll(addresses);
      }
    }
    return dials;
  }

  /** Records that a peer answered, perhaps this host itself. */
  void succeeded(Target target, PeerId answered, Instant now) {
    Entry entry = entries.get(target);
    if (entry != null) {
      entry.inFlight = false;
      entry.answered = answered;
      entry.answeredAt = now;
      entry.dueAt = now.plus(config.backoff().initial());
    }
  }

  /** Records a failed dial; returns the number of failures in a row. */
  int failed(Target target, Instant now) {
    Entry entry = entries.get(target);
    if (entry == null) {
      return 1;
    }
    entry.inFlight = false;
    entry.failures++;
    pause(entry, now);
    return entry.failures;
  }

  /**
   * Records that a peer of another network answered. It may become a member one day; a configured
   * one probably gets its new key at this moment.
   */
  void foreign(Target target, Instant now) {
    failed(target, now);
    Entry entry = entries.get(target);
    if (entry != null && entry.source().compareTo(Source.DNS) > 0) {
      entry.dueAt = now.plus(FOREIGN_PAUSE);
    }
  }

  /** Records that a peer is no longer connected, so that it is dialled again after a pause. */
  void disconnected(PeerId peer, Instant now) {
    for (Entry entry : entries.values()) {
      if (entry.isBehind(peer)) {
        boolean wasStable = !now.isBefore(entry.answeredAt.plus(STABLE_AFTER));
        entry.failures = wasStable ? 0 : entry.failures + 1;
        pause(entry, now);
      }
    }
  }

  /**
   * When the next pause ends. A candidate that is due and was not dialled waits for room; room
   * comes with an event, not with time.
   */
  Optional<Instant> nextDue(Connected connected, Instant now) {
    return entries.values().stream()
        .filter(entry -> !entry.inFlight && !entry.isConnected(connected, now))
        .map(entry -> entry.dueAt)
        .filter(now::isBefore)
        .min(Comparator.naturalOrder());
  }

  int size() {
    return entries.size();
  }

  private List<Entry> inOrder() {
    List<Entry> order = new ArrayList<>(entries.values());
    Collections.shuffle(order, Random.from(random));
    order.sort(Comparator.comparing(Entry::source));
    return order;
  }

  private void pause(Entry entry, Instant now) {
    entry.dueAt = now.plus(config.backoff().delay(entry.failures, random));
  }

  private void removeStale(Instant now) {
    entries
        .values()
        .removeIf(
            entry ->
                entry.source() != Source.BOOTSTRAP
                    && !entry.inFlight
                    && entry.lastOffered.plus(FORGET_AFTER).isBefore(now));
  }

  /** Removes the worst candidate that has failed and is no better than the new one. */
  private boolean makeRoom(Source newcomer) {
    Optional<Entry> worst =
        entries.values().stream()
            .filter(entry -> !entry.inFlight && entry.failures > 0)
            .filter(entry -> entry.source().compareTo(newcomer) >= 0)
            .max(
                Comparator.comparing(Entry::source)
                    .thenComparingInt(entry -> entry.failures)
                    .thenComparing(entry -> entry.lastOffered, Comparator.reverseOrder()));
    worst.ifPresent(entry -> entries.remove(entry.candidate.target()));
    return worst.isPresent();
  }
}
