/**
 * Stores what a peer knows about its network: the keys, and the other peers' names and addresses.
 */
@NullMarked
package io.grapevine.storage.peers;

import org.jspecify.annotations.NullMarked;
