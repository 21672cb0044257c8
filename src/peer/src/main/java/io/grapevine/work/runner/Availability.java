package io.grapevine.work.runner;

import io.grapevine.coordination.machine.MachinePause;
import java.time.Clock;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this machine accepts jobs. While unavailable, it does not bid. Running jobs
 * continue, except during a {@link MachinePause}. Thread-safe.
 */
public final class Availability {
  /**
   * The machine counts as in use if other programs take more than this fraction of its CPU time.
   */
  private static final double MAX_OTHERS = 0.25;

  /** The machine counts as idle after this time without other load. */
  private static final Duration QUIET = Duration.ofMinutes(1);

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm z", Locale.ENGLISH);
  private static final DateTimeFormatter DAY_AND_TIME =
      DateTimeFormatter.ofPattern("EEEE HH:mm z", Locale.ENGLISH);

  private final MachinePause pause;
  private final @Nullable Hours hours;
  private final boolean onlyWhenIdle;
  private final Clock clock;
  private final DoubleSupplier others;
  private long busyAt;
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
   * @param onlyWhenIdle whether the machine works only while it is otherwise idle
   * @param clock a clock in the time zone of the hours
   * @param loadByOthers the current CPU usage of other processes, from 0 to 1
   */
  public Availability(
      MachinePause pause,
      @Nullable Hours hours,
      boolean onlyWhenIdle,
      Clock clock,
      DoubleSupplier loadByOthers) {
    this.pause = pause;
    this.hours = hours;
    this.onlyWhenIdle = onlyWhenIdle;
    this.clock = clock;
    this.others = loadByOthers;
    this.busyAt = clock.millis() - QUIET.toMillis();
  }

  /** Returns an instance that is always available unless it is paused. */
  public static Availability always() {
    Clock clock = Clock.systemUTC();
    return new Availability(new MachinePause(null, clock), null, false, clock, () -> 0);
  }

  void setStarting(boolean isStarting) {
    this.isStarting = isStarting;
  }

  MachinePause pause() {
    return pause;
  }

  /** Returns the reason why the machine is currently unavailable, or empty if it is available. */
  Optional<String> obstacle() {
    if (isStarting) {
      return Optional.of("its application is starting");
    }
    Optional<Instant> end = pause.end();
    if (end.isPresent()) {
      DateTimeFormatter format = pause.left().toDays() == 0 ? TIME : DAY_AND_TIME;
      return Optional.of(
          "paused by its owner until " + format.format(end.get().atZone(clock.getZone())));
    }
    if (hours != null && !hours.contain(LocalTime.now(clock))) {
      return Optional.of("this machine accepts jobs only during %s".formatted(hours));
    }
    return onlyWhenIdle && isInUse()
        ? Optional.of("this machine is in use by other programs")
        : Optional.empty();
  }

  private synchronized boolean isInUse() {
    long now = clock.millis();
    if (others.getAsDouble() > MAX_OTHERS) {
      busyAt = now;
    }
    return now - busyAt < QUIET.toMillis();
  }
}
