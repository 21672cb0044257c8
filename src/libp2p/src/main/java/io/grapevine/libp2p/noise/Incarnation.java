package io.grapevine.libp2p.noise;

import io.grapevine.libp2p.multiformats.MalformedException;
import java.nio.ByteBuffer;
import java.util.Comparator;

/**
 * Identifies one run of a peer's process. Two concurrent incarnations with the same key indicate
 * duplicate processes, for example because the peer's files were copied. Incarnations are ordered
 * by start time.
 *
 * @param startedAt the start time in milliseconds since 1970 by the peer's own clock
 * @param nonce a random number, so that other peers cannot predict an incarnation
 */
public record Incarnation(long startedAt, long nonce) implements Comparable<Incarnation> {
  /** Length of the encoded form. */
  public static final int BYTES = 16;

  private static final Comparator<Incarnation> ORDER =
      Comparator.comparingLong(Incarnation::startedAt).thenComparingLong(Incarnation::nonce);

  /** Encodes the start time and the nonce as big-endian numbers. */
  public byte[] encoded() {
    return ByteBuffer.allocate(BYTES).putLong(startedAt).putLong(nonce).array();
  }

  /**
   * Reads the encoded form.
   *
   * @throws MalformedException if it has the wrong length
   */
  public static Incarnation decode(byte[] encoded) throws MalformedException {
    if (encoded.length != BYTES) {
      throw new MalformedException("invalid incarnation of " + encoded.length + " bytes");
    }
    ByteBuffer numbers = ByteBuffer.wrap(encoded);
    return new Incarnation(numbers.getLong(), numbers.getLong());
  }

  @Override
  public int compareTo(Incarnation other) {
    return ORDER.compare(this, other);
  }
}
