package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;

/**
 * The peers with which a topic's full messages are exchanged. We have an open stream to each
 * member.
 */
record Mesh(String topic, Set<PeerId> members) {}
