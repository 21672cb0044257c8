/**
 * Keeps a host connected. {@link io.grapevine.libp2p.discovery.Discovery} collects candidates from
 * configured addresses, from DNS names, from multicast DNS on the local network, from announcements
 * and from previously connected peers, and dials them. {@code DialTable} decides which candidates
 * to dial and when; it takes the time as an argument.
 */
@NullMarked
package io.grapevine.libp2p.discovery;

import org.jspecify.annotations.NullMarked;
