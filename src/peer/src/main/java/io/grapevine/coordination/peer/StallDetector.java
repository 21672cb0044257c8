package io.grapevine.coordination.peer;

import static io.grapevine.limits.Comparables.max;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Measures the time during which this process could not receive messages from its workers, so that
 * they are not blamed for the silence. This follows the local health awareness of Lifeguard
 * (Dadgar, Phillips and Currey, 2018).
 *
 * <p>A process receives nothing while it is frozen, which shows up as a gap between two iterations
 * of the event loop. Messages are also delayed under CPU starvation, because each one passes
 * through several virtual threads, which share a run queue with all client requests. The loop runs
 * on a platform thread, so its timers would still fire. Jobs would then fail over from healthy
 * workers, and their new streams would lengthen the run queue further.
 *
 * <p>To detect this, a probe is sent through the same run queue, and any latency beyond 100 ms
 * counts as stall time. For example, if each probe takes a second, leases elapse at a tenth of
 * their normal speed. A worker that has really died is still detected, only later. Confined to the
 * loop thread.
 */
final class StallDetector {
  /**
   * The loop runs at least once a second, so a gap longer than this means that the process was
   * frozen.
   */
  private static final Duration MAX_GAP = Duration.ofSeconds(2);

  /** Probe latency that does not count as a stall. Also the minimum interval between probes. */
  private static final Duration MAX_LAG = Duration.ofMillis(100);

  /**
   * Time after which a probe is presumed lost, for example to an out-of-memory error, and a new one
   * is sent.
   */
  private static final Duration LOST_AFTER = Duration.ofSeconds(30);

  /**
   * Minimum stall time to report. Shorter stalls are accumulated, because each report makes the
   * scheduler visit every active job.
   */
  private static final Duration MIN_REPORT = Duration.ofMillis(500);

  private final Executor probes;
  private @Nullable Instant checkedAt;
  private Instant probeDueAt = Instant.MIN;
  private boolean isProbing;
  private boolean hasReturned;
  private Duration stalled = Duration.ZERO;

  /**
   * @param probes an executor that posts a task to the loop thread from a new virtual thread
   */
  StallDetector(Executor probes) {
    this.probes = probes;
  }

  /** Returns the stalled time that has not been reported yet, once it is long enough. */
  Optional<Duration> check(Instant now) {
    if (checkedAt != null && now.isAfter(checkedAt.plus(MAX_GAP))) {
      stalled = stalled.plus(Duration.between(checkedAt, now));
    } else if (checkedAt != null && isProbing && now.isAfter(probeDueAt)) {
      stalled = stalled.plus(Duration.between(max(checkedAt, probeDueAt), now));
    }
    checkedAt = now;
    if (hasReturned || now.isAfter(probeDueAt.plus(LOST_AFTER))) {
      isProbing = false;
    }
    if (!isProbing && !now.isBefore(probeDueAt)) {
      isProbing = true;
      hasReturned = false;
      probeDueAt = now.plus(MAX_LAG);
      probes.execute(() -> hasReturned = true);
    }
    if (stalled.compareTo(MIN_REPORT) < 0) {
      return Optional.empty();
    }
    Duration report = stalled;
    stalled = Duration.ZERO;
    return Optional.of(report);
  }
}
