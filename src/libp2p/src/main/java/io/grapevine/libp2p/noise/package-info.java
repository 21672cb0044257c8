/**
 * The secure channel: {@code Noise_XX_25519_ChaChaPoly_SHA256}, or the same with AES-GCM, with
 * libp2p's handshake payload (libp2p specification "noise-libp2p", Noise Protocol Framework
 * revision 34). {@link io.grapevine.libp2p.noise.NoiseHandshake} is a state machine over complete
 * messages and does no I/O. It authenticates the other peer, may also negotiate a multiplexer, and
 * produces a {@link io.grapevine.libp2p.noise.NoiseSession} with one {@link
 * io.grapevine.libp2p.noise.CipherState} per direction. The driver prefixes each message with its
 * two-byte big-endian length.
 */
@NullMarked
package io.grapevine.libp2p.noise;

import org.jspecify.annotations.NullMarked;
