package io.grapevine.libp2p.host;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;

/**
 * One connection at one moment.
 *
 * @param peer the proven identity of the other end
 * @param address the address of the other end, without its peer id; of an inbound connection an
 *     ephemeral one
 * @param outbound whether this host dialled
 * @param agent the name that the peer gives its software; empty if unknown
 * @param path how the connection came about
 */
public record ConnectionSnapshot(
    PeerId peer, Multiaddr address, boolean outbound, String agent, ConnectionPath path) {}
