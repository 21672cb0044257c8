/**
 * The limits of what other peers can make a host hold, and how much of them is used. One {@link
 * io.grapevine.libp2p.resources.Resources} belongs to one host and counts for the whole host, for
 * each peer, each source address and each protocol. Connections, handshakes, dials and streams are
 * counted one by one: a caller that takes one gets a {@link io.grapevine.libp2p.resources.Permit}
 * to be closed, or a {@link io.grapevine.libp2p.resources.LimitReached} that names the limit.
 * Nothing here waits, logs or reads a clock.
 *
 * <p>Bytes are shared out by {@link io.grapevine.libp2p.resources.ByteBudget}: a peer may hold no
 * more than is still free. A remote may send what its windows allow, and all windows together are
 * larger than any memory, so credit that was given must be revocable: a peer that reaches its share
 * gets no further credit from half of it on, may open no further streams, and the stream whose
 * bytes do not fit any more is reset. Early peers may hold more than is left for late ones. So when
 * seven eighths of the budget are used, streams of the largest holder are reset, and peers that
 * hold little find room again. Bytes below 8 KiB per connection are not counted, which keeps the
 * traffic of quiet connections off the shared counters.
 */
@NullMarked
package io.grapevine.libp2p.resources;

import org.jspecify.annotations.NullMarked;
