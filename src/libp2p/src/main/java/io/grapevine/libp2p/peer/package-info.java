/** The id of a peer, derived from its public key. All layers share it. */
@NullMarked
package io.grapevine.libp2p.peer;

import org.jspecify.annotations.NullMarked;
