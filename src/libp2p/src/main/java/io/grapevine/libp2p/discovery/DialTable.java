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
 * Decides which candidates to dial and when. It uses no clock, thread or socket, and is not
 * thread-safe.
 *
 * <p>Configured addresses are always dialled. Announced peers are dialled while a wanted topic has
 * too few subscribers, and all other candidates while the host has too few peers. This keeps a
 * large network from becoming a full mesh. Candidates are chosen at random, so that a thousand
 * peers do not all dial the same twenty.
 *
 * <p>Each {@link Source} has its own entries and limits, so a flood from one source cannot displace
 * the candidates of another, and an address never inherits the trust of another source.
 */
final class DialTable {
  /**
   * Target number of connected peers. Once it is reached, candidates from the address book, DNS,
   * mDNS and the peer store are no longer dialled.
   */
  static final int PEERS_WANTED = 20;

  /**
   * Target number of connected subscribers per wanted topic, and of connected peers overall.
   * Announced peers are dialled until it is reached.
   */
  static final int SUBSCRIBERS_WANTED = 6;

  /**
   * Minimum number of a topic's subscribers on outbound connections, because all inbound
   * connections could come from a single attacker. GossipSub has D_out for the same reason.
   */
  static final int MIN_OUTBOUND = 2;

  /** Maximum number of concurrent dials per source. */
  static final int MAX_DIALS = 8;

  /** Maximum number of candidates per source. An announced one can have hundreds of topics. */
  static final int MAX_CANDIDATES = 1_024;

  /** Maximum number of addresses kept per candidate. The most recent ones are retained. */
  static final int MAX_ADDRESSES = 8;

  /** Backoff after a dial that reached a peer of another network. */
  static final Duration FOREIGN_BACKOFF = Duration.ofMinutes(10);

  /** How long the peer that answered at an address is assumed to be still there. */
  static final Duration ANSWER_TRUST = Duration.ofMinutes(5);

  /**
   * Minimum lifetime of a stable connection. A connection that closes sooner counts as a failure,
   * so that the backoff also applies to flapping peers.
   */
  static final Duration STABLE_AFTER = Duration.ofSeconds(30);

  /** Minimum interval at which a newer peer record may reset a candidate's failure count. */
  private static final Duration CLEARED_EVERY = Duration.ofMinutes(1);

  /** Burst size of the rate limit for dialling announced peers, which is one dial per second. */
  private static final int ANNOUNCED_BURST = 15;

  private final PeerId self;
  private final int maxPeers;
  private final RandomGenerator random;

  /** The candidates by source, ordered from least to most recently offered. */
  private final Map<Source, SequencedMap<Target, Entry>> entries = new EnumMap<>(Source.class);

  private final Set<Entry> running = new LinkedHashSet<>();
  private Instant announcedDueAt = Instant.MIN;

  /**
   * A snapshot of the host's connections.
   *
   * @param peers all connected peers, each mapped to whether this host dialled one of its
   *     connections
   * @param knownAddresses addresses that need not be dialled, because they belong either to this
   *     host or to a connected peer that advertises the address and is connected from the same IP
   *     address
   * @param subscribers the subscribers of each wanted topic
   */
  record Connected(
      Map<PeerId, Boolean> peers,
      Set<Multiaddr> knownAddresses,
      Map<String, Set<PeerId>> subscribers) {}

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

    /** Updates the addresses. Returns true if a newer peer record has reset the backoff. */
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

    /** Tracks the connection state, and starts a backoff if the connection has closed. */
    void observe(Connected connected, Instant now) {
      if (isConnected(connected, now)) {
        connectedAt = connectedAt == null ? now : connectedAt;
      } else if (connectedAt != null) {
        failures = now.isBefore(connectedAt.plus(STABLE_AFTER)) ? failures + 1 : 0;
        connectedAt = null;
        backOff(now);
      }
    }

