package io.grapevine.libp2p.noise;

import io.grapevine.libp2p.multiformats.MalformedException;
import java.nio.ByteBuffer;
import java.util.Comparator;

/**
 * One run of a peer, from the start of its process to the end. Two incarnations that run at the
 * same time under one key are two processes, for instance one with a copy of the other's files.
 * Later ones are greater.
 *
 * @param startedAt the start time in milliseconds since 1970 by the peer's own clock
 * @param nonce a random number, so that no peer can name an incarnation before it has begun
 */
public record Incarnation(long startedAt, long nonce) implements Comparable<Incarnation> {
  /** Length of the encoded form. */
  public static final int BYTES = 16;

  private static final Comparator<Incarnation> ORDER =
      Comparator.comparingLong(Incarnation::startedAt).thenComparingLong(Incarnation::nonce);

  /** Both numbers, big-endian. */
  public byte[] encoded() {
    return ByteBuffer.allocate(BYTES).putLong(startedAt).putLong(nonce).array();
  }

  /**
   * Reads the encoded form.
   *
   * @throws MalformedException if it has another length
   */
  public static Incarnation decode(byte[] encoded) throws MalformedException {
    if (encoded.length != BYTES) {
      throw new MalformedException("an incarnation has " + encoded.length + " bytes");
    }
    ByteBuffer numbers = ByteBuffer.wrap(encoded);
    return new Incarnation(numbers.getLong(), numbers.getLong());
  }

  @Override
  public int compareTo(Incarnation other) {
    return ORDER.compare(this, other);
  }
}
