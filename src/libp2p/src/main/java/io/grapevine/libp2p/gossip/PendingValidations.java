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
 * Tracks the messages that are being validated, each with all peers that sent an identical copy.
 *
 * <p>A different message with the same id is kept as a <em>rival</em>, up to a few per id and one
 * per sender. If the first message turns out to be forged, one of the rivals may be the genuine
 * one.
 */
final class PendingValidations {

  private static final int MAX_RIVALS = 8;

  /**
   * Each sender is limited to {@code 1 / SHARES} of all validations, so that a flood cannot starve
   * other senders.
   */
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

  /** Starts a validation. Returns false, without side effects, if a limit has been reached. */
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
   * Whether the message's author may start another validation within the sender's share. The author
   * must be using fewer validations than the share has left. One author can thus use at most half
   * of the share, and even several busy authors leave some capacity for others.
   */
  private boolean hasShare(Path path) {
    int free = Math.max(1, maxMessages / SHARES) - bySender.getOrDefault(path.from, 0);
    return free > byPath.getOrDefault(path, 0);
  }

  /**
   * Attaches a message to the pending validation with the same id. Returns false if there is none.
   */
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

  /**
   * Ends the validation of the message with these exact bytes. Returns empty if it is not being
   * validated.
   */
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

  /** A message that has the same id as the one being validated, but different content. */
  record Rival(GossipMessage message, PeerId from) {}

  /**
   * A message and its senders.
   *
   * @param senders the peers that sent these same bytes, in the order of arrival
   * @param rivals the different messages with the same id, in the order of arrival
   */
  record Validation(GossipMessage message, Set<PeerId> senders, List<Rival> rivals) {

    PeerId first() {
      return senders.iterator().next();
    }
  }

  private record Path(PeerId from, PeerId author) {}
}
