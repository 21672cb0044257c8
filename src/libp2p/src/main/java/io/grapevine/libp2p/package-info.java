/**
 * A libp2p stack that depends neither on Spring nor on any other part of Grapevine. Use {@link
 * io.grapevine.libp2p.host.Host} and {@link io.grapevine.libp2p.pubsub.PubSub}; {@code
 * docs/develop/libp2p.md} shows them in one program.
 *
 * <p>The packages, from the bottom: {@code multiformats} and {@code wire} are the encodings; {@code
 * peer} and {@code identity} identify and authenticate peers; {@code multistream} negotiates
 * protocols; {@code noise}, {@code yamux} and {@code gossip} are state machines that use no clocks,
 * threads or sockets; {@code pnet} encrypts private networks; {@code resources} limits the
 * resources that other peers can consume; {@code transport} turns sockets into streams; {@code
 * host} is the API, with Identify, Ping and the table of connections; {@code pubsub} drives gossip
 * over a host; {@code discovery} keeps a host connected. Each has an overview in its {@code
 * package-info}.
 */
@NullMarked
package io.grapevine.libp2p;

import org.jspecify.annotations.NullMarked;
