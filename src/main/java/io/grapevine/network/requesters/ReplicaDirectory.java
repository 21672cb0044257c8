package io.grapevine.network.requesters;

import com.google.protobuf.ByteString;
import io.grapevine.coordination.HandOverStore;
import io.grapevine.coordination.HandOverStore.KnownReplica;
import io.grapevine.job.Digest;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Knows which other requesters have which of this peer's HTTP keys, and so whose jobs belong in the
 * lists of a client.
 *
 * <p>Each hello has a proof for every key of its sender: an HMAC of both peer ids under the key.
 * The receiver keeps the proofs that it can reproduce. A list therefore costs no call to a worker
 * or to a peer with other keys, and such a peer can neither see the query nor add to the answer.
 *
 * <p>A replica that is disconnected stays in the directory, also over a restart of this peer, so
 * that lists can report it as missing. A replica that restarts looks like one that was scaled away,
 * so time decides. It is forgotten five minutes after it has handed its jobs over and said so, and
 * otherwise after a day. A replica on the same database is forgotten when its lease ends, since its
 * jobs are here.
 *
 * <p>Safe for use by many threads.
 */
final class ReplicaDirectory {
  /** Most keys that a hello proves. */
  static final int KEYS_MAX = 1_024;

  /** A further replica displaces the one that would be forgotten next. */
  static final int REPLICAS_MAX = 256;

  /** How long a replica that has handed its jobs over may take to restart. */
  static final Duration RESTART_LIMIT = Duration.ofMinutes(5);

  /** How often the expiry of a connected replica is written anew. */
  private static final Duration RENEWAL = Duration.ofHours(1);

  private final PeerId self;
  private final List<Digest> keys;
  private final HandOverStore store;
  private final InstantSource clock;
  private final Map<PeerId, Entry> replicas = new ConcurrentHashMap<>();

  /** The peers whose rows in the store are out of date. Its monitor orders the writes. */
  private final Set<PeerId> changed = ConcurrentHashMap.newKeySet();

  private record Entry(KnownReplica known, boolean hasHandedOver) {}

  /**
   * @param keys the digests of this peer's keys that may read lists
   */
  ReplicaDirectory(PeerId self, List<Digest> keys, HandOverStore store, InstantSource clock) {
    this.self = self;
    this.keys = keys.stream().limit(KEYS_MAX).toList();
    this.store = store;
    this.clock = clock;
    store.replicas().forEach(known -> replicas.put(known.peer(), new Entry(known, false)));
  }

  /** The proofs for a hello to a peer. */
  List<ByteString> proofsFor(PeerId receiver) {
    return keys.stream().map(key -> bytes(proof(key, self, receiver))).toList();
  }

  /**
   * Records the hello of a peer.
   *
   * @param hasHandedOver whether the peer is stopping and has no unfinished job left
   */
  synchronized void greeted(PeerId peer, List<ByteString> proofs, boolean hasHandedOver) {
    Set<ByteString> given = new HashSet<>(proofs);
    Set<Digest> valid =
        keys.stream()
            .map(key -> proof(key, peer, self))
            .filter(proof -> given.contains(bytes(proof)))
            .collect(Collectors.toUnmodifiableSet());
    if (valid.isEmpty()) {
      forget(peer);
      return;
    }
    if (replicas.size() >= REPLICAS_MAX && !replicas.containsKey(peer)) {
      Comparator<Entry> byExpiry = Comparator.comparing(entry -> entry.known().expires());
      forget(Collections.min(replicas.values(), byExpiry).known().peer());
    }
    remember(peer, valid, hasHandedOver);
  }

  /** The peers that have one of these keys, in the order of their ids. */
  List<PeerId> withAnyOf(Collection<Digest> wanted) {
    return replicas.values().stream()
        .map(Entry::known)
        .filter(
            known ->
                wanted.stream()
                    .anyMatch(key -> known.proofs().contains(proof(key, known.peer(), self))))
        .map(KnownReplica::peer)
        .sorted()
        .toList();
  }

  /** Forgets the replicas that are gone for good, and writes all changes to the store. */
  void maintain(Predicate<PeerId> isConnected, Predicate<PeerId> isMember) {
    List<Entry> entries = List.copyOf(replicas.values());
    boolean areAllConnected =
        entries.stream().allMatch(one -> isConnected.test(one.known().peer()));
    Set<PeerId> withoutLease = areAllConnected ? Set.of() : store.sharersWithoutLease();
    Instant now = clock.instant();
    for (Entry entry : entries) {
      PeerId peer = entry.known().peer();
      Instant expires = entry.known().expires();
      synchronized (this) {
        if (!entry.equals(replicas.get(peer))) {
          continue; // A hello has come meanwhile.
        }
        if (!isConnected.test(peer)) {
          if (now.isAfter(expires) || withoutLease.contains(peer) || !isMember.test(peer)) {
            forget(peer);
          }
        } else if (!entry.hasHandedOver()
            && expires.isBefore(now.plus(Contacts.MEMORY).minus(RENEWAL))) {
          remember(peer, entry.known().proofs(), false);
        }
      }
    }
    save();
  }

  /** Writes all changes to the store. */
  void save() {
    synchronized (changed) {
      List.copyOf(changed).forEach(this::write);
    }
  }

  private void remember(PeerId peer, Set<Digest> proofs, boolean hasHandedOver) {
    Instant expires = clock.instant().plus(hasHandedOver ? RESTART_LIMIT : Contacts.MEMORY);
    replicas.put(peer, new Entry(new KnownReplica(peer, proofs, expires), hasHandedOver));
    changed.add(peer);
  }

  private void forget(PeerId peer) {
    if (replicas.remove(peer) != null) {
      changed.add(peer);
    }
  }

  private void write(PeerId peer) {
    changed.remove(peer);
    Entry entry = replicas.get(peer);
    try {
      if (entry == null) {
        store.deleteReplica(peer);
      } else {
        store.saveReplica(entry.known());
      }
    } catch (RuntimeException unwritten) {
      changed.add(peer);
      throw unwritten;
    }
  }

  private static Digest proof(Digest key, PeerId from, PeerId to) {
    return KeySecret.hmac(key, "grapevine-has-key " + from + " " + to);
  }

  private static ByteString bytes(Digest proof) {
    return ByteString.copyFrom(proof.toBytes());
  }
}
