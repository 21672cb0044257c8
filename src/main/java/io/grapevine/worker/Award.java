package io.grapevine.worker;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.Digest;
import io.grapevine.job.WorkType;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * An accepted award, with its durations limited to what is reasonable.
 *
 * @param bid on which it came
 * @param payloadDigest the digest that the payload must have
 * @param lease how long the requester waits for a sign of life
 * @param endsAt the job's deadline
 * @param submitter absent if the requester names none
 */
record Award(
    Reservation bid,
    long payloadSize,
    Digest payloadDigest,
    Duration lease,
    Instant endsAt,
    @Nullable Client submitter) {
  /** A shorter lease would need too many heartbeats. */
  static final Duration LEASE_MIN = Duration.ofMillis(100);

  /** With a longer lease, a payload that never comes would hold a slot for too long. */
  static final Duration LEASE_MAX = Duration.ofMinutes(1);

  /** Longer jobs are stopped after this time. */
  static final Duration TIME_LEFT_MAX = Duration.ofDays(365);

  private static final int HEARTBEATS_PER_LEASE = 3;

  static Award of(WorkerEvent.AwardReceived event, Reservation bid, Instant now) {
    return new Award(
        bid,
        event.payloadSize(),
        event.payloadDigest(),
        limited(event.lease()),
        now.plus(max(Duration.ZERO, min(event.timeLeft(), TIME_LEFT_MAX))),
        event.submitter() == null
            ? null
            : new Client(event.submitter(), event.assignment().requester()));
  }

  /** The award of an attempt from before a restart; its requester's lease is not known. */
  static Award of(StoredAttempt stored, Reservation bid) {
    Content payload = stored.payload();
    return new Award(
        bid, payload.size(), payload.digest(), LEASE_MAX, stored.endsAt(), stored.submitter());
  }

  Award withLease(Duration asked) {
    return new Award(bid, payloadSize, payloadDigest, limited(asked), endsAt, submitter);
  }

  private static Duration limited(Duration lease) {
    return max(LEASE_MIN, min(lease, LEASE_MAX));
  }

  WorkType type() {
    return bid.purpose().kind().type();
  }

  boolean isFor(Content payload) {
    return payload.size() == payloadSize && payload.digest().equals(payloadDigest);
  }

  /** Longest time between two heartbeats. */
  Duration heartbeatInterval() {
    return lease.dividedBy(HEARTBEATS_PER_LEASE);
  }
}
