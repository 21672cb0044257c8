package io.grapevine.worker;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Client;
import io.grapevine.job.Progress;
import io.grapevine.job.WorkType;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * An attempt that occupies a slot, either because it is waiting for its payload or because its
 * handler is running.
 */
final class OpenAttempt {
  /** The minimum lease. A shorter one would require too many heartbeats. */
  static final Duration MIN_LEASE = Duration.ofMillis(100);

  /**
   * The maximum lease. With a longer one, a payload that never arrives would block a slot for too
   * long.
   */
  static final Duration MAX_LEASE = Duration.ofMinutes(1);

  /** The maximum run time of a handler. */
  static final Duration MAX_TIME_LEFT = Duration.ofDays(365);

  /**
   * The minimum interval between heartbeats that are triggered by progress. A run shorter than this
   * reports no progress.
   */
  private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(500);

  /** The interval between checks of whether a disconnected requester still wants the attempt. */
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(3);

  static final int HEARTBEATS_PER_LEASE = 3;

  final Assignment assignment;
  final Reservation bid;

  /** Whether the requester is in this process, so that a late payload is no sign of a fault. */
  private final boolean isLocal;

  /** The client that submitted the job; null if the award does not identify one. */
  final @Nullable Client submitter;

  /** The award, while its payload has not arrived yet; null once the handler is running. */
  WorkerEvent.@Nullable AwardReceived awaited;

  Instant startedAt = Instant.MAX;

  /** The payload size in bytes if the payload is large enough to be stored on disk; otherwise 0. */
  long largePayloadSize;

  /** Whether the requester is connected; if not, there are no heartbeats. */
  boolean isConnected;

  /** The progress that has not been sent to the requester yet. */
  @Nullable Progress progress;

  /** How long the requester waits for a heartbeat before it suspects this worker. */
  private Duration lease = MAX_LEASE;

  private Instant heardAt = Instant.EPOCH;

  OpenAttempt(Assignment assignment, Reservation bid, @Nullable Client submitter, boolean isLocal) {
    this.assignment = assignment;
    this.isLocal = isLocal;
    this.bid = bid;

    this.submitter = submitter;
  }

  WorkType type() {
    return bid.purpose().kind().type();
  }

  boolean isRunning() {
    return awaited == null;
  }

  /** Records that the requester has sent or resent the award, and applies the requested lease. */
  void connected(Duration asked, Instant now) {
    isConnected = true;
    lease = max(MIN_LEASE, min(asked, MAX_LEASE));
    heard(now);
  }

  /** Restarts the timer for the next heartbeat or check. */
  void heard(Instant now) {
    heardAt = now;
  }

  /** When the wait for the payload ends, or a heartbeat or check is due. */
  Instant nextDeadline() {
    Duration payloadWait = isLocal ? MAX_LEASE : lease;
    Duration silence = isRunning() ? lease.dividedBy(HEARTBEATS_PER_LEASE) : payloadWait;
    Instant next = heardAt.plus(progress == null ? silence : min(silence, PROGRESS_INTERVAL));
    return isConnected ? next : heardAt.plus(CHECK_INTERVAL);
  }
}
