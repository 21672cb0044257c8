package io.grapevine.libp2p.host;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;

/**
 * A snapshot of one connection.
 *
 * @param peer the authenticated id of the remote peer
 * @param address the remote address without a peer id; its port is ephemeral for an inbound
 *     connection
 * @param outbound whether this host dialled
 * @param agent the agent version that the peer reports; empty if unknown
 * @param path how the connection was established
 */
public record ConnectionSnapshot(
    PeerId peer, Multiaddr address, boolean outbound, String agent, ConnectionPath path) {}
