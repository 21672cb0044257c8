package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;

/** The peers that exchange a topic's messages in full. Each of them can be sent to. */
record Mesh(String topic, Set<PeerId> members) {}
