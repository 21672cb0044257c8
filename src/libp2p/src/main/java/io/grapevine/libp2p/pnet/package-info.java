/**
 * Private networks (libp2p specification "Private Networks", version 1): all bytes of a connection,
 * from the first one on, are encrypted with a key that the members share. {@link
 * io.grapevine.libp2p.pnet.PreSharedKey} is that key, {@link
 * io.grapevine.libp2p.pnet.NetworkCipher} encrypts one direction of a connection, and {@link
 * io.grapevine.libp2p.pnet.PrivateNetwork} provides a host with its keys. The cipher keeps
 * strangers out; secrecy and identity come from Noise, which runs inside.
 */
@NullMarked
package io.grapevine.libp2p.pnet;

import org.jspecify.annotations.NullMarked;
