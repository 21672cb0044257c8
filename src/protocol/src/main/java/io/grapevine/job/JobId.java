package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Optional;
import java.util.UUID;

/**
 * Identifies a job. The requester creates it as a version 7 UUID (RFC 9562 section 5.7), so ids
 * sort by submission time. Some of the random bits come from the requester's peer id, so every peer
 * can find the requester of a job.
 */
public record JobId(UUID value) implements Comparable<JobId> {
  private static final int TEXT_LENGTH = 36;

  /**
   * The number of bits that are taken from the requester's peer id. With 100 requesters, the
   * probability of a collision is 0.03 %.
   */
  private static final int HINT_BITS = 24;

  private static final int HINT_SHIFT = 62 - HINT_BITS;
  private static final long HINT_MASK = (1L << HINT_BITS) - 1;

  /** Parses the canonical UUID form; returns empty for any other string. */
  public static Optional<JobId> parse(String text) {
    if (text.length() != TEXT_LENGTH) {
      return Optional.empty();
    }
    try {
      UUID uuid = UUID.fromString(text);
      return uuid.toString().equalsIgnoreCase(text)
          ? Optional.of(new JobId(uuid))
          : Optional.empty();
    } catch (IllegalArgumentException notAnId) {
      return Optional.empty();
    }
  }

  /** Composes a version 7 UUID from the time and 74 random bits. */
  public static JobId at(long epochMillis, long randomHigh, long randomLow) {
    long high = (epochMillis << 16) | 0x7000L | (randomHigh & 0xFFFL);
    long low = (randomLow & 0x3FFF_FFFF_FFFF_FFFFL) | 0x8000_0000_0000_0000L;
    return new JobId(new UUID(high, low));
  }

  /**
   * Composes an id that embeds bits of the requester's peer id.
   *
   * @param counter the 12 bits that follow the timestamp
   * @param random a random number, of which 38 bits are used
   */
  public static JobId of(PeerId requester, long epochMillis, long counter, long random) {
    long rest = random & ((1L << HINT_SHIFT) - 1);
    return at(epochMillis, counter, (hint(requester) << HINT_SHIFT) | rest);
  }

  /**
   * Whether this requester may have created the id. False positives are rare, and false negatives
   * impossible.
   */
  public boolean mayBelongTo(PeerId requester) {
    return ((value.getLeastSignificantBits() >>> HINT_SHIFT) & HINT_MASK) == hint(requester);
  }

  /** Returns when the requester generated the id, in epoch milliseconds according to its clock. */
  public long epochMillis() {
    return value.getMostSignificantBits() >>> 16;
  }

  /**
   * Returns the last bits of a peer id, which are effectively random because they come from a key
   * or a digest.
   */
  private static long hint(PeerId peer) {
    byte[] bytes = peer.toBytes();
    long hint = 0;
    for (int i = bytes.length - HINT_BITS / 8; i < bytes.length; i++) {
      hint = (hint << 8) | Byte.toUnsignedInt(bytes[i]);
    }
    return hint;
  }

  /**
   * Unsigned order, which for version 7 is the order of submission; {@link UUID#compareTo} is
   * signed.
   */
  @Override
  public int compareTo(JobId other) {
    int high =
        Long.compareUnsigned(value.getMostSignificantBits(), other.value.getMostSignificantBits());
    return high != 0
        ? high
        : Long.compareUnsigned(
            value.getLeastSignificantBits(), other.value.getLeastSignificantBits());
  }

  @Override
  public String toString() {
    return value.toString();
  }
}
