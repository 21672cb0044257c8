/**
 * GossipSub 1.0 to 1.2 as a pure state machine. {@link io.grapevine.libp2p.gossip.GossipRouter}
 * takes events and the time and returns effects; it has no clock, thread, socket or random source
 * of its own.
 *
 * <ul>
 *   <li>{@link io.grapevine.libp2p.gossip.MeshMaintenance}: GRAFT, PRUNE and the size of meshes
 *   <li>{@link io.grapevine.libp2p.gossip.LazyGossip}: IHAVE, IWANT and IDONTWANT
 *   <li>{@link io.grapevine.libp2p.gossip.MessageRelay}: from arrival through validation to
 *       forwarding
 *   <li>{@link io.grapevine.libp2p.gossip.PeerScores}: the peer score
 *   <li>{@link io.grapevine.libp2p.gossip.RpcDecoder}, {@link
 *       io.grapevine.libp2p.gossip.RpcEncoder}, {@link io.grapevine.libp2p.gossip.MessageSigner}:
 *       the wire format and signatures
 *   <li>{@link io.grapevine.libp2p.gossip.config.GossipConfig}: all settings
 * </ul>
 *
 * <p>Symbols such as D or P4 are defined in the specification (libp2p specs, "pubsub/gossipsub").
 */
@NullMarked
package io.grapevine.libp2p.gossip;

import org.jspecify.annotations.NullMarked;
