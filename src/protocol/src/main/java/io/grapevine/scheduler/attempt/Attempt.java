package io.grapevine.scheduler.attempt;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardToken;
import io.grapevine.job.Contact;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Receipt;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.market.Booking;
import io.grapevine.scheduler.market.Slot;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * One award of a job to one worker, from the dial to its end. The {@link FailureDetector} moves it
 * between its open phases and sets its timers; {@link JobAttempts} starts and ends it.
 */
public final class Attempt {
  final AttemptId id;
  final PeerId worker;
  public final Booking booking;

  /** The job with the options that the worker has declared for this attempt. */
  final JobSpec job;

  /**
   * The requester that made the award. After a take-over, this differs from the current requester.
   */
  final PeerId awardedBy;

  /** Whether the worker is in this process. It may then be slow, but it cannot be out of reach. */
  final boolean isLocal;

  final AwardToken token;
  final Instant awardedAt;

  /**
   * Whether the worker may hold the job until a slot is free, in which case only the worker knows
   * whether it has started.
   */
  final boolean isHeld;

  /** Whether the worker may continue to hold the job. Cleared when the job is recalled. */
  boolean mayWait;

  final ProgressThrottle progress = new ProgressThrottle();
  Phase phase = Phase.DIALING;

  /**
   * Whether the payload has been sent. If it was sent before the award was confirmed, the worker
   * may start without the requester knowing.
   */
  boolean isPayloadSent;

  /**
   * When the worker started the job, or may have started it; null if the attempt does not count as
   * started.
   */
  @Nullable Instant startedAt;

  /**
   * When the current phase times out: the end of the dial timeout, the lease, or the delay before a
   * redial.
   */
  Instant dueAt = Instant.MAX;

  /** When the requester stops trying to reconnect to a lost worker. */
  Instant giveUpAt = Instant.MAX;

  /** The end of the search for the worker after a restart. The job does not expire before it. */
  Instant searchEnd = Instant.MIN;

  /** Whether a search has begun since the worker last confirmed the award. */
  boolean isSearched;

  /** Whether the worker has been unreachable for long enough that the job may be reassigned. */
  boolean isOverdue;

  /**
   * When the last message from the worker arrived; {@code Instant.MAX} until it confirms the award.
   */
  Instant heardAt = Instant.MAX;

  /** The contact state that was last recorded in the job's history. */
  Contact contact = Contact.HEARD;

  /**
   * Whether the worker has announced its result, after which the {@code attemptTimeout} no longer
   * applies.
   */
  boolean isFinished;

  /** Whether the requester lacked disk space when the result was last announced. */
  boolean isResultWaiting;

  /** The version of the code that runs the attempt, once the worker has reported it. */
  @Nullable String codeVersion;

  /** When the worker last confirmed the award. */
  Instant confirmedAt = Instant.EPOCH;

  /** The end reason to record if the worker cannot be reached again. */
  AttemptEnd loss = AttemptEnd.CONNECTION_LOST;

  /** The error from the latest failed redial; empty if none has failed. */
  String dialError = "";

  /**
   * The number of consecutive reconnections. {@code failedDials} counts the dials that have failed
   * since the latest loss of contact.
   */
  int reconnects;

  int failedDials;

  /** A human-readable explanation of why the connection was lost or the attempt ended. */
  String detail = "";

  /** Whether the worker has announced that it is shutting down. */
  boolean isStopAnnounced;

  public @Nullable AttemptEnd end;
  Instant endedAt = Instant.MAX;

  /** The failure that the worker reported. */
  @Nullable Failure failure;

  /** How long the worker reserves the slot for the next job, according to its last message. */
  public Duration slotFor = Duration.ZERO;

  public enum Phase {
    /** The requester is dialling the worker to send it the award. */
    DIALING,
    /** The worker has the job. */
    RUNNING,
    /** The worker may have the job, and the requester is waiting before it dials again. */
    LOST,
    /** The worker may have the job, and the requester has resent the award. */
    REDIALING,
    OVER
  }

