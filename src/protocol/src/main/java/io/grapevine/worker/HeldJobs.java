package io.grapevine.worker;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.data.Bytes;
import io.grapevine.limits.Comparables;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The prefetched jobs that wait at this worker for a slot, so that no slot is idle while its next
 * award is stored and sent. Their awards are confirmed, and their payloads are transferred as
 * usual. When a slot is reserved for their requester, the oldest held job of that kind starts.
 *
 * <p>A job that has waited much longer than expected is returned to its requester. This happens
 * when a job ahead of it turns out to be slow. The longer its payload took to transfer, the longer
 * the job is held.
 */
final class HeldJobs {
  /** The minimum time for which a job is held before it is returned. */
  static final Duration MIN_WAIT = Duration.ofSeconds(1);

  /**
   * In addition to {@link #MIN_WAIT}, a job is held for this multiple of the sum of its expected
   * wait and its transfer time.
   */
  private static final int WAIT_FACTOR = 3;

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);
  private static final int MAX_JOBS = 256;

  /**
   * The maximum total size of the held payloads that are kept in memory rather than on disk, in
   * bytes.
   */
  private static final int MAX_MEMORY = 24 << 20;

  private final WorkerContext context;
  private final Bidder bidder;

  /** The held jobs, oldest first. */
  private final Map<Assignment, Held> jobs = new LinkedHashMap<>();

  private long memory;

  /**
   * The time of the next check. One timer serves all jobs, since most of them start before it
   * fires.
   */
  private Instant checkAt = Instant.MAX;

  /**
   * A held job.
   *
   * @param since when the job's award arrived
   * @param until when the job is returned to its requester
   * @param payload the payload, or null until it has arrived
   */
  record Held(
      WorkerEvent.AwardReceived award,
      Reservation bid,
      Instant since,
      Instant until,
      @Nullable Content payload) {}

  HeldJobs(WorkerContext context, Bidder bidder) {
    this.context = context;
    this.bidder = bidder;
  }

  /**
   * Confirms and holds an award that has no slot. Returns false if the limit on held jobs or their
   * memory has been reached.
   */
  boolean add(WorkerEvent.AwardReceived award, Reservation bid) {
    if (jobs.size() >= MAX_JOBS || memory >= MAX_MEMORY) {
      return false;
    }
    put(award, bid);
    context.bids.used(bid, context.now());
    context.emit(new WorkerEffect.ConfirmAward(award.assignment(), true));
    return true;
  }

  /** Holds a job whose award is confirmed, but whose payload has not arrived yet. */
  void put(WorkerEvent.AwardReceived award, Reservation bid) {
    Held job = new Held(award, bid, context.now(), context.now().plus(leaseOf(award)), null);
    jobs.put(award.assignment(), job);
    count(job, 1);
    scheduleCheck(job);
  }

  boolean hasPayloadFor(Reservation.Purpose purpose) {
    return waitingFor(purpose).anyMatch(it -> it.payload != null);
  }

  private static Duration leaseOf(WorkerEvent.AwardReceived award) {
    return Comparables.max(
        OpenAttempt.MIN_LEASE, Comparables.min(award.lease(), OpenAttempt.MAX_LEASE));
  }

  private void scheduleCheck(Held job) {
    checkAt =
        Comparables.min(
            checkAt,
            context
                .now()
                .plus(
                    Comparables.min(
                        CHECK_INTERVAL,
                        Duration.ofNanos(
                            leaseOf(job.award).toNanos() / OpenAttempt.HEARTBEATS_PER_LEASE))));
  }

  private void count(Held job, int change) {
    bidder.countHeld(job.bid, change);
    long size = job.award.payloadSize();
    if (size > Bytes.MAX_PIECE) {
      context.payloadBytes += change * size;
    } else {
      memory += change * size;
    }
  }

  /**
   * Extends a held job's deadline when part or all of its payload has arrived.
   *
   * @param payload the complete payload, or null while it is still arriving
   */
  void payloadArrived(Assignment assignment, @Nullable Content payload) {
    Held job = jobs.get(assignment);
    if (job != null && job.payload == null) {
      Duration wait =
          payload == null
              ? leaseOf(job.award)
              : MIN_WAIT.plusMillis(
                  WAIT_FACTOR
                      * bidder
                          .expectedWait(job.bid)
                          .plus(Duration.between(job.since, context.now()))
                          .toMillis());
      jobs.put(
          assignment, new Held(job.award, job.bid, job.since, context.now().plus(wait), payload));
    }
  }

  /**
   * Removes and returns the oldest job with the given purpose, preferring one whose payload has
   * arrived.
   */
  Held next(Reservation.Purpose purpose) {
    Held next =
        waitingFor(purpose)
            .filter(it -> it.payload != null)
            .findFirst()
            .or(() -> waitingFor(purpose).findFirst())
            .orElseThrow();
    remove(next.award.assignment());
    return next;
  }

  private Stream<Held> waitingFor(Reservation.Purpose purpose) {
    return jobs.values().stream().filter(it -> it.bid.purpose().equals(purpose));
  }

  boolean has(Assignment assignment) {
    return jobs.containsKey(assignment);
  }

  boolean hasAny(Predicate<Assignment> wanted) {
    return jobs.keySet().stream().anyMatch(wanted);
  }

  /** Removes a job. The requester may then resend its award. Returns whether the job was held. */
  boolean remove(Assignment assignment) {
    Held job = jobs.remove(assignment);
    if (job != null) {
      count(job, -1);
    }
    checkAt = jobs.isEmpty() ? Instant.MAX : checkAt;
    return job != null;
  }

  /**
   * Hands back the jobs that have timed out or whose bids were withdrawn, and renews the leases of
   * the others.
   */
  void expire() {
    if (context.isPast(checkAt)) {
      checkAt = Instant.MAX;
      for (Held job : List.copyOf(jobs.values())) {
        if (context.isPast(job.until) || bidder.isWithdrawn(job.bid)) {
          giveBack(job.award.assignment());
        } else {
          context.emit(new WorkerEffect.SendHeartbeat(job.award.assignment(), null));
          scheduleCheck(job);
        }
      }
    }
  }

  void giveAllBack() {
    List.copyOf(jobs.keySet()).forEach(this::giveBack);
  }

  /**
   * Reports to the requester that the job has not started, and ensures that this attempt never
   * starts.
   */
  private void giveBack(Assignment assignment) {
    remove(assignment);
    context.bids.forbid(assignment);
    Failure failure =
        Failure.transientFailure(FailureCode.WORK_FAILED, "no slot became free for the job");
    context.emit(new WorkerEffect.SendFailure(assignment, failure, false, Duration.ZERO));
  }

  Optional<Instant> nextDeadline() {
    return Optional.of(checkAt).filter(Instant.MAX::isAfter);
  }
}
