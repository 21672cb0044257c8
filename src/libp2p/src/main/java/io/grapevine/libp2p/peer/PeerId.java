package io.grapevine.libp2p.peer;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.multiformats.Multihash;
import io.grapevine.libp2p.multiformats.PeerIdText;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The id of a peer: the multihash of its encoded public key (libp2p specification "Peer Ids and
 * Keys"). A key of up to 42 bytes, such as any Ed25519 key, is embedded in the id; a longer key is
 * hashed with SHA2-256. Ids are ordered by their unsigned bytes.
 */
public final class PeerId implements Comparable<PeerId> {

  private static final int SHORT_CHARS = 6;

  private final Multihash hash;
  private final byte[] bytes;
  private final int hashCode;

  // Cached lazily, because formatting takes microseconds. A race is benign: it only formats twice.
  private @Nullable String text;

  private PeerId(Multihash hash) {
    this.hash = hash;
    this.bytes = hash.encode();
    this.hashCode = Arrays.hashCode(bytes);
  }

  /**
   * The id of the peer with this public key.
   *
   * @param encodedKey the protobuf form of the key
   */
  public static PeerId ofPublicKey(byte[] encodedKey) {
    return new PeerId(
        encodedKey.length <= Multihash.MAX_INLINE_BYTES
            ? Multihash.identity(encodedKey.clone())
            : Multihash.sha256(encodedKey));
  }

  /**
   * Reads either text form: base58, or a CID of version 1 with the codec {@code libp2p-key}.
   *
   * @throws MalformedException if the text is neither
   */
  public static PeerId parse(String text) throws MalformedException {
    return new PeerId(PeerIdText.parse(text));
  }

  /**
   * Decodes the binary form, which is a multihash without trailing bytes.
   *
   * @throws MalformedException if the hash is neither a SHA2-256 digest nor a short key
   */
  public static PeerId decode(byte[] multihash) throws MalformedException {
    return new PeerId(Multihash.decode(multihash));
  }

  /** Parses a peer id, or returns empty if the string is not a valid one. */
  public static Optional<PeerId> ofText(String text) {
    try {
      return Optional.of(parse(text));
    } catch (MalformedException other) {
      return Optional.empty();
    }
  }

  /** Returns the peer id at the end of an address, if there is one. */
  public static Optional<PeerId> at(Multiaddr address) {
    return address.peer().map(PeerId::new);
  }

  /** The id as a multihash. */
  public Multihash toMultihash() {
    return hash;
  }

  /** The binary form; must not be modified. */
  public byte[] toBytes() {
    return bytes;
  }

  /** The encoded public key, if the id contains it; it is not validated. */
  public Optional<byte[]> inlinedPublicKey() {
    return hash.code() == Multihash.IDENTITY
        ? Optional.of(hash.digest().clone())
        : Optional.empty();
  }

  /** Returns the last six characters of the base58 form, for log messages. They are not unique. */
  public String toShortString() {
    String full = toString();
    return full.substring(Math.max(0, full.length() - SHORT_CHARS));
  }

  @Override
  public int compareTo(PeerId other) {
    return Arrays.compareUnsigned(bytes, other.bytes);
  }

  @Override
  public boolean equals(Object other) {
    if (this == other) {
      return true;
    }
    return other instanceof PeerId that
        && hashCode == that.hashCode
        && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return hashCode;
  }

  /** The base58 form. */
  @Override
  public String toString() {
    String known = text;
    if (known == null) {
      known = PeerIdText.print(hash);
      text = known;
    }
    return known;
  }
}