  public Attempt(JobSpec job, JobEvent.Awarded award, PeerId awardedBy, PeerId self) {
    this.job = job.under(award.slot().declared());
    this.id = award.attempt();
    this.worker = award.worker();
    this.booking =
        new Booking(
            worker, award.token(), new Slot(award.reservation(), award.slot()), award.held());
    this.awardedBy = awardedBy;
    this.isLocal = worker.equals(self);
    this.token = award.token();
    this.awardedAt = award.at();
    this.isHeld = award.held();
    this.mayWait = isHeld;
  }

  boolean isAtMostOnce() {
    return job.options().delivery() == Delivery.AT_MOST_ONCE;
  }

  boolean isOpen() {
    return phase != Phase.OVER;
  }

  boolean isLost() {
    return phase == Phase.LOST || phase == Phase.REDIALING;
  }

  /**
   * Whether this attempt counts towards {@code maxAttempts}. A held attempt whose worker was lost
   * does not count, because it may never have run.
   */
  boolean isCharged() {
    return startedAt != null && !(isHeld && isLoss(end));
  }

  /**
   * Whether this end reason means that a started attempt lost its worker. {@code DECLINED} counts
   * because a restarted worker declines to continue the attempt.
   */
  static boolean isLoss(@Nullable AttemptEnd end) {
    return end == AttemptEnd.CONNECTION_LOST
        || end == AttemptEnd.HEARTBEATS_MISSED
        || end == AttemptEnd.DECLINED;
  }

  /** Whether the worker may have the payload. */
  boolean mayHaveBegun() {
    return phase != Phase.DIALING || isPayloadSent;
  }

  /** The earliest timeout that applies in the current phase. */
  Instant timer() {
    return phase == Phase.LOST ? min(dueAt, giveUpAt) : dueAt;
  }

  /**
   * The start time, capped at now so that a clock that was set back does not extend the attempt.
   */
  Instant start(Instant now) {
    return startedAt == null ? now : min(startedAt, now);
  }

  /** Replays an entry of the history. */
  void restore(JobEvent.ContactChanged change) {
    contact = change.contact();
    heardAt = change.heardAt();
    isResultWaiting = contact == Contact.RESULT_WAITING;
    isFinished |= isResultWaiting;
  }

  /** Extends the attempt's timeouts by the given duration. A redial that fell due stays due. */
  void postpone(Duration time, Instant now) {
    heardAt =
        heardAt.equals(Instant.MAX) || contact != Contact.HEARD ? heardAt : heardAt.plus(time);
    dueAt = phase == Phase.LOST || dueAt.equals(Instant.MAX) ? max(dueAt, now) : dueAt.plus(time);
    giveUpAt = giveUpAt.equals(Instant.MAX) ? giveUpAt : giveUpAt.plus(time);
    searchEnd = searchEnd.plus(time);
  }

  /** Records that contact with the worker was lost, and sets the deadline for redialling it. */
  void lost(Instant until, AttemptEnd how, String why) {
    giveUpAt = until;
    loss = how;
    detail = why;
    isOverdue = false;
    dialError = "";
    failedDials = 0;
  }

  /** Ends the attempt. If its work never began, it does not count towards {@code maxAttempts}. */
  void ended(AttemptEnd how, String why, Instant at) {
    endedAt = at;
    isOverdue = false;
    phase = Phase.OVER;
    end = how;
    detail = why;
    startedAt = how == AttemptEnd.NOT_BEGUN ? null : startedAt;
  }

  /**
   * Whether the receipt belongs to this attempt. Its digest and signature have already been
   * verified.
   */
  boolean isProvenBy(Receipt receipt, PeerId requester) {
    return receipt.attempt().equals(id)
        && receipt.worker().equals(worker)
        && receipt.requester().equals(requester);
  }
}
