/**
 * The API of the libp2p stack. {@link io.grapevine.libp2p.host.Host} listens, dials, opens and
 * serves blocking {@link io.grapevine.libp2p.host.Stream}s by protocol id, and runs Identify and
 * Ping.
 *
 * <p>Inside: {@code Dialer} and {@code Connector} make connections, {@code ConnectionTable} keeps
 * them, {@code InboundStreams} and {@code OutboundStreams} negotiate protocols, {@code Maintenance}
 * closes what is no longer needed, {@code PeerStore} remembers what peers have stated. {@code
 * RelayService} and {@code RelayClient} connect peers through a third one, and {@code HolePunch}
 * replaces such connections.
 */
@NullMarked
package io.grapevine.libp2p.host;

import org.jspecify.annotations.NullMarked;
