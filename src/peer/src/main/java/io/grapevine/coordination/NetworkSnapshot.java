package io.grapevine.coordination;

import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The connections of a peer.
 *
 * @param addresses multiaddrs at which it can be dialled, each ending in {@code /p2p/…}
 * @param reach of the peers that are connected or were dialled, and of this one once that is known
 */
public record NetworkSnapshot(
    PeerId peerId,
    List<String> addresses,
    List<Connection> connections,
    List<Topic> topics,
    Map<PeerId, Reach> reach) {
  /**
   * How this peer reaches another; of itself, how others reach it.
   *
   * @param relay the peer in between, if the way is RELAYED
   * @param detail the evidence or the reason, as a sentence for people
   */
  public record Reach(Way way, @Nullable PeerId relay, String detail) {}

  /** The ways to a peer. */
  public enum Way {
    DIRECT,
    RELAYED,
    UNREACHABLE
  }

  /** One connection. */
  public record Connection(PeerId peerId, String address, boolean outbound, String agent) {}

  /**
   * One topic.
   *
   * @param subscribers connected peers that listen
   * @param mesh subscribers with which this peer exchanges whole messages
   */
  public record Topic(String name, List<PeerId> subscribers, List<PeerId> mesh) {}
}
