/**
 * Private networks (libp2p specification "Private Networks", version 1): all bytes of a connection,
 * from the first one on, are encrypted with a key that the members share. {@link
 * io.grapevine.libp2p.pnet.PreSharedKey} is that key, {@link
 * io.grapevine.libp2p.pnet.NetworkCipher} encrypts one direction of a connection, and {@link
 * io.grapevine.libp2p.pnet.PrivateNetwork} provides a host with its keys. The cipher only keeps
 * non-members out. Confidentiality and authentication come from Noise, which runs on top of it.
 */
@NullMarked
package io.grapevine.libp2p.pnet;

import org.jspecify.annotations.NullMarked;
