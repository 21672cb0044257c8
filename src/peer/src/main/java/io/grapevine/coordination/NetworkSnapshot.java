package io.grapevine.coordination;

import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The connections of a peer.
 *
 * @param addresses the multiaddrs at which it can be dialled, each ending in {@code /p2p/…}
 * @param reach the reachability of each peer that is connected or was dialled, and of this peer
 *     once it is known
 */
public record NetworkSnapshot(
    PeerId peerId,
    List<String> addresses,
    List<Connection> connections,
    List<Topic> topics,
    Map<PeerId, Reach> reach) {
  /**
   * How this peer reaches another peer. The entry for the local peer describes how others reach it.
   *
   * @param relay the relay peer, if {@code way} is {@code RELAYED}
   * @param detail a human-readable explanation
   */
  public record Reach(Way way, @Nullable PeerId relay, String detail) {}

  /** Whether and how a peer can be reached. */
  public enum Way {
    DIRECT,
    RELAYED,
    UNREACHABLE
  }

  /** An open connection to another peer. */
  public record Connection(PeerId peerId, String address, boolean outbound, String agent) {}

  /**
   * A gossip topic.
   *
   * @param subscribers the connected peers that subscribe to the topic
   * @param mesh the subscribers with which this peer exchanges full messages (the GossipSub mesh)
   */
  public record Topic(String name, List<PeerId> subscribers, List<PeerId> mesh) {}
}
