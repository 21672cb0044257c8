package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardToken;
import io.grapevine.job.Contact;
import io.grapevine.job.Failure;
import io.grapevine.job.JobEvent;
import io.grapevine.job.Receipt;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * One award of a job to one worker, from the dial to its end. The {@link FailureDetector} moves it
 * between its open phases and sets its timers; {@link JobAttempts} starts and ends it.
 */
final class Attempt {
  final AttemptId id;
  final PeerId worker;
  final Slot slot;

  /** The requester that made the award, which is another one after a take-over. */
  final PeerId awardedBy;

  final AwardToken token;
  final Instant awardedAt;

  /** Whether the job may wait at the worker, so that nobody else knows whether it has begun. */
  final boolean isHeld;

  /** Whether it may go on waiting there. */
  boolean mayWait;

  final ProgressThrottle progress = new ProgressThrottle();
  Phase phase = Phase.DIALING;

  /**
   * Whether the payload has been sent. If that was before the confirmation, the worker may start
   * without the requester knowing.
   */
  boolean isPayloadSent;

  /** When the worker began, or may have; absent if the attempt does not count as a start. */
  @Nullable Instant startedAt;

  /**
   * When the current phase times out: the end of the dial timeout, the lease, or the delay before a
   * redial.
   */
  Instant dueAt = Instant.MAX;

  /** When the requester stops trying to reconnect to a lost worker. */
  Instant giveUpAt = Instant.MAX;

  /** Whether the worker has been out of reach for so long that another one may have the job. */
  boolean isOverdue;

  /** When the worker was last heard; the far future before it has confirmed the award. */
  Instant heardAt = Instant.MAX;

  /** What the history says of the worker. */
  Contact contact = Contact.HEARD;

  /** Whether the worker has announced its result, which ends the {@code attemptTimeout}. */
  boolean isFinished;

  /** Whether the requester had no room when the result was last announced. */
  boolean isResultWaiting;

  /** The version of the code that runs it, once its worker has named one. */
  @Nullable String codeVersion;

  /** When the worker last confirmed the award. */
  Instant confirmedAt = Instant.EPOCH;

  /** How the attempt ends if its worker is not reached again. */
  AttemptEnd loss = AttemptEnd.CONNECTION_LOST;

  /** Why the latest dial of a lost attempt failed; empty before the first. */
  String dialError = "";

  /** How often the connection was restored, and how many dials have failed since. */
  int reconnects;

  int failedDials;

  /** How the connection was lost or the attempt ended, for people. */
  String detail = "";

  /** Whether its worker has said that it is about to stop. */
  boolean isStopAnnounced;

  @Nullable AttemptEnd end;
  Instant endedAt = Instant.MAX;

  /** The failure that the worker reported. */
  @Nullable Failure failure;

  /** How long the worker reserves the slot for the next job, by its last message. */
  Duration slotFor = Duration.ZERO;

  enum Phase {
    /** The requester dials the worker and presents the award. */
    DIALING,
    /** The worker has the job. */
    RUNNING,
    /** The worker may have the job, and the requester waits before it dials again. */
    LOST,
    /** The worker may have the job, and the requester has presented the award again. */
    REDIALING,
    OVER
  }

  Attempt(JobEvent.Awarded award, PeerId awardedBy) {
    this.id = award.attempt();
    this.worker = award.worker();
    this.slot = new Slot(award.reservation(), award.slot());
    this.awardedBy = awardedBy;
    this.token = award.token();
    this.awardedAt = award.at();
    this.isHeld = award.held();
    this.mayWait = isHeld;
  }

  boolean isOpen() {
    return phase != Phase.OVER;
  }

  boolean isLost() {
    return phase == Phase.LOST || phase == Phase.REDIALING;
  }

  /** Whether it counts towards {@code maxAttempts}. A held job that is lost may never have run. */
  boolean isCharged() {
    return startedAt != null && !(isHeld && isLoss(end));
  }

  /**
   * Whether a started attempt that ends like this has lost its worker. A restarted one declines it.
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
    return phase == Phase.RUNNING ? dueAt : min(dueAt, giveUpAt);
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

  /** Gives the worker more time to answer. */
  void postpone(Duration time) {
    heardAt =
        heardAt.equals(Instant.MAX) || contact != Contact.HEARD ? heardAt : heardAt.plus(time);
    dueAt = phase == Phase.LOST || dueAt.equals(Instant.MAX) ? dueAt : dueAt.plus(time);
    giveUpAt = giveUpAt.equals(Instant.MAX) ? giveUpAt : giveUpAt.plus(time);
  }

  /** Notes that the contact with the worker is lost, and until when to dial it again. */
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

  /** Whether the receipt is of this attempt. Its digest and its signature were checked before. */
  boolean isProvenBy(Receipt receipt, PeerId requester) {
    return receipt.attempt().equals(id)
        && receipt.worker().equals(worker)
        && receipt.requester().equals(requester);
  }
}
