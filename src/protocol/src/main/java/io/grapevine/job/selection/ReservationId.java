package io.grapevine.job.selection;

import java.util.HexFormat;
import java.util.random.RandomGenerator;

/**
 * Identifies a worker's bid. The worker draws it at random for each bid, so that bids from before
 * and after a restart differ. The requester quotes it in every award on the bid.
 */
public record ReservationId(long value) {
  /** No reservation. No bid has this value. */
  public static final ReservationId NONE = new ReservationId(0);

  /** A new random id. */
  public static ReservationId draw(RandomGenerator random) {
    long value = random.nextLong();
    while (value == NONE.value) {
      value = random.nextLong();
    }
    return new ReservationId(value);
  }

  /** Sixteen hexadecimal digits. */
  @Override
  public String toString() {
    return HexFormat.of().toHexDigits(value);
  }
}
