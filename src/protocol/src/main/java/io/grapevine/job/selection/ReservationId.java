package io.grapevine.job.selection;

import java.util.HexFormat;
import java.util.random.RandomGenerator;

/**
 * Identifies a worker's bid. The worker generates a random id for each bid, so that ids are not
 * reused after a restart. The requester includes the id in every award that uses the bid.
 */
public record ReservationId(long value) {
  /** No reservation. No bid has this value. */
  public static final ReservationId NONE = new ReservationId(0);

  /** Generates a random id. */
  public static ReservationId draw(RandomGenerator random) {
    long value = random.nextLong();
    while (value == NONE.value) {
      value = random.nextLong();
    }
    return new ReservationId(value);
  }

  /** Returns the id as 16 hexadecimal digits. */
  @Override
  public String toString() {
    return HexFormat.of().toHexDigits(value);
  }
}
