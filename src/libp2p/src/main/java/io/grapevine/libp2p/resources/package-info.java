/**
 * Limits and tracks the resources that other peers can consume on a host. Each host has one {@link
 * io.grapevine.libp2p.resources.Resources}, which counts usage in total and per peer, source
 * address and protocol. A caller that reserves a connection, handshake, dial or stream gets either
 * a {@link io.grapevine.libp2p.resources.Permit}, which it must close, or a {@link
 * io.grapevine.libp2p.resources.LimitReached} that names the limit. Nothing in this package blocks,
 * logs or reads a clock.
 *
 * <p>Memory is divided by {@link io.grapevine.libp2p.resources.ByteBudget}: a peer may hold no more
 * than is still free. Flow control alone is not enough, because the receive windows of all streams
 * add up to more than the available memory. Once a peer uses half of its share, it gets no more
 * flow-control credit and cannot open new streams. A stream whose data would exceed the share is
 * reset.
 *
 * <p>Peers that connected early may hold more than is left for later ones. Therefore, when seven
 * eighths of the budget are in use, streams of the largest holder are reset to free memory for the
 * others. Usage below 8 KiB per connection is not counted, which keeps quiet connections from
 * contending on the shared counters.
 */
@NullMarked
package io.grapevine.libp2p.resources;

import org.jspecify.annotations.NullMarked;
