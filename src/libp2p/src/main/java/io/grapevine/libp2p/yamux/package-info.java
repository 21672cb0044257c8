/**
 * Yamux as a pure state machine (core): {@link io.grapevine.libp2p.yamux.YamuxSession} turns
 * received bytes into events, and what streams have to send into frames. It owns all state of the
 * streams and their windows. It has no socket, clock or thread, and is for one thread at a time.
 * Source: the Yamux specification of libp2p ({@code /yamux/1.0.0}).
 */
@NullMarked
package io.grapevine.libp2p.yamux;

import org.jspecify.annotations.NullMarked;
