package io.grapevine.scheduler.attempt;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AwardCredential;
import io.grapevine.job.Contact;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.ReconnectPolicy;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.attempt.Attempt.Phase;
import io.grapevine.scheduler.market.WorkerRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Monitors the workers of one job, and decides when a worker is lost. It dials the worker, renews
 * the lease on each heartbeat, and reconnects when a connection breaks. It only reports a {@link
 * Loss}; {@link JobAttempts} decides how to handle it.
 *
 * <p>Losing a connection does not lose the job, because the worker continues to run it and retains
 * the result. An attempt therefore goes through these phases:
 *
 * <pre>
 * DIALING --confirmed--&gt; RUNNING --connection breaks--&gt; REDIALING &lt;--delay--&gt; LOST
 *                           ^-----------confirmed-----------'
 * </pre>
 *
 * <p>For example, the Wi-Fi of a worker drops for 200 ms. The requester immediately redials to
 * resend the award, but that dial fails. The next dial succeeds 250 ms later, and the worker
 * confirms that it is still running the attempt. The interruption does not appear in the job's
 * history.
 *
 * <p>The same silence timeout applies to all jobs. A worker may be silent for one lease, or for a
 * tenth of the time that the attempt has run if that is longer. After that the attempt is
 * <em>overdue</em>: the job requests a slot elsewhere, while the requester keeps dialling the
 * silent worker. The attempt continues if that worker responds before another one provides a slot.
 * A worker that closes its connection and cannot be reached for a second has most likely died, so
 * it is overdue immediately. The timeouts of the attempt and of the job limit these waits, but not
 * the {@link #search} for a worker after the requester itself was away.
 *
 * <p>A job that may not be started again cannot fail over. It waits at least a minute for its
 * worker, and then fails.
 *
 * <p>The worker of this process is never silent, however busy the machine is. It has no dial
 * timeout and no lease. An award that it does not answer ends at the attempt's timeout, or else at
 * the job's.
 */
final class FailureDetector {
  /** The maximum time spent redialling the worker of an at-most-once job after a restart. */
  private static final Duration MAX_SEARCH = Duration.ofMinutes(10);

  /** The minimum silence timeout for a job that may not be started again. */
  private static final Duration MIN_LAST_START_TIMEOUT = Duration.ofMinutes(1);

  /** The time limit in an award that is resent after the job's timeout. It must be positive. */
  private static final Duration MIN_WORK_TIME = Duration.ofMillis(1);

  /** A worker may be silent for the attempt's elapsed run time divided by this value. */
  private static final int RUN_TIME_DIVISOR = 10;

  /**
   * The maximum number of lease periods to wait for a worker that appears to be overloaded rather
   * than dead.
   */
  private static final int MAX_LEASES = 4;

  /**
   * The number of lease periods of silence after which clients are notified. A normal fail-over
   * completes before then.
   */
  private static final int LEASES_UNTIL_SILENT = 2;

  private final JobSpec spec;
  private final SchedulerConfig config;
  private final AttemptBudget attempts;
  private final WorkerRegistry registry;
  private final WriteAhead writeAhead;
  private final Supplier<Instant> clock;
  private final Supplier<Instant> deadline;
  private final BooleanSupplier mayStartAgain;

  /** When a worker of this job last confirmed or sent a heartbeat. */
  private Instant heardAt = Instant.EPOCH;

  /**
   * The number of times that the job has been resumed, which is sent to workers as a fencing token.
   */
  private int takeOvers;

  /**
   * The decision that an attempt must end without a result.
   *
   * @param mayHaveStarted whether the worker may have begun the work
   */
  record Loss(Attempt attempt, AttemptEnd end, String detail, boolean mayHaveStarted) {}

  /**
   * @param clock supplies the time of the event that the scheduler is handling
   * @param deadline supplies the job's deadline, which limits every wait except a {@link #search}
   * @param mayStartAgain tests whether the job could be started again if its open attempt were lost
   */
  FailureDetector(
      JobSpec spec,
      SchedulerConfig config,
      AttemptBudget attempts,
      WorkerRegistry registry,
      WriteAhead writeAhead,
      Supplier<Instant> clock,
      Supplier<Instant> deadline,
      BooleanSupplier mayStartAgain) {
    this.spec = spec;
    this.config = config;
    this.attempts = attempts;
    this.registry = registry;
    this.writeAhead = writeAhead;
    this.clock = clock;
    this.deadline = deadline;
    this.mayStartAgain = mayStartAgain;
  }

  // Contact

  /**
   * Sends or resends the award to the worker.
   *
   * @param waiting the number of other jobs for which this worker could reserve more slots
   */
  void dial(Attempt attempt, int waiting) {
    attempt.dueAt = min(answerDue(attempt), expiry(attempt));
    Duration limit = attempt.job.options().attemptTimeout();
    Duration timeLeft = max(Duration.between(now(), deadline.get()), MIN_WORK_TIME);
    // The worker enforces this limit itself, even if no message reaches it.
    Duration workTime = limit == null ? timeLeft : min(limit, timeLeft);
    var award =
        new SchedulerEffect.Dial(
            attempt.job,
            attempt.id,
            attempt.worker,
            attempt.booking.slot().reservation(),
            new AwardCredential(attempt.awardedBy, attempt.token, takeOvers),
            waiting,
            Duration.between(now(), attempt.dueAt),
            workTime,
            config.lease(),
            attempt.mayWait,
            attempts.numberOf(attempt),
            mayStartAgain.getAsBoolean());
    if (attempt.phase == Phase.DIALING) {
      writeAhead.send(award);
    } else {
      writeAhead.whileOpen(attempt, () -> writeAhead.send(award));
    }
  }

  /**
   * When an unanswered dial fails. The local worker gets the whole attempt timeout, and at least as
   * long as any other worker.
   */
  private Instant answerDue(Attempt attempt) {
    Instant usual = now().plus(config.dialTimeout());
    return attempt.isLocal
        ? max(max(usual, attempt.searchEnd), timeoutOf(attempt))
        : min(usual, attempt.giveUpAt);
  }

  /**
   * Recalls a held job by resending its award without permission to wait. The worker declines the
   * award unless the attempt already has a slot.
   */
  Optional<Loss> recall(Attempt attempt) {
    attempt.mayWait = false;
    attempt.lost(
        now().plus(silenceTimeout(attempt)),
        AttemptEnd.CONNECTION_LOST,
        "it did not answer when the queue was paused");
    return dialAgain(attempt);
  }

  /**
   * Extends the dial timeout after a heartbeat on the stream of an unconfirmed award, which may be
   * queued behind other jobs.
   */
  void stillDialing(Attempt attempt) {
    attempt.dueAt = max(attempt.dueAt, min(atMostIn(config.dialTimeout()), timeoutOf(attempt)));
  }

  /**
   * Starts the lease after the worker has confirmed the award. While the worker is in contact, it
   * enforces the {@code attemptTimeout} itself, since only it knows when the handler started.
   */
  void confirmed(Attempt attempt) {
    if (attempt.isLost()) {
      attempt.reconnects++;
    }
    attempt.phase = Phase.RUNNING;
    attempt.isOverdue = false;
    attempt.isSearched = false;
    attempt.confirmedAt = now();
    renewLease(attempt);
  }

  /** Extends the lease of a running attempt after a message from its worker. */
  void renewLease(Attempt attempt) {
    attempt.heardAt = now();
    heardAt = now();
    // The attempt timeout limits the wait for a silent worker, but a responsive worker always gets
    // a full lease.
    Instant latest = max(timeoutOf(attempt), now().plus(config.lease()));
    attempt.dueAt =
        attempt.isLocal ? expiry(attempt) : min(now().plus(silenceTimeout(attempt)), latest);
  }

  /**
   * Records that the handler has finished, so the attempt timeout no longer applies. If there is no
   * disk space for the result, the requester asks for it again after each lease period.
   */
  void resultAnnounced(Attempt attempt, boolean hasSpace) {
    attempt.isFinished = true;
    attempt.isResultWaiting = !hasSpace;
    renewLease(attempt);
    if (!hasSpace) {
      attempt.lost(
          attempt.dueAt.plus(config.lease()),
          AttemptEnd.CONNECTION_LOST,
          "its result was waiting for disk space at the requester");
      attempt.phase = Phase.LOST;
      attempt.dueAt = now().plus(config.lease());
      attempt.reconnects = 0;
    }
  }

  /**
   * Records a history entry if the contact state of an open attempt has changed, so that clients
   * can see it.
   */
  void reportContact(Attempt attempt) {
    Contact contact;
    if (isPast(silentAt(attempt))) {
      contact = attempt.isOverdue ? Contact.LOST : Contact.SILENT;
    } else {
      contact = attempt.isResultWaiting ? Contact.RESULT_WAITING : Contact.HEARD;
    }
    if (contact != attempt.contact) {
      attempt.contact = contact;
      writeAhead.recordContact(
          new JobEvent.ContactChanged(spec.id(), now(), attempt.id, contact, attempt.heardAt));
    }
  }

  /** When an open attempt next needs {@link #timeUp} or {@link #reportContact}. */
  Instant nextCheckAt(Attempt attempt) {
    return attempt.contact == Contact.HEARD
        ? min(attempt.timer(), silentAt(attempt))
        : attempt.timer();
  }

  private Instant silentAt(Attempt attempt) {
    return attempt.isLocal || attempt.heardAt.equals(Instant.MAX)
        ? Instant.MAX
        : attempt.heardAt.plusNanos(config.lease().toNanos() * LEASES_UNTIL_SILENT);
  }

  /** How long the worker may be silent from now on. */
  private Duration silenceTimeout(Attempt attempt) {
    Duration worked = Duration.between(attempt.start(now()), now());
    Duration silenceTimeout = max(config.lease(), worked.dividedBy(RUN_TIME_DIVISOR));
    return mayStartAgain.getAsBoolean()
        ? silenceTimeout
        : max(silenceTimeout, MIN_LAST_START_TIMEOUT);
  }

  private Instant timeoutOf(Attempt attempt) {
    Duration limit = attempt.job.options().attemptTimeout();
    Instant start = requireNonNullElse(attempt.startedAt, attempt.awardedAt);
    if (attempt.isHeld || spec.payload().hasBlobs()) {
      // The job may have been waiting for a slot or for its payload until the worker's last
      // message.
      start = max(start, heardAt);
    }
    if (limit == null || attempt.isFinished) {
      return Instant.MAX;
    }
    Instant end = min(start, now()).plus(limit);
    // Wait at least one lease period after the last message. Otherwise, once a handler has overrun
    // its timeout, a single broken connection would make the job run twice.
    return max(end, heardAt.plus(config.lease()));
  }

  // Silence

  /** Handles the expiry of {@link Attempt#timer}. */
  Optional<Loss> timeUp(Attempt attempt) {
    return switch (attempt.phase) {
      case DIALING ->
          dialFailed(
              attempt,
              attempt.isLocal
                  ? "no answer within the attemptTimeout"
                  : silentFor(config.dialTimeout()));
      case RUNNING -> late(attempt);
      case REDIALING -> dialLater(attempt, "no answer");
      case LOST -> dialAgain(attempt);
      case OVER -> Optional.empty();
    };
  }

  /** Handles the expiry of a running attempt's lease. */
  private Optional<Loss> late(Attempt attempt) {
    if (isOnlyOverloaded(attempt)) {
      attempt.dueAt = now().plus(config.lease());
      return Optional.empty();
    }
    attempt.reconnects = 0;
    attempt.lost(now(), AttemptEnd.HEARTBEATS_MISSED, silentFor(Duration.between(heardAt, now())));
    return dialLater(attempt, "");
  }

  /**
   * Returns the loss for an attempt that can wait no longer, if its worker is unreachable or
   * silent.
   */
  Optional<Loss> lossIfOutOfTouch(Attempt attempt) {
    if (attempt.phase == Phase.RUNNING
        && !attempt.isLocal
        && isPast(heardAt.plus(config.lease()))) {
      String silence = silentFor(Duration.between(heardAt, now()));
      return Optional.of(new Loss(attempt, AttemptEnd.HEARTBEATS_MISSED, silence, true));
    }
    return attempt.isLost() ? Optional.of(lossOf(attempt)) : Optional.empty();
  }

  /**
   * Whether the silent worker is still active on other attempts. If so, it is overloaded rather
   * than dead, and a retry would add to the load.
   */
  private boolean isOnlyOverloaded(Attempt silent) {
    Duration lease = config.lease();
    return registry.worker(silent.worker).hasWorkedSince(max(heardAt, now().minus(lease)))
        && !isPast(heardAt.plus(lease.multipliedBy(MAX_LEASES)));
  }

  private static String silentFor(Duration limit) {
    return "silent for " + OutcomeFactory.seconds(limit);
  }

  // Lost connections

  Optional<Loss> dialFailed(Attempt attempt, String detail) {
    return switch (attempt.phase) {
      // An overloaded worker answers late. That delays the job, but does not use up an attempt.
      case DIALING -> Optional.of(new Loss(attempt, AttemptEnd.DIAL_FAILED, detail, false));
      case REDIALING -> dialLater(attempt, detail);
      case RUNNING, LOST, OVER -> Optional.empty();
    };
  }

  Optional<Loss> connectionLost(Attempt attempt, String detail) {
    if (attempt.isLost()) {
      return dialFailed(attempt, detail);
    }
    if (isPast(attempt.confirmedAt.plus(config.lease()))) {
      attempt.reconnects = 0;
    }
    if (attempt.phase == Phase.DIALING || attempt.reconnects >= ReconnectPolicy.MAX_IN_A_ROW) {
      return Optional.of(
          new Loss(attempt, AttemptEnd.CONNECTION_LOST, detail, attempt.mayHaveBegun()));
    }
    Instant until = min(attempt.dueAt, timeoutOf(attempt));
    // Shorten the wait only if the connection closed abruptly. A connection that closes after a
    // long silence has merely timed out, which does not indicate a crash.
    if (mayStartAgain.getAsBoolean() && !isPast(heardAt.plus(config.lease()))) {
      until = min(until, now().plus(config.reconnect().lossLimit()));
    }
    attempt.lost(until, AttemptEnd.CONNECTION_LOST, detail);
    return attempt.reconnects > 0 ? dialLater(attempt, detail) : dialAgain(attempt);
  }

  private Optional<Loss> dialAgain(Attempt lost) {
    if (isPast(lost.giveUpAt)) {
      return dialLater(lost, lost.dialError);
    }
    lost.phase = Phase.REDIALING;
    dial(lost, 0);
    return Optional.empty();
  }

  /**
   * Schedules the next dial. If the silence timeout expires first, the attempt becomes overdue or
   * is lost.
   */
  private Optional<Loss> dialLater(Attempt lost, String error) {
    lost.phase = Phase.LOST;
    lost.dueAt = now().plus(config.reconnect().delay(lost.reconnects, lost.failedDials));
    lost.failedDials++;
    lost.dialError = error;
    boolean mayMove = mayStartAgain.getAsBoolean() && !isPast(timeoutOf(lost));
    if (mayMove && !lost.isOverdue && !lost.dueAt.isBefore(lost.giveUpAt)) {
      lost.isOverdue = true;
      lost.giveUpAt = timeoutOf(lost);
      registry.worker(lost.worker).forgetSlots();
    }
    return isPast(lost.giveUpAt) ? Optional.of(lossOf(lost)) : Optional.empty();
  }

  /** Returns the loss for an attempt whose worker is unreachable. */
  static Loss lossOf(Attempt lost) {
    String redial =
        lost.dialError.isEmpty() ? "" : "; it cannot be reached again: " + lost.dialError;
    return new Loss(lost, lost.loss, lost.detail + redial, true);
  }

  // Restart or sleep of the requester

  /** Counts a {@link JobEvent.Resumed} entry of the job. */
  void resumed(int times) {
    takeOvers += times;
  }

  /**
   * How late the earliest timer is, if that is several seconds and so shows that this machine was
   * suspended; otherwise zero.
   */
  Duration oversleep() {
    Instant due = now();
    for (Attempt each : attempts.all()) {
      due = each.isOpen() ? min(due, min(each.timer(), expiry(each))) : due;
    }
    return isPast(due.plus(config.reconnect().sleepThreshold()))
            && !attempts.has(each -> each.phase == Phase.DIALING)
        ? Duration.between(due, now())
        : Duration.ZERO;
  }

  /**
   * Starts redialling the worker of an open attempt after a restart, sleep or take-over. The search
   * outlasts the timeouts of the attempt and of the job, since the work may have finished in time.
   *
   * @param former the requester that had the job until now
   * @param cause why contact was lost, for the history if the worker is not found
   */
  Optional<Loss> search(Attempt attempt, PeerId former, String cause) {
    if (attempt.contact == Contact.HEARD || attempt.isResultWaiting) {
      // Do not count the requester's own downtime as silence of the worker.
      attempt.heardAt = now();
    }
    ReconnectPolicy policy = config.reconnect();
    attempt.searchEnd =
        now().plus(attempt.worker.equals(former) ? policy.shortSearch() : policy.search());
    attempt.isSearched = true;
    attempt.reconnects = 0;
    Instant usual = min(atMostIn(silenceTimeout(attempt)), timeoutOf(attempt));
    Instant until = attempts.isAtMostOnce() ? max(usual, atMostIn(MAX_SEARCH)) : usual;
    attempt.lost(max(until, attempt.searchEnd), AttemptEnd.CONNECTION_LOST, cause);
    return dialAgain(attempt);
  }

  private Instant now() {
    return clock.get();
  }

  private boolean isPast(Instant instant) {
    return !now().isBefore(instant);
  }

  /** When the job expires while this attempt is open. */
  Instant expiry(Attempt attempt) {
    return max(deadline.get(), attempt.searchEnd);
  }

  /** The instant after this delay, or the deadline if that is earlier. */
  private Instant atMostIn(Duration delay) {
    return min(now().plus(delay), deadline.get());
  }
}
