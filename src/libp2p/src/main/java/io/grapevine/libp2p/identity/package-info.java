/**
 * Keys of peers and what is signed with them. {@link io.grapevine.libp2p.identity.KeyPair} is our
 * own Ed25519 identity, kept in a {@link io.grapevine.libp2p.identity.KeyFile}; {@link
 * io.grapevine.libp2p.identity.PublicKey} is that of any peer, of the types Ed25519, RSA or ECDSA
 * on P-256; {@link io.grapevine.libp2p.identity.SignedEnvelope} and {@link
 * io.grapevine.libp2p.identity.PeerRecord} carry statements of a peer past third parties. {@link
 * io.grapevine.libp2p.identity.Ed25519} signs by BouncyCastle or a native library, both many times
 * faster than the JDK.
 */
@NullMarked
package io.grapevine.libp2p.identity;

import org.jspecify.annotations.NullMarked;
