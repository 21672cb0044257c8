/**
 * An alternative stack for {@link io.grapevine.network.PeerNetwork}, based on the jvm-libp2p
 * library. Its entry point is {@link io.grapevine.jvmlibp2p.JvmLibp2pProvider}. It is built only
 * with the Maven profile {@code jvm-libp2p}.
 *
 * <p>{@code ChannelStream} adapts a Netty channel to a blocking stream: {@code ReceiveQueue}
 * buffers the input, and {@code SendGate} blocks the writer until {@code FrameWatch} reports that
 * earlier data has been sent. {@code ServedProtocol} and {@code OpenedProtocol} are the two sides
 * of a protocol negotiation. {@code Gossiping} implements publish and subscribe, {@code
 * AddressBook} stores other peers' addresses, and {@code Reconnector} redials the bootstrap peers.
 */
@NullMarked
package io.grapevine.jvmlibp2p;

import org.jspecify.annotations.NullMarked;
