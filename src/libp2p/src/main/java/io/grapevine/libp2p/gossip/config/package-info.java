/** The parameters and limits of GossipSub, with their defaults. */
@NullMarked
package io.grapevine.libp2p.gossip.config;

import org.jspecify.annotations.NullMarked;
