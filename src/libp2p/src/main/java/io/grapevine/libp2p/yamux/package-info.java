/**
 * Yamux as a pure state machine: {@link io.grapevine.libp2p.yamux.YamuxSession} turns received
 * bytes into events, and the streams' output into frames. It owns all state of the streams and
 * their windows. It has no socket, clock or thread, and is not thread-safe. Source: the Yamux
 * specification of libp2p ({@code /yamux/1.0.0}).
 */
@NullMarked
package io.grapevine.libp2p.yamux;

import org.jspecify.annotations.NullMarked;
