package io.grapevine.rest.model;

import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The connections and topics of this peer. */
public record NetworkView(
    String peerId,
    @Nullable String name,
    List<String> addresses,
    List<Connection> connections,
    List<Topic> topics) {

  public static NetworkView of(NetworkSnapshot view, PeerNames names) {
    return new NetworkView(
        view.peerId().toString(),
        Views.name(names, view.peerId()),
        view.addresses(),
        view.connections().stream().map(connection -> Connection.of(connection, names)).toList(),
        view.topics().stream().map(Topic::of).toList());
  }

  public record Connection(
      String peerId, @Nullable String name, String address, boolean outbound, String agent) {
    static Connection of(NetworkSnapshot.Connection connection, PeerNames names) {
      return new Connection(
          connection.peerId().toString(),
          Views.name(names, connection.peerId()),
          connection.address(),
          connection.outbound(),
          connection.agent());
    }
  }

  public record Topic(String name, List<String> subscribers, List<String> mesh) {
    static Topic of(NetworkSnapshot.Topic topic) {
      return new Topic(
          topic.name(),
          topic.subscribers().stream().map(PeerId::toString).toList(),
          topic.mesh().stream().map(PeerId::toString).toList());
    }
  }
}
