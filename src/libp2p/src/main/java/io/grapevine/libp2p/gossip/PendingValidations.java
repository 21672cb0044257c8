package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The messages that are being validated, each with all peers that have sent the same bytes.
 *
 * <p>Other bytes under the same id are kept as rivals, a few per message and one per sender. If the
 * first bytes prove forged, the real message may be among them.
 */
final class PendingValidations {

  private static final int MAX_RIVALS = 8;

  /** One sender may cause this part of all validations, so that a flood leaves room for others. */
  private static final int SHARES = 4;

  private final int maxMessages;
  private final long maxBytes;
  private final Map<MessageId, Validation> entries = new LinkedHashMap<>();
  private final Map<PeerId, Integer> bySender = new LinkedHashMap<>();
  private final Map<Path, Integer> byPath = new LinkedHashMap<>();
  private long bytes;

  PendingValidations(int maxMessages, long maxBytes) {
    this.maxMessages = maxMessages;
    this.maxBytes = maxBytes;
  }

  /** Starts a validation; false if there are too many, and nothing has changed. */
  boolean begin(GossipMessage message, PeerId from) {
    Path path = new Path(from, message.author());
    if (entries.size() >= maxMessages || bytes + message.size() > maxBytes || !hasShare(path)) {
      return false;
    }
    bySender.merge(from, 1, Integer::sum);
    byPath.merge(path, 1, Integer::sum);
    Set<PeerId> senders = new LinkedHashSet<>();
    senders.add(from);
    entries.put(message.id(), new Validation(message, senders, new ArrayList<>()));
    bytes += message.size();
    return true;
  }

  /**
   * Whether the author has fewer validations than are free in the sender's share. One author alone
   * gets half of the share; several greedy ones leave a part for others.
   */
  private boolean hasShare(Path path) {
    int free = Math.max(1, maxMessages / SHARES) - bySender.getOrDefault(path.from, 0);
    return free > byPath.getOrDefault(path, 0);
  }

  /** Adds a further message with the id of one under validation; false if there is none. */
  boolean join(GossipMessage message, PeerId from) {
    Validation entry = entries.get(message.id());
    if (entry == null) {
      return false;
    }
    if (entry.message.sameBytes(message)) {
      entry.senders.add(from);
    } else if (entry.rivals.size() < MAX_RIVALS
        && bytes + message.size() <= maxBytes
        && entry.rivals.stream().noneMatch(rival -> rival.from.equals(from))) {
      entry.rivals.add(new Rival(message, from));
      bytes += message.size();
    }
    return true;
  }

  /** Ends the validation of exactly this message; empty if it is not under validation. */
  Optional<Validation> end(GossipMessage message) {
    Validation entry = entries.get(message.id());
    if (entry == null || !entry.message.sameBytes(message)) {
      return Optional.empty();
    }
    entries.remove(message.id());
    decrement(bySender, entry.first());
    decrement(byPath, new Path(entry.first(), message.author()));
    bytes -= message.size() + entry.rivals.stream().mapToLong(rival -> rival.message.size()).sum();
    return Optional.of(entry);
  }

  private static <K> void decrement(Map<K, Integer> counts, K key) {
    counts.computeIfPresent(key, (same, count) -> count > 1 ? count - 1 : null);
  }

  int size() {
    return entries.size();
  }

  long bytes() {
    return bytes;
  }

  /** A message with the id of another one. */
  record Rival(GossipMessage message, PeerId from) {}

  /**
   * A message and its senders.
   *
   * @param senders the peers that sent these same bytes, in the order of arrival
   * @param rivals other bytes under the same id, in the order of arrival
   */
  record Validation(GossipMessage message, Set<PeerId> senders, List<Rival> rivals) {

    PeerId first() {
      return senders.iterator().next();
    }
  }

  private record Path(PeerId from, PeerId author) {}
}
