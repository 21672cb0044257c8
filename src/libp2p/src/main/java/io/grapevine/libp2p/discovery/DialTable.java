package io.grapevine.libp2p.discovery;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.SourceAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which candidates to dial and when. It has no clock, thread or socket. For one caller at a
 * time.
 *
 * <p>Configured addresses are always dialled. Announced peers are dialled while a wanted topic has
 * too few subscribers, and all others while the host has too few peers. So a large network does not
 * become a full mesh. The choice is random, so that a thousand peers do not dial the same twenty.
 *
 * <p>Each {@link Source} has its own entries and limits. So a flood from one source displaces no
 * other, and an address never gains the trust of another source.
 */
final class DialTable {
  /** Connected peers from which on names, the local network and former peers lead to no dial. */
  static final int PEERS_WANTED = 20;

  /**
   * Connected peers of each wanted topic, and in all, from which on no announced peer is dialled.
   */
  static final int SUBSCRIBERS_WANTED = 6;

  /**
   * Subscribers of a topic that this host has dialled itself. All others may belong to one
   * attacker. Gossip has D_out for the same reason.
   */
  static final int MIN_OUTBOUND = 2;

  /** Dials of one source at a time. */
  static final int MAX_DIALS = 8;

  /** Candidates of one source. */
  static final int MAX_CANDIDATES = 4_096;

  /** Most addresses kept of one candidate; the latest ones win. */
  static final int MAX_ADDRESSES = 8;

  /** Pause after a dial that reached a peer of another network. */
  static final Duration FOREIGN_PAUSE = Duration.ofMinutes(10);

  /** How long the peer that answered at an address is assumed to be still there. */
  static final Duration ANSWER_TRUST = Duration.ofMinutes(5);

  /** A connection that ends sooner counts as a failure, so that flapping slows down. */
  static final Duration STABLE_AFTER = Duration.ofSeconds(30);

  /** Shortest time between two new peer records that clear the failures. */
  private static final Duration CLEARED_EVERY = Duration.ofMinutes(1);

  /** One announced peer is dialled each second on average, and this many at once after a pause. */
  private static final int ANNOUNCED_BURST = 15;

  private final PeerId self;
  private final int maxPeers;
  private final RandomGenerator random;

  /** Within a source, the entry with the oldest offer comes first. */
  private final Map<Source, SequencedMap<Target, Entry>> entries = new EnumMap<>(Source.class);

  private final Set<Entry> running = new LinkedHashSet<>();
  private Instant announcedDueAt = Instant.MIN;

  /**
   * The connections of the host at one moment.
   *
   * @param peers all connected peers, each mapped to whether this host dialled one of its
   *     connections
   * @param places addresses that need no dial, because it is known which peer listens there: the
   *     host itself, or a connected peer that states the address and connects from its IP address
   * @param subscribers the subscribers of each wanted topic
   */
  record Connected(
      Map<PeerId, Boolean> peers, Set<Multiaddr> places, Map<String, Set<PeerId>> subscribers) {}

  private final class Entry {
    private DialCandidate candidate;
    private Instant offeredAt = Instant.MIN;
    private Instant dueAt = Instant.MIN;
    private Instant clearedAt = Instant.MIN;
    private int failures;
    private @Nullable Instant connectedAt;
    private @Nullable PeerId answered;
    private Instant answeredAt = Instant.MIN;

    Entry(DialCandidate candidate) {
      this.candidate = candidate;
    }

    /** Updates the addresses; true if a new peer record has ended the pause. */
    boolean renew(DialCandidate next, Instant now) {
      offeredAt = now;
      boolean isNewer = next.sequence() > candidate.sequence();
      if (isNewer) {
        candidate = next;
      } else if (next.sequence() == candidate.sequence() && !next.equals(candidate)) {
        Set<Multiaddr> both = new LinkedHashSet<>(next.addresses());
        both.addAll(candidate.addresses());
        candidate = next.at(next.target(), both.stream().limit(MAX_ADDRESSES).toList());
      }
      if (!isNewer || now.isBefore(clearedAt.plus(CLEARED_EVERY))) {
        return false;
      }
      clearedAt = now;
      failures = 0;
      dueAt = now;
      return true;
    }

    /** Starts a pause if the connection has ended. */
    void observe(Connected connected, Instant now) {
      if (isConnected(connected, now)) {
        connectedAt = connectedAt == null ? now : connectedAt;
      } else if (connectedAt != null) {
        failures = now.isBefore(connectedAt.plus(STABLE_AFTER)) ? failures + 1 : 0;
        connectedAt = null;
        pause(now);
      }
    }

