/**
 * Moves trees between peers, block by block. A <em>source</em> shares a whole tree. The peers that
 * fetch it are each other's <em>partners</em>. The source sends the blocks that it has sent least
 * often, so partners get different ones and trade them, and the source sends about one copy. A
 * large payload or result moves in the same way, between the two peers of its attempt.
 *
 * <p>A transfer works with the disk, and uses platform threads. A slow disk would otherwise block
 * the carriers of the virtual threads that send heartbeats.
 */
@NullMarked
package io.grapevine.network.blocks;

import org.jspecify.annotations.NullMarked;
