/**
 * The self-describing encodings used by all other libp2p packages: unsigned varints,
 * length-prefixed frames, base58, base36, base32, multihash and multiaddr. The package contains
 * only pure functions and value types. Every decoder treats its input as untrusted: it checks each
 * length against a limit before allocating, and throws a {@link
 * io.grapevine.libp2p.multiformats.MalformedException} for invalid input.
 */
@NullMarked
package io.grapevine.libp2p.multiformats;

import org.jspecify.annotations.NullMarked;