    /** Whether the peer behind this candidate is connected, or is this host. */
    private boolean isConnected(Connected connected, Instant now) {
      return switch (candidate.target()) {
        case Target.ToPeer(PeerId peer) -> connected.peers().containsKey(peer);
        case Target.ToAddress(Multiaddr address) ->
            connected.knownAddresses().contains(address)
                || (answered != null
                    && now.isBefore(answeredAt.plus(ANSWER_TRUST))
                    && (self.equals(answered) || connected.peers().containsKey(answered)));
      };
    }

    /**
     * Starts a backoff with jitter, so that peers that lost the same network do not all redial at
     * the same moment.
     */
    void backOff(Instant now) {
      long longest = candidate.source().maxBackoff(failures).toMillis();
      dueAt = now.plusMillis(random.nextLong(longest / 2, longest + 1));
    }

    boolean isIdle() {
      return connectedAt == null && !running.contains(this);
    }

    boolean isStale(Instant now) {
      return candidate.source() != Source.BOOTSTRAP
          && !now.isBefore(offeredAt.plus(candidate.source().ttl()))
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
   * Adds or refreshes a candidate. If its source is full, the oldest idle candidate is evicted.
   *
   * @return whether the change may make a dial necessary
   */
  boolean offer(DialCandidate candidate, Instant now) {
    boolean isSelf = candidate.target().equals(new Target.ToPeer(self));
    if (candidate.addresses().isEmpty() || (isSelf && candidate.source() == Source.ANNOUNCED)) {
      return false;
    }
    if (isSelf) {
      // This may be another process with a copy of this host's key. Dial it by address, so that the
      // handshake can detect the duplicate.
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

  /**
   * Returns the candidates to dial now. Each dial counts as in progress until its result is
   * recorded.
   */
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

  /** Records a successful dial. The peer that answered may be this host itself. */
  void succeeded(DialCandidate candidate, PeerId answered, Instant now) {
    Entry entry = ended(candidate);
    entry.answered = answered;
    entry.answeredAt = now;
    entry.connectedAt = now;
  }

  /** Resets all backoffs. A connection that has just closed does not count as a failure. */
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
    entry.backOff(now);
  }

  /**
   * Records that the dial reached a peer of another network. A configured or announced peer is
   * probably still joining this network, so it gets the normal backoff. Other peers are retried
   * much later.
   */
  void foreign(DialCandidate candidate, Instant now) {
    switch (candidate.source()) {
      case BOOTSTRAP, ADDRESS_BOOK, DNS, ANNOUNCED -> failed(candidate, now);
      case MDNS, KNOWN -> ended(candidate).dueAt = now.plus(FOREIGN_BACKOFF);
    }
  }

  /**
   * Returns when the next backoff expires. Candidates that are already due but were not dialled are
   * reconsidered at the next event.
   */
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

  /**
   * Picks a subscriber of the topic with the fewest subscribers, or any announced peer if the host
   * has very few peers.
   */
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
      Instant burstStart = now.minusSeconds(ANNOUNCED_BURST - 1);
      announcedDueAt =
          (burstStart.isAfter(announcedDueAt) ? burstStart : announcedDueAt).plusSeconds(1);
    }
    return next;
  }

  /** Returns the wanted topics that have too few connected subscribers, fewest first. */
  private List<String> scarceTopics(Connected connected) {
    Map<String, Long> scarce = new TreeMap<>();
    connected
        .subscribers()
        .forEach(
            (topic, subscribers) -> {
              // Also count peers that have announced the topic, because a new peer's subscriptions
              // arrive shortly after it connects.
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

  /**
   * Picks a random candidate. The destination IP address is chosen first, so that an attacker gains
   * nothing by announcing many peers at one address.
   */
  private Optional<Entry> draw(Source source, Predicate<DialCandidate> wanted, Instant now) {
    // Several sources may offer the same peer, so skip addresses that are already being dialled.
    Set<Multiaddr> dialled = new HashSet<>();
    running.forEach(entry -> dialled.addAll(entry.candidate.addresses()));
    // A relay address is shared by many peers, so it does not indicate a duplicate dial.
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