    /** Whether the peer behind this candidate is connected, or is this host. */
    private boolean isConnected(Connected connected, Instant now) {
      return switch (candidate.target()) {
        case Target.ToPeer(PeerId peer) -> connected.peers().containsKey(peer);
        case Target.ToAddress(Multiaddr address) ->
            connected.places().contains(address)
                || (answered != null
                    && now.isBefore(answeredAt.plus(ANSWER_TRUST))
                    && (self.equals(answered) || connected.peers().containsKey(answered)));
      };
    }

    /** The pause is random, so that peers that lost the same network do not return in step. */
    void pause(Instant now) {
      long longest = candidate.source().pause(failures).toMillis();
      dueAt = now.plusMillis(random.nextLong(longest / 2, longest + 1));
    }

    boolean isIdle() {
      return connectedAt == null && !running.contains(this);
    }

    boolean isStale(Instant now) {
      return candidate.source() != Source.BOOTSTRAP
          && !now.isBefore(offeredAt.plus(candidate.source().life()))
          && !running.contains(this);
    }
  }

  /**
   * @param maxPeers the number of connected peers at or above which only configured addresses are
   *     dialled
   */
  DialTable(PeerId self, int maxPeers, RandomGenerator random) {
    this.self = self;
    this.maxPeers = maxPeers;
    this.random = random;
  }

  /**
   * Adds or refreshes a candidate. A full source loses its oldest idle one.
   *
   * @return whether this may lead to a dial
   */
  boolean offer(DialCandidate candidate, Instant now) {
    boolean isSelf = candidate.target().equals(new Target.ToPeer(self));
    if (candidate.addresses().isEmpty() || (isSelf && candidate.source() == Source.ANNOUNCED)) {
      return false;
    }
    if (isSelf) {
      // Perhaps another process with a copy of this host's key, which the handshake detects.
      for (Multiaddr address : candidate.addresses()) {
        offer(candidate.at(new Target.ToAddress(address), List.of(address)), now);
      }
      return true;
    }
    SequencedMap<Target, Entry> ofSource = entries(candidate.source());
    Entry known = ofSource.get(candidate.target());
    Entry entry = known == null ? new Entry(candidate) : known;
    ofSource.putLast(candidate.target(), entry);
    if (ofSource.size() > MAX_CANDIDATES) {
      ofSource.values().stream()
          .filter(Entry::isIdle)
          .findFirst()
          .ifPresent(oldest -> ofSource.remove(oldest.candidate.target()));
    }
    return entry.renew(candidate, now) || known == null;
  }

  /** The candidates to dial now. Each counts as running until its result is recorded. */
  List<DialCandidate> due(Connected connected, Instant now) {
    List<DialCandidate> dials = new ArrayList<>();
    for (Source source : Source.values()) {
      entries(source).values().removeIf(entry -> entry.isStale(now));
      entries(source).values().forEach(entry -> entry.observe(connected, now));
      while (running(one -> one.source() == source) < MAX_DIALS) {
        Optional<Entry> next = next(source, connected, now);
        if (next.isEmpty()) {
          break;
        }
        running.add(next.get());
        dials.add(next.get().candidate);
      }
    }
    return dials;
  }

  /** Records that a peer answered, perhaps this host itself. */
  void succeeded(DialCandidate candidate, PeerId answered, Instant now) {
    Entry entry = ended(candidate);
    entry.answered = answered;
    entry.answeredAt = now;
    entry.connectedAt = now;
  }

  /** Ends all pauses. A connection that has just ended does not count as a failure. */
  void resume() {
    for (SequencedMap<Target, Entry> ofSource : entries.values()) {
      for (Entry entry : ofSource.values()) {
        entry.failures = 0;
        entry.connectedAt = null;
        entry.dueAt = Instant.MIN;
      }
    }
  }

  /** Records a failed dial. */
  void failed(DialCandidate candidate, Instant now) {
    Entry entry = ended(candidate);
    entry.failures++;
    entry.pause(now);
  }

  /**
   * Records that a peer of another network answered. It may become a member one day; a configured
   * or announced one probably joins at this moment.
   */
  void foreign(DialCandidate candidate, Instant now) {
    switch (candidate.source()) {
      case BOOTSTRAP, ADDRESS_BOOK, DNS, ANNOUNCED -> failed(candidate, now);
      case MDNS, KNOWN -> ended(candidate).dueAt = now.plus(FOREIGN_PAUSE);
    }
  }

  /** When the next pause ends. A candidate that is due and was not dialled waits for an event. */
  Optional<Instant> nextDue(Instant now) {
    List<Instant> ends = new ArrayList<>(List.of(announcedDueAt));
    entries.values().forEach(some -> some.values().forEach(entry -> ends.add(entry.dueAt)));
    return ends.stream().filter(now::isBefore).min(Comparator.naturalOrder());
  }

