package io.grapevine.libp2p.noise;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Optional;

/**
 * An established secure channel.
 *
 * @param remotePeer the authenticated identity of the other peer
 * @param transcript the hash of the handshake, the same on both sides and unique to the session;
 *     must not be modified
 * @param sender the cipher state that encrypts what this side sends; not thread-safe
 * @param receiver the cipher state that decrypts what this side receives; not thread-safe
 * @param muxer the multiplexer agreed on in the handshake; if empty, it has to be negotiated
 * @param incarnation the other peer's incarnation, if it sent one
 */
// The array is an immutable value by contract.
@SuppressWarnings("ArrayRecordComponent")
public record NoiseSession(
    PeerId remotePeer,
    byte[] transcript,
    CipherState sender,
    CipherState receiver,
    Optional<String> muxer,
    Optional<Incarnation> incarnation) {}
