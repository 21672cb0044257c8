package io.grapevine.network.requesters;

import io.grapevine.coordination.HandOverStore;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** What this peer knows of the other members as requesters. Safe for use by many threads. */
final class Contacts {
  /** A peer that is off for longer is taken for gone. Clients repeat a request much sooner. */
  static final Duration MEMORY = Duration.ofDays(1);

  private final PeerId self;
  private final NetworkMembers members;
  private final HandOverStore store;
  private final Instant start;
  private final Runnable onGreetingDue;
  private final Map<PeerId, Contact> contacts = new ConcurrentHashMap<>();

  /** One member. Until it says otherwise, it may be a requester. */
  static final class Contact {
    final PeerId peer;
    volatile Instant lastConnected;
    volatile boolean isRequester = true;
    volatile boolean isReplica;
    volatile boolean sharesStore;

    /** Whether it has sent a hello since the start. */
    volatile boolean isKnown;

    /** Whether it has all keys and successors of this peer, or is getting them. */
    volatile boolean isGreeted;

    /** Whether it left a call without an answer. No request waits for it until it answers again. */
    volatile boolean isSilent;

    Contact(PeerId peer, Instant start) {
      this.peer = peer;
      this.lastConnected = start;
    }
  }

  Contacts(
      PeerId self,
      NetworkMembers members,
      HandOverStore store,
      Instant start,
      Runnable onGreetingDue) {
    this.onGreetingDue = onGreetingDue;
    this.self = self;
    this.members = members;
    this.store = store;
    this.start = start;
  }

  Contact of(PeerId peer) {
    Contact known = contacts.get(peer);
    if (known != null) {
      return known;
    }
    Contact added = new Contact(peer, start);
    added.sharesStore = store.sharers().contains(peer);
    return Objects.requireNonNullElse(contacts.putIfAbsent(peer, added), added);
  }

  /** The connection has ended, so the peer may miss keys or restart. */
  void disconnected(PeerId peer) {
    Contact known = contacts.get(peer);
    if (known != null) {
      greetAgain(known);
    }
  }

  /** The peer may have missed something, which the next hello makes up for. */
  void greetAgain(Contact other) {
    other.isGreeted = false;
    onGreetingDue.run();
  }

  /** The other members, also those that are off. */
  List<Contact> all() {
    Set<PeerId> current = members.members();
    contacts.keySet().retainAll(current);
    return current.stream().filter(peer -> !peer.equals(self)).map(this::of).toList();
  }
}
