/**
 * Moves trees between peers, top-down and block by block, and skips each subtree that is here. A
 * <em>source</em> shares a whole tree with the peers that it has allowed. The peers that fetch it
 * are each other's <em>partners</em>: the source refers a request for a block that it has sent
 * already to the partner that got it, and so sends about one copy. A large payload or result moves
 * in the same way, between the two peers of its attempt.
 *
 * <p>A transfer works with the disk, and uses platform threads. A slow disk would otherwise block
 * the carriers of the virtual threads that send heartbeats.
 */
@NullMarked
package io.grapevine.files.exchange;

import org.jspecify.annotations.NullMarked;
