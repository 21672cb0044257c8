package io.grapevine.network.membership;

import com.google.protobuf.ByteString;
import io.grapevine.job.Digest;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.network.wire.NetworkFile.KeyChange;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The rules of a network from a version that changed the key at each removal, until it has a list
 * of members. With a key a peer may connect only if each change that the key's author had not seen
 * names it as a member. No further changes are made or accepted.
 */
final class KeyChanges {
  private final List<KeyChange> changes;

  /** For each key, the latest one first, the changes that its author had not seen. */
  private final Map<PreSharedKey, List<KeyChange>> unseen = new LinkedHashMap<>();

  KeyChanges(List<KeyChange> changes) throws MalformedException {
    this.changes = changes;
    Map<ByteString, KeyChange> byId = new LinkedHashMap<>();
    changes.forEach(change -> byId.put(id(change), change));
    for (KeyChange change :
        changes.stream().sorted(Comparator.comparingInt(one -> -one.getSeenCount())).toList()) {
      Map<ByteString, KeyChange> others = new LinkedHashMap<>(byId);
      others.remove(id(change));
      change.getSeenList().forEach(others::remove);
      unseen.putIfAbsent(
          PreSharedKey.of(change.getKey().toByteArray()), List.copyOf(others.values()));
    }
  }

  private static ByteString id(KeyChange change) {
    Comparator<ByteString> order = ByteString.unsignedLexicographicalComparator();
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    content.writeBytes(change.getKey().toByteArray());
    for (List<ByteString> peers : List.of(change.getRemovedList(), change.getMembersList())) {
      content.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(peers.size()).array());
      for (ByteString peer : peers.stream().sorted(order).toList()) {
        content.write(peer.size());
        content.writeBytes(peer.toByteArray());
      }
    }
    change.getSeenList().stream().sorted(order).forEach(id -> content.writeBytes(id.toByteArray()));
    return ByteString.copyFrom(Digest.of(content.toByteArray()).toBytes());
  }

  List<KeyChange> encoded() {
    return changes;
  }

  List<PreSharedKey> keys() {
    return List.copyOf(unseen.keySet());
  }

  boolean admits(PeerId peer, PreSharedKey key) {
    ByteString id = ByteString.copyFrom(peer.toBytes());
    List<KeyChange> missed = unseen.get(key);
    return missed != null && missed.stream().allMatch(one -> one.getMembersList().contains(id));
  }

  boolean removed(PeerId peer) {
    ByteString id = ByteString.copyFrom(peer.toBytes());
    return changes.stream().anyMatch(change -> change.getRemovedList().contains(id));
  }
}
