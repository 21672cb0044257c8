package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * Caches the messages of the last few heartbeats, so that other peers can request them with IWANT.
 * The most recent ones are advertised with IHAVE.
 */
final class MessageCache {

  private final int windows;
  private final int advertised;
  private final long maxBytes;

  /** The cached messages, oldest first. */
  private final SequencedMap<MessageId, Entry> entries = new LinkedHashMap<>();

  private long window;
  private long bytes;

  /**
   * @param windows the number of heartbeats for which a message is kept
   * @param advertised the number of heartbeats for which it is advertised
   * @param maxBytes the maximum number of bytes of all messages; the oldest is dropped first
   */
  MessageCache(int windows, int advertised, long maxBytes) {
    this.windows = windows;
    this.advertised = advertised;
    this.maxBytes = maxBytes;
  }

  void put(GossipMessage message) {
    Entry entry = new Entry(message, window, new LinkedHashMap<>());
    if (entries.putIfAbsent(message.id(), entry) != null) {
      return;
    }
    bytes += message.size();
    while (bytes > maxBytes) {
      dropOldest();
    }
  }

  Optional<GossipMessage> get(MessageId id) {
    return Optional.ofNullable(entries.get(id)).map(Entry::message);
  }

  /**
   * Counts a peer's request for a message. Returns the peer's total for that message, or 0 if it is
   * not cached.
   */
  int countRequest(MessageId id, PeerId peer) {
    Entry entry = entries.get(id);
    return entry == null ? 0 : entry.requests.merge(peer, 1, Integer::sum);
  }

  /** Returns the ids of the topic's messages that are recent enough to be advertised. */
  List<MessageId> advertised(String topic) {
    return entries.values().stream()
        .filter(entry -> window - entry.window < advertised && entry.message.topic().equals(topic))
        .map(entry -> entry.message.id())
        .toList();
  }

  /** Starts a new window and drops the oldest. */
  void shift() {
    window++;
    while (!entries.isEmpty() && window - entries.firstEntry().getValue().window >= windows) {
      dropOldest();
    }
  }

  int size() {
    return entries.size();
  }

  long bytes() {
    return bytes;
  }

  private void dropOldest() {
    bytes -= entries.pollFirstEntry().getValue().message.size();
  }

  private record Entry(GossipMessage message, long window, Map<PeerId, Integer> requests) {}
}
