package io.grapevine.limits;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An adaptive rate limiter that learns from a service's refusals how fast it may be called.
 *
 * <p>Calls are unlimited until the first refusal, which blocks all calls for a backoff period.
 * After the backoff they are evenly spaced, at slightly less than the rate that the service
 * accepted before it refused. That rate stays constant for a while and then rises with each call,
 * until the service refuses again or the limit is lifted. Not thread-safe.
 *
 * @param <K> the type of the key that identifies a call
 */
public final class AdaptiveRateLimit<K> {
  /** The number of recent calls that are remembered. */
  private static final int MAX_CALLS = 256;

  private static final Duration MIN_BACKOFF = Duration.ofMillis(100);

  /** Pacing ends when the interval falls below this value. */
  private static final Duration MIN_INTERVAL = Duration.ofMillis(1);

  /**
   * A safety factor on the interval, because jitter makes calls arrive less evenly than they are
   * sent.
   */
  private static final double MARGIN = 1.05;

  /**
   * The window of the first measurement, in multiples of the backoff. It is longer than later
   * windows because the first calls take longer to reach the service. Overestimating the rate only
   * causes one more backoff, whereas underestimating it wastes much more time.
   */
  private static final int FIRST_WINDOW = 3;

  /**
   * Each accepted call in the measurement window keeps the new rate constant for this much longer.
   */
  private static final Duration STEADY_PER_CALL = Duration.ofSeconds(3);

  private static final int MAX_STEADY_CALLS = 5;

  /**
   * Each earlier backoff keeps the rate constant for this many additional calls, since repeated
   * backoffs suggest a permanent limit.
   */
  private static final int STEADY_PER_BACKOFF = 4;

  private static final int MAX_BACKOFFS = 4;

  /**
   * After the steady period, the n-th call multiplies the interval by the n-th power of this
   * factor.
   */
  private static final double FASTER = 0.9;

  private final Map<K, Call> calls = new BoundedMap<>(MAX_CALLS);
  private final Duration usual;
  private Duration interval = Duration.ZERO;
  private Instant blockedUntil = Instant.EPOCH;
  private Instant steadyUntil = Instant.EPOCH;
  private Instant nextAt = Instant.EPOCH;
  private int faster;
  private int backoffs;

  /** The start time of the call whose refusal caused the latest backoff. */
  private Instant refusedAt = Instant.EPOCH;

  private Duration refusedInterval = Duration.ZERO;

  /** The time since which the service has refused every call. */
  private Instant closedSince = Instant.EPOCH;

  private record Call(Instant at, boolean isAccepted) {}

  /**
   * Creates a limiter that does not delay any call yet.
   *
   * @param usual the interval between calls that the caller already enforces; zero if there is none
   */
  public AdaptiveRateLimit(Duration usual) {
    this.usual = usual;
  }

  /** Records that a call starts. It counts as accepted unless it is refused later. */
  public void started(K key, Instant now) {
    calls.put(key, new Call(now, true));
  }

  /** Delays the next call by one interval, and raises the rate if the steady period is over. */
  public void advance(Instant now) {
    if (now.isAfter(steadyUntil) && interval.isPositive()) {
      interval = times(interval, Math.pow(FASTER, ++faster));
      if (interval.compareTo(max(usual, MIN_INTERVAL)) < 0) {
        interval = Duration.ZERO;
        backoffs = 0;
      }
    }
    nextAt = now.plus(interval);
  }

  /**
   * Records that the service refused a call, and starts a backoff.
   *
   * @param asked the backoff that the service requested; null if it requested none
   * @param isLimited tests whether the call with a given key counted towards the same limit
   */
  public void refused(K key, @Nullable Duration asked, Predicate<K> isLimited, Instant now) {
    Instant began = calls.getOrDefault(key, new Call(now, false)).at();
    calls.put(key, new Call(began, false));
    // Refusals of calls that were already in flight belong to the same overload, so they do not
    // count again.
    if (!began.isBefore(blockedUntil)) {
      boolean wasOpen = interval.isZero() || passedSince(blockedUntil, isLimited) > 0;
      closedSince = wasOpen ? began : closedSince;
      backoffs += wasOpen ? 1 : 0;
      refusedAt = began;
      refusedInterval = wasOpen ? max(interval, usual) : times(interval, 0.5);
    }
    Duration named = asked == null ? RetryDelay.FIRST : max(asked, MIN_BACKOFF);
    // The longer the service has refused every call, the longer the backoff.
    blockedUntil =
        max(blockedUntil, now.plus(max(named, min(closedFor().dividedBy(4), RetryDelay.LONGEST))));
    Duration window = backoffs > 1 ? named : named.multipliedBy(FIRST_WINDOW);
    learn(named, passedSince(refusedAt.minus(window), isLimited));
  }

  private void learn(Duration backoff, int passed) {
    Duration measured =
        passed > 0
            ? max(times(backoff, MARGIN / passed), times(refusedInterval, MARGIN * MARGIN))
            : max(
                backoff.dividedBy(10),
                min(refusedInterval.multipliedBy(2), times(backoff, MARGIN)));
    interval = min(measured, RetryDelay.LONGEST);
    faster = 0;
    steadyUntil =
        blockedUntil
            .plus(STEADY_PER_CALL.multipliedBy(Math.min(passed, MAX_STEADY_CALLS)))
            .plus(
                interval.multipliedBy(
                    (long) STEADY_PER_BACKOFF * Math.clamp(backoffs - 1L, 0, MAX_BACKOFFS)));
  }

  private int passedSince(Instant since, Predicate<K> isLimited) {
    return (int)
        calls.entrySet().stream()
            .filter(call -> !call.getValue().at().isBefore(since) && isLimited.test(call.getKey()))
            .filter(call -> call.getValue().isAccepted())
            .count();
  }

  private static Duration times(Duration time, double factor) {
    return Duration.ofNanos((long) (time.toNanos() * factor));
  }

  /** Returns the interval between calls, or zero if calls are not paced. */
  public Duration interval() {
    return interval;
  }

  /** The end of the latest backoff. */
  public Instant blockedUntil() {
    return blockedUntil;
  }

  /** When the next call may begin. */
  public Instant nextAt() {
    return max(nextAt, blockedUntil);
  }

  /** Returns how long the service had been refusing every call, as of its latest refusal. */
  public Duration closedFor() {
    return Duration.between(closedSince, refusedAt);
  }
}
