package io.grapevine.libp2p.identity;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.SignatureException;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReferenceArray;

/** A peer's public key, used to verify its signatures. Thread-safe. */
public final class PublicKey {
  /** Maximum encoded size in bytes. An 8192-bit RSA key takes about 1070 bytes. */
  public static final int MAX_ENCODED_BYTES = 2048;

  private static final int MAX_DECODED = 1_024;

  /**
   * Direct-mapped cache of recently decoded keys, indexed by hash. Every message carries its
   * author's key, and decoding it is a significant part of the cost of verifying a signature.
   */
  private static final AtomicReferenceArray<PublicKey> DECODED =
      new AtomicReferenceArray<>(MAX_DECODED);

  private final KeyType type;
  private final byte[] encoded;
  private final Verifier verifier;
  private final PeerId peerId;

  /** Verifies signatures made with one key. Thread-safe. */
  @FunctionalInterface
  interface Verifier {
    boolean verify(byte[] message, byte[] signature);

    /** Returns a verifier that uses the given JDK signature algorithm. */
    static Verifier of(java.security.PublicKey key, String algorithm) {
      return (message, signature) -> {
        try {
          Signature check = Signature.getInstance(algorithm);
          check.initVerify(key);
          check.update(message);
          return check.verify(signature);
        } catch (SignatureException e) {
          return false;
        } catch (GeneralSecurityException e) {
          throw new IllegalStateException("cannot use a key that was already validated", e);
        }
      };
    }
  }

  private PublicKey(KeyType type, byte[] encoded, Verifier verifier) {
    this.type = type;
    this.encoded = encoded;
    this.verifier = verifier;
    this.peerId = PeerId.ofPublicKey(encoded);
  }

  /**
   * Reads the protobuf form. Ed25519, RSA of 2048 to 8192 bits and ECDSA on P-256 are supported.
   *
   * @throws MalformedException if it is not the canonical encoding of a key of a supported type
   */
  public static PublicKey decode(byte[] encoded) throws MalformedException {
    int place = Math.floorMod(Arrays.hashCode(encoded), MAX_DECODED);
    PublicKey known = DECODED.get(place);
    if (known != null && Arrays.equals(known.encoded, encoded)) {
      return known;
    }
    KeyMessage message = KeyMessage.decode(encoded);
    byte[] raw = message.keyBytes();
    Verifier verifier =
        switch (message.type()) {
          case ED25519 -> Ed25519.verifier(raw);
          case RSA -> ForeignKeys.rsa(raw);
          case ECDSA -> ForeignKeys.ecdsa(raw);
          case SECP256K1 ->
              throw new MalformedException("keys of type secp256k1 are not supported");
        };
    PublicKey key = new PublicKey(message.type(), message.encode(), verifier);
    DECODED.set(place, key);
    return key;
  }

  /**
   * Returns the key embedded in a peer id, or empty if the id contains only a digest.
   *
   * @throws MalformedException if the id contains no valid key
   */
  public static Optional<PublicKey> ofPeer(PeerId peerId) throws MalformedException {
    Optional<byte[]> inlined = peerId.inlinedPublicKey();
    return inlined.isPresent() ? Optional.of(decode(inlined.get())) : Optional.empty();
  }

  public KeyType type() {
    return type;
  }

  /** Returns the canonical protobuf encoding, which must not be modified. */
  public byte[] encoded() {
    return encoded;
  }

  /** The id of the peer that owns this key. */
  public PeerId peerId() {
    return peerId;
  }

  /**
   * Whether the signature is valid for the message. Returns false if the signature is malformed.
   */
  public boolean verify(byte[] message, byte[] signature) {
    return verifier.verify(message, signature);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PublicKey that && Arrays.equals(encoded, that.encoded);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(encoded);
  }

  @Override
  public String toString() {
    return type + " key of " + peerId;
  }
}
