/**
 * Turns sockets into multiplexed streams. This package dials and accepts TCP connections, upgrades
 * them (multistream-select, Noise, Yamux), and drives the Yamux session of each connection with one
 * reading and one writing virtual thread. Calls block and have deadlines.
 *
 * <p>The reading thread never writes, so two peers cannot block each other by both waiting to
 * write. Application threads never touch the socket, because interrupting a virtual thread inside a
 * socket call closes the socket, and with it all streams of the connection.
 */
@NullMarked
package io.grapevine.libp2p.transport;

import org.jspecify.annotations.NullMarked;
