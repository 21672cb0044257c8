package io.grapevine.network;

import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.libp2p.discovery.Discovery;
import io.grapevine.libp2p.host.ConnectionSnapshot;
import io.grapevine.libp2p.host.Reachability;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.pubsub.GossipService;
import io.grapevine.libp2p.pubsub.TopicSnapshot;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The libp2p stack of one peer.
 *
 * @param discovery the peer discovery, or empty for a stack that does not discover peers
 */
public record PeerNetwork(Swarm host, GossipService gossip, Optional<Discovery> discovery)
    implements AutoCloseable {
  /** Returns a snapshot of the current connections and topics. */
  public NetworkSnapshot view() {
    return new NetworkSnapshot(
        host.peerId(),
        host.addresses().stream().map(address -> address + "/p2p/" + host.peerId()).toList(),
        host.connections().stream().map(PeerNetwork::view).toList(),
        gossip.topics().stream().map(PeerNetwork::view).toList(),
        host.reachability().entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, one -> view(one.getValue()))));
  }

  private static NetworkSnapshot.Reach view(Reachability one) {
    return new NetworkSnapshot.Reach(
        NetworkSnapshot.Way.valueOf(one.kind().name()), one.relay().orElse(null), one.detail());
  }

  private static NetworkSnapshot.Connection view(ConnectionSnapshot one) {
    return new NetworkSnapshot.Connection(
        one.peer(), one.address().toString(), one.outbound(), one.agent());
  }

  private static NetworkSnapshot.Topic view(TopicSnapshot one) {
    return new NetworkSnapshot.Topic(
        one.topic(),
        one.subscribers().stream().sorted().toList(),
        one.mesh().stream().sorted().toList());
  }

  @Override
  public void close() {
    discovery.ifPresent(Discovery::close);
    gossip.close();
    host.close();
  }
}
