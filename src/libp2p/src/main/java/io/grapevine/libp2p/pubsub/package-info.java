/**
 * GossipSub on the streams of a host. {@link io.grapevine.libp2p.pubsub.PubSub} is the API: it
 * subscribes to topics and publishes messages.
 *
 * <p>A message passes through these threads:
 *
 * <ol>
 *   <li>{@link io.grapevine.libp2p.pubsub.IncomingStreams}: one reader per peer decodes it
 *   <li>{@link io.grapevine.libp2p.pubsub.RouterLoop}: one thread owns the router of {@code
 *       libp2p.gossip}
 *   <li>{@link io.grapevine.libp2p.pubsub.ValidationPool}: a few threads validate and deliver it
 *   <li>{@link io.grapevine.libp2p.pubsub.OutgoingStream}: one writer per peer forwards it from a
 *       bounded queue
 * </ol>
 */
@NullMarked
package io.grapevine.libp2p.pubsub;

import org.jspecify.annotations.NullMarked;
