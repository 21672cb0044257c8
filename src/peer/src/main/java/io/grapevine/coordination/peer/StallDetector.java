package io.grapevine.coordination.peer;

import static io.grapevine.limits.Comparables.max;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Measures the time in which this process could not have heard its workers, so that their silence
 * is not held against them. The idea is the local health awareness of Lifeguard (Dadgar, Phillips
 * and Currey, 2018).
 *
 * <p>A process is deaf while it is frozen, which shows as a gap between two iterations of the event
 * loop. It is also deaf while it lacks processor time, because each message passes several virtual
 * threads, and those wait in one run queue with all requests of clients. The loop has a platform
 * thread, so its timers would still fire. Jobs would then fail over from healthy workers, and their
 * new streams would make the run queue longer still.
 *
 * <p>So a probe waits in the same run queue, and whatever it needs beyond 100 ms is a stall. For
 * example, if each probe takes a second, leases run at a tenth of their speed. A worker that has
 * really died is then noticed late, but it is noticed. Confined to the loop thread.
 */
final class StallDetector {
  /** The loop runs at least once a second, so a longer gap shows that this process stood still. */
  private static final Duration MAX_GAP = Duration.ofSeconds(2);

  /** The time that a probe may take, which is also the least time between two probes. */
  private static final Duration MAX_LAG = Duration.ofMillis(100);

  /** A probe that is this late may have been lost for lack of memory, so another one starts. */
  private static final Duration LOST_AFTER = Duration.ofSeconds(30);

  /** Shorter stalls are added up, because the scheduler visits every active job for a report. */
  private static final Duration MIN_REPORT = Duration.ofMillis(500);

  private final Executor probes;
  private @Nullable Instant checkedAt;
  private Instant probeDueAt = Instant.MIN;
  private boolean isProbing;
  private boolean hasReturned;
  private Duration stalled = Duration.ZERO;

  /**
   * @param probes an executor that runs a task on the loop thread, after a detour through a virtual
   *     thread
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
