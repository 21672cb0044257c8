package io.grapevine.libp2p.identity;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Arrays;

/**
 * The Ed25519 identity of this peer, used for signing. {@link #toString} never reveals the private
 * key. Thread-safe.
 */
public final class KeyPair {

  private static final int SEED = Ed25519.SEED_BYTES;
  private static final int PUBLIC = Ed25519.PUBLIC_KEY_BYTES;

  private final byte[] seed;
  private final byte[] rawPublicKey;
  private final PublicKey publicKey;

  private KeyPair(byte[] seed) {
    this.seed = seed;
    this.rawPublicKey = Ed25519.publicKey(seed);
    try {
      this.publicKey = PublicKey.decode(new KeyMessage(KeyType.ED25519, rawPublicKey).encode());
    } catch (MalformedException e) {
      throw new IllegalStateException("the derived public key is invalid", e);
    }
  }

  /** Derives a key pair from a secret 32-byte seed. */
  public static KeyPair fromSeed(byte[] seed) {
    if (seed.length != SEED) {
      throw new IllegalArgumentException("a seed must have " + SEED + " bytes");
    }
    return new KeyPair(seed.clone());
  }

  /** A new random identity. */
  public static KeyPair generate(SecureRandom random) {
    byte[] seed = new byte[SEED];
    random.nextBytes(seed);
    return new KeyPair(seed);
  }

  /**
   * Reads the protobuf form in which libp2p implementations store private keys: seed and public key
   * (64 bytes), or the old form that repeats the public key (96 bytes).
   *
   * @throws MalformedException if it is not the canonical encoding of an Ed25519 key, or its public
   *     part does not belong to the seed
   */
  public static KeyPair decodePrivateKey(byte[] encoded) throws MalformedException {
    KeyMessage message = KeyMessage.decode(encoded);
    if (message.type() != KeyType.ED25519) {
      throw new MalformedException(
          "private key is of type " + message.type() + ", only ED25519 is supported");
    }
    byte[] bytes = message.keyBytes();
    boolean repeated = bytes.length == SEED + 2 * PUBLIC;
    if (bytes.length != SEED + PUBLIC && !repeated) {
      throw new MalformedException("private key has " + bytes.length + " bytes, not 64 or 96");
    }
    KeyPair pair = new KeyPair(Arrays.copyOf(bytes, SEED));
    for (int from = SEED; from < bytes.length; from += PUBLIC) {
      if (!Arrays.equals(bytes, from, from + PUBLIC, pair.rawPublicKey, 0, PUBLIC)) {
        throw new MalformedException("public part of the private key does not belong to its seed");
      }
    }
    return pair;
  }

  /** Returns the 68-byte protobuf encoding of the private key, which must be kept secret. */
  public byte[] encodedPrivateKey() {
    byte[] bytes = ByteBuffer.allocate(SEED + PUBLIC).put(seed).put(rawPublicKey).array();
    return new KeyMessage(KeyType.ED25519, bytes).encode();
  }

  /** The id of the peer with this identity. */
  public PeerId peerId() {
    return publicKey.peerId();
  }

  public PublicKey publicKey() {
    return publicKey;
  }

  /** The Ed25519 signature of the message, 64 bytes. */
  public byte[] sign(byte[] message) {
    return Ed25519.sign(seed, rawPublicKey, message);
  }

  @Override
  public String toString() {
    return "key pair of " + peerId();
  }
}
