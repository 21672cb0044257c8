/**
 * The API of the libp2p stack. {@link io.grapevine.libp2p.host.Host} listens, dials, opens and
 * serves blocking {@link io.grapevine.libp2p.host.Stream}s by protocol id, and runs Identify and
 * Ping.
 *
 * <p>Inside: {@code Dialer} and {@code Connector} establish connections, {@code ConnectionTable}
 * tracks them, {@code InboundStreams} and {@code OutboundStreams} negotiate protocols, {@code
 * Maintenance} closes what is no longer needed, {@code PeerStore} stores what peers have
 * advertised. {@code RelayService} and {@code RelayClient} connect peers through a third one, and
 * {@code HolePunch} upgrades such connections to direct ones.
 */
@NullMarked
package io.grapevine.libp2p.host;

import org.jspecify.annotations.NullMarked;
