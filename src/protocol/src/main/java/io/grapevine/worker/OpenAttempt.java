package io.grapevine.worker;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Client;
import io.grapevine.job.Progress;
import io.grapevine.job.WorkType;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** An attempt that uses a slot: it waits for its payload, or its handler runs. */
final class OpenAttempt {
  /** A shorter lease would need too many heartbeats. */
  static final Duration MIN_LEASE = Duration.ofMillis(100);

  /** With a longer lease, a payload that never comes would hold a slot for too long. */
  static final Duration MAX_LEASE = Duration.ofMinutes(1);

  /** Longer jobs are stopped after this time. */
  static final Duration MAX_TIME_LEFT = Duration.ofDays(365);

  /** Shortest time between two heartbeats because of progress; a shorter run reports none. */
  private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(500);

  /** Pause between two checks whether a requester without a channel still wants the attempt. */
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(3);

  static final int HEARTBEATS_PER_LEASE = 3;

  final Assignment assignment;
  final Reservation bid;

  /** The client that submitted the job; null if the requester did not name one. */
  final @Nullable Client submitter;

  /** The award whose payload has not come yet; absent once the handler runs. */
  WorkerEvent.@Nullable AwardReceived awaited;

  Instant startedAt = Instant.MAX;

  /** The size of its payload if that is large, and so needs room on the disk; else 0. */
  long largePayloadSize;

  /** Whether the requester is connected; if not, there are no heartbeats. */
  boolean isConnected;

  /** The progress that the requester does not know yet. */
  @Nullable Progress progress;

  /** How long the requester waits for a heartbeat before it suspects this worker. */
  private Duration lease = MAX_LEASE;

  private Instant heardAt = Instant.EPOCH;

  OpenAttempt(Assignment assignment, Reservation bid, @Nullable Client submitter) {
    this.assignment = assignment;
    this.bid = bid;

    this.submitter = submitter;
  }

  WorkType type() {
    return bid.purpose().kind().type();
  }

  boolean isRunning() {
    return awaited == null;
  }

  /** The requester has presented the award. */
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
    Duration silence = isRunning() ? lease.dividedBy(HEARTBEATS_PER_LEASE) : lease;
    Instant next = heardAt.plus(progress == null ? silence : min(silence, PROGRESS_INTERVAL));
    return isConnected ? next : heardAt.plus(CHECK_INTERVAL);
  }
}
