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
 * The jobs that wait at this worker for a slot, so that none stands idle while its next award is
 * stored and sent. Their awards are confirmed, and their payloads come as usual. When a slot goes
 * to their requester, the oldest held job of that kind begins.
 *
 * <p>A job that has waited much longer than expected goes back to its requester. That happens when
 * a job ahead of it turns out to be long. The longer its payload has travelled, the longer it
 * stays.
 */
final class HeldJobs {
  /** The least time for which a job waits. */
  static final Duration MIN_WAIT = Duration.ofSeconds(1);

  /** Beyond that, it waits so many times as long as its expected wait and its transfer together. */
  private static final int PATIENCE = 3;

  private static final Duration LOOK_INTERVAL = Duration.ofMillis(250);
  private static final int MAX_JOBS = 256;

  /** The most bytes of the payloads that are not large enough for the disk. */
  private static final int MAX_MEMORY = 24 << 20;

  private final WorkerContext context;
  private final Bidder bidder;

  /** The oldest first. */
  private final Map<Assignment, Held> jobs = new LinkedHashMap<>();

  private long memory;

  /** One timer serves all jobs, since most of them leave before it is due. */
  private Instant lookAt = Instant.MAX;

  /**
   * A job that waits.
   *
   * @param since when its award came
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

  /** Confirms an award without a slot. Returns false if there is no room for it. */
  boolean add(WorkerEvent.AwardReceived award, Reservation bid) {
    if (jobs.size() >= MAX_JOBS || memory >= MAX_MEMORY) {
      return false;
    }
    put(award, bid);
    context.bids.used(bid, context.now());
    context.emit(new WorkerEffect.ConfirmAward(award.assignment(), true));
    return true;
  }

  /** Holds a job whose award is confirmed, and whose payload has yet to come. */
  void put(WorkerEvent.AwardReceived award, Reservation bid) {
    Held job = new Held(award, bid, context.now(), context.now().plus(leaseOf(award)), null);
    jobs.put(award.assignment(), job);
    count(job, 1);
    lookSoon(job);
  }

  boolean hasPayloadFor(Reservation.Purpose purpose) {
    return waitingFor(purpose).anyMatch(it -> it.payload != null);
  }

  private static Duration leaseOf(WorkerEvent.AwardReceived award) {
    return Comparables.max(
        OpenAttempt.MIN_LEASE, Comparables.min(award.lease(), OpenAttempt.MAX_LEASE));
  }

  private void lookSoon(Held job) {
    lookAt =
        Comparables.min(
            lookAt,
            context
                .now()
                .plus(
                    Comparables.min(
                        LOOK_INTERVAL,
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
   * Notes news of a job's payload.
   *
   * @param payload the payload, or null until it has arrived
   */
  void payloadArrived(Assignment assignment, @Nullable Content payload) {
    Held job = jobs.get(assignment);
    if (job != null && job.payload == null) {
      Duration wait =
          payload == null
              ? leaseOf(job.award)
              : MIN_WAIT.plusMillis(
                  PATIENCE
                      * bidder
                          .expectedWait(job.bid)
                          .plus(Duration.between(job.since, context.now()))
                          .toMillis());
      jobs.put(
          assignment, new Held(job.award, job.bid, job.since, context.now().plus(wait), payload));
    }
  }

  /** Removes the oldest job that waits for such a slot, and prefers one whose payload has come. */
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

  /** Forgets a job, whose award may then be presented anew. Returns whether it was held. */
  boolean remove(Assignment assignment) {
    Held job = jobs.remove(assignment);
    if (job != null) {
      count(job, -1);
    }
    lookAt = jobs.isEmpty() ? Instant.MAX : lookAt;
    return job != null;
  }

  /**
   * Gives back the jobs that have waited for too long or in vain, and renews the leases of the
   * others.
   */
  void expire() {
    if (context.isPast(lookAt)) {
      lookAt = Instant.MAX;
      for (Held job : List.copyOf(jobs.values())) {
        if (context.isPast(job.until) || bidder.isWithdrawn(job.bid)) {
          giveBack(job.award.assignment());
        } else {
          context.emit(new WorkerEffect.SendHeartbeat(job.award.assignment(), null));
          lookSoon(job);
        }
      }
    }
  }

  void giveAllBack() {
    List.copyOf(jobs.keySet()).forEach(this::giveBack);
  }

  /** Tells the requester that the job has not begun, and makes sure that it never does. */
  private void giveBack(Assignment assignment) {
    remove(assignment);
    context.bids.forbid(assignment);
    Failure failure =
        Failure.transientFailure(FailureCode.WORK_FAILED, "no slot became free for the job");
    context.emit(new WorkerEffect.SendFailure(assignment, failure, false, Duration.ZERO));
  }

  Optional<Instant> nextDeadline() {
    return Optional.of(lookAt).filter(Instant.MAX::isAfter);
  }
}
