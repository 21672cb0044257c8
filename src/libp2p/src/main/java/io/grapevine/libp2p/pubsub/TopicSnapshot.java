package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;

/**
 * A snapshot of a topic that this peer has subscribed to.
 *
 * @param mesh the peers with which its messages are exchanged in full
 * @param subscribers the connected subscribers to which messages can be sent
 */
public record TopicSnapshot(String topic, Set<PeerId> mesh, Set<PeerId> subscribers) {

  public TopicSnapshot {
    mesh = Set.copyOf(mesh);
    subscribers = Set.copyOf(subscribers);
  }
}
