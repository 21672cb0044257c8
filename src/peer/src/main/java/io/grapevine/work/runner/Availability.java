package io.grapevine.work.runner;

import java.time.Clock;
import java.time.DateTimeException;
import java.time.LocalTime;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this machine accepts jobs. While unavailable, it does not bid, but running jobs
 * continue. Thread-safe.
 */
public final class Availability {
  private final @Nullable Hours hours;
  private final Clock clock;
  private volatile boolean isStarting;

  /** A daily time range, which may span midnight. */
  public record Hours(LocalTime from, LocalTime until) {
    /**
     * Parses a range such as {@code 22:00-07:00}. The end may be {@code 24:00}.
     *
     * @throws DateTimeException if the text is not a valid range
     */
    public static Hours of(String text) {
      int dash = text.indexOf('-');
      String end = text.substring(dash + 1);
      return new Hours(
          LocalTime.parse(text.substring(0, Math.max(dash, 0))),
          end.equals("24:00") ? LocalTime.MIDNIGHT : LocalTime.parse(end));
    }

    boolean contain(LocalTime time) {
      return from.isBefore(until)
          ? !time.isBefore(from) && time.isBefore(until)
          : !time.isBefore(from) || time.isBefore(until);
    }

    @Override
    public String toString() {
      return from + "-" + until;
    }
  }

  /**
   * @param hours the working hours, or null for the whole day
   * @param clock a clock in the time zone of the hours
   */
  public Availability(@Nullable Hours hours, Clock clock) {
    this.hours = hours;
    this.clock = clock;
  }

  /** Returns an instance without working hours. */
  public static Availability always() {
    return new Availability(null, Clock.systemUTC());
  }

  void setStarting(boolean isStarting) {
    this.isStarting = isStarting;
  }

  /** Returns the reason why the machine is currently unavailable, or empty if it is available. */
  Optional<String> obstacle() {
    if (isStarting) {
      return Optional.of("its application is starting");
    }
    if (hours != null && !hours.contain(LocalTime.now(clock))) {
      return Optional.of("this machine accepts jobs only during %s".formatted(hours));
    }
    return Optional.empty();
  }
}