  private Optional<Entry> next(Source source, Connected connected, Instant now) {
    int peers = connected.peers().size() + running.size();
    if (source == Source.ANNOUNCED) {
      return peers < maxPeers && !now.isBefore(announcedDueAt)
          ? nextAnnounced(connected, now)
          : Optional.empty();
    }
    boolean isWanted = source == Source.BOOTSTRAP || peers < Math.min(PEERS_WANTED, maxPeers);
    return isWanted ? draw(source, _ -> true, now) : Optional.empty();
  }

  /** A subscriber of the scarcest topic, else any peer if the host has very few. */
  private Optional<Entry> nextAnnounced(Connected connected, Instant now) {
    Optional<Entry> next = Optional.empty();
    for (String topic : scarceTopics(connected)) {
      next = next.or(() -> draw(Source.ANNOUNCED, one -> one.topics().contains(topic), now));
    }
    long peers = connected.peers().size() + running(one -> one.source() == Source.ANNOUNCED);
    if (next.isEmpty() && peers < SUBSCRIBERS_WANTED) {
      next = draw(Source.ANNOUNCED, _ -> true, now);
    }
    if (next.isPresent()) {
      Instant rested = now.minusSeconds(ANNOUNCED_BURST - 1);
      announcedDueAt = (rested.isAfter(announcedDueAt) ? rested : announcedDueAt).plusSeconds(1);
    }
    return next;
  }

  /** Wanted topics with too few connected subscribers, the scarcest first. */
  private List<String> scarceTopics(Connected connected) {
    Map<String, Long> scarce = new TreeMap<>();
    connected
        .subscribers()
        .forEach(
            (topic, subscribers) -> {
              // The subscriptions of a new peer arrive a moment after its connection.
              List<PeerId> peers =
                  connected.peers().keySet().stream()
                      .filter(peer -> subscribers.contains(peer) || hasAnnounced(peer, topic))
                      .toList();
              long dials = running(one -> one.topics().contains(topic));
              long outbound =
                  peers.stream()
                      .filter(peer -> connected.peers().getOrDefault(peer, false))
                      .count();
              if (peers.size() + dials < SUBSCRIBERS_WANTED || outbound + dials < MIN_OUTBOUND) {
                scarce.put(topic, peers.size() + dials);
              }
            });
    return scarce.keySet().stream().sorted(Comparator.comparing(scarce::get)).toList();
  }

  private boolean hasAnnounced(PeerId peer, String topic) {
    Entry entry = entries(Source.ANNOUNCED).get(new Target.ToPeer(peer));
    return entry != null && entry.candidate.topics().contains(topic);
  }

  /** Draws a destination first, so that each has the same chance, however many peers claim it. */
  private Optional<Entry> draw(Source source, Predicate<DialCandidate> wanted, Instant now) {
    // Several sources may offer the same peer: one dial of an address is enough.
    Set<Multiaddr> dialled = new HashSet<>();
    running.forEach(entry -> dialled.addAll(entry.candidate.addresses()));
    // Many peers are behind one relay.
    dialled.removeIf(address -> address.relay().isPresent());
    Map<Optional<SourceAddress>, List<Entry>> destinations = new LinkedHashMap<>();
    for (Entry entry : entries(source).values()) {
      List<Multiaddr> addresses = entry.candidate.addresses();
      if (entry.isIdle()
          && !now.isBefore(entry.dueAt)
          && wanted.test(entry.candidate)
          && Collections.disjoint(dialled, addresses)) {
        Optional<SourceAddress> destination = addresses.getFirst().ip().map(SourceAddress::of);
        destinations.computeIfAbsent(destination, _ -> new ArrayList<>()).add(entry);
      }
    }
    return anyOf(List.copyOf(destinations.values())).flatMap(this::anyOf);
  }

  private <T> Optional<T> anyOf(List<T> some) {
    return some.isEmpty() ? Optional.empty() : Optional.of(some.get(random.nextInt(some.size())));
  }

  private long running(Predicate<DialCandidate> counted) {
    return running.stream().filter(entry -> counted.test(entry.candidate)).count();
  }

  private Entry ended(DialCandidate candidate) {
    Entry entry = Objects.requireNonNull(entries(candidate.source()).get(candidate.target()));
    running.remove(entry);
    return entry;
  }

  private SequencedMap<Target, Entry> entries(Source source) {
    return entries.computeIfAbsent(source, _ -> new LinkedHashMap<>());
  }
}
