/**
 * Peer keys and signed data. {@link io.grapevine.libp2p.identity.KeyPair} is this peer's Ed25519
 * identity, which is stored in a {@link io.grapevine.libp2p.identity.KeyFile}. {@link
 * io.grapevine.libp2p.identity.PublicKey} is any peer's Ed25519, RSA or ECDSA P-256 key. {@link
 * io.grapevine.libp2p.identity.SignedEnvelope} and {@link io.grapevine.libp2p.identity.PeerRecord}
 * allow third parties to forward a peer's signed statements. {@link
 * io.grapevine.libp2p.identity.Ed25519} uses BouncyCastle, which is many times faster than the JDK.
 */
@NullMarked
package io.grapevine.libp2p.identity;

import org.jspecify.annotations.NullMarked;
