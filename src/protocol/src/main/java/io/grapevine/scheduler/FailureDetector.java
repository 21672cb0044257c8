package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AwardCredential;
import io.grapevine.job.Contact;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.scheduler.Attempt.Phase;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Keeps in touch with the workers of one job, and decides when to give one up. It dials, renews the
 * lease at each heartbeat, and reconnects when a connection breaks. Its only verdict is a {@link
 * Loss}; what follows from that is up to {@link JobAttempts}.
 *
 * <p>A lost connection is not a lost job, because the worker keeps working and keeps its result. So
 * an attempt goes through these phases:
 *
 * <pre>
 * DIALING --confirmed--&gt; RUNNING --connection breaks--&gt; REDIALING &lt;--delay--&gt; LOST
 *                           ^-----------confirmed-----------'
 * </pre>
 *
 * <p>For example, the Wi-Fi of a worker drops for 200 ms. The requester presents the same award
 * again at once, and that dial fails. After a delay of 250 ms the next one succeeds, the worker
 * confirms that it still runs the attempt, and the history of the job shows nothing of it.
 *
 * <p>All jobs have the same patience. A worker may be silent for one lease, or for a tenth of the
 * time that the attempt has run if that is more. After that the attempt is <em>overdue</em>: the
 * job asks for a slot elsewhere, but its worker is still dialled, and carries on if it answers
 * before another one has a slot. A worker that closes its connection and cannot be reached for a
 * second has most likely died, so it is overdue at once. The timeouts of the attempt and of the job
 * limit every wait.
 *
 * <p>A job that may not start again has nowhere to move. It waits for at least a minute, and then
 * fails.
 */
final class FailureDetector {
  /** The longest search after a restart for the worker of an at-most-once job. */
  private static final Duration MAX_SEARCH = Duration.ofMinutes(10);

  /** The least patience of a job that may not start again. */
  private static final Duration LAST_START_PATIENCE = Duration.ofMinutes(1);

  /** A worker may be silent for the time that it has worked, divided by this. */
  private static final int PATIENCE_PARTS = 10;

  /** The number of leases for a worker that is only overloaded. */
  private static final int MAX_LEASES = 4;

  /** A silence of so many leases is told to clients. By then a usual fail-over has happened. */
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

  /** How often the job has been resumed, which is the fencing token towards its workers. */
  private int takeOvers;

  /**
   * The verdict that an attempt has to end without a result.
   *
   * @param mayHaveStarted whether the worker may have begun the work
   */
  record Loss(Attempt attempt, AttemptEnd end, String detail, boolean mayHaveStarted) {}

  /**
   * @param clock a function that gives the time of the event that the scheduler is handling
   * @param deadline a function that gives the end of the job's time, which limits every wait
   * @param mayStartAgain a function that tells whether the work could be repeated if its open
   *     attempt were lost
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
   * Presents the award to the worker, for the first time or again.
   *
   * @param waiting the number of other jobs for which this worker could reserve more slots
   */
  void dial(Attempt attempt, int waiting) {
    attempt.dueAt = min(atMostIn(config.dialTimeout()), attempt.giveUpAt);
    Duration limit = spec.options().attemptTimeout();
    // The worker stops by itself after this time, even if no message reaches it.
    Duration workTime = limit == null ? timeLeft() : min(limit, timeLeft());
    var award =
        new SchedulerEffect.Dial(
            spec,
            attempt.id,
            attempt.worker,
            attempt.slot.reservation(),
            new AwardCredential(attempt.awardedBy, attempt.token, takeOvers),
            waiting,
            Duration.between(now(), attempt.dueAt),
            workTime,
            config.lease(),
            attempt.mayWait,
            attempts.numberOf(attempt));
    if (attempt.phase == Phase.DIALING) {
      writeAhead.send(award);
    } else {
      writeAhead.whileOpen(attempt, () -> writeAhead.send(award));
    }
  }

  /**
   * Presents an award again without the leave to wait. The worker declines it, unless the attempt
   * has a slot.
   */
  Optional<Loss> recall(Attempt attempt) {
    attempt.mayWait = false;
    attempt.lost(
        now().plus(patience(attempt)),
        AttemptEnd.CONNECTION_LOST,
        "it did not answer when the queue was paused");
    return dialAgain(attempt);
  }

  /** The worker is heard on the stream of an unanswered award, which may wait behind other jobs. */
  void stillDialing(Attempt attempt) {
    attempt.dueAt = max(attempt.dueAt, min(atMostIn(config.dialTimeout()), timeoutOf(attempt)));
  }

  /**
   * The worker has confirmed the award, which starts its lease. While it is heard, it applies the
   * {@code attemptTimeout} itself, since only it knows when the handler began.
   */
  void confirmed(Attempt attempt) {
    if (attempt.isLost()) {
      attempt.reconnects++;
    }
    attempt.phase = Phase.RUNNING;
    attempt.isOverdue = false;
    attempt.confirmedAt = now();
    renewLease(attempt);
  }

  /** Extends the lease of a running attempt whose worker was just heard. */
  void renewLease(Attempt attempt) {
    attempt.heardAt = now();
    heardAt = now();
    // The timeout limits the wait for a silent worker, but leaves one that is heard its lease.
    Instant latest = max(timeoutOf(attempt), now().plus(config.lease()));
    attempt.dueAt = min(now().plus(patience(attempt)), latest);
  }

  /**
   * The handler is done, so only silence can still end the attempt. A result without room is asked
   * for again after each lease.
   */
  void resultAnnounced(Attempt attempt, boolean hasRoom) {
    attempt.isFinished = true;
    attempt.isResultWaiting = !hasRoom;
    renewLease(attempt);
    if (!hasRoom) {
      attempt.lost(
          attempt.dueAt.plus(config.lease()),
          AttemptEnd.CONNECTION_LOST,
          "its result waited for room at the requester");
      attempt.phase = Phase.LOST;
      attempt.dueAt = now().plus(config.lease());
      attempt.reconnects = 0;
    }
  }

  /** Tells clients of a change in the contact with the worker of an open attempt. */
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
  Instant nextLook(Attempt attempt) {
    return attempt.contact == Contact.HEARD
        ? min(attempt.timer(), silentAt(attempt))
        : attempt.timer();
  }

  private Instant silentAt(Attempt attempt) {
    return attempt.heardAt.equals(Instant.MAX)
        ? Instant.MAX
        : attempt.heardAt.plusNanos(config.lease().toNanos() * LEASES_UNTIL_SILENT);
  }

  /** How long the worker may be silent from now on. */
  private Duration patience(Attempt attempt) {
    Duration worked = Duration.between(attempt.start(now()), now());
    Duration patience = max(config.lease(), worked.dividedBy(PATIENCE_PARTS));
    return mayStartAgain.getAsBoolean() ? patience : max(patience, LAST_START_PATIENCE);
  }

  private Instant timeoutOf(Attempt attempt) {
    Duration limit = spec.options().attemptTimeout();
    Instant start = requireNonNullElse(attempt.startedAt, attempt.awardedAt);
    if (attempt.isHeld || spec.payload().hasBlobs()) {
      // It may have waited for a slot or for its payload until its worker was last heard.
      start = max(start, heardAt);
    }
    if (limit == null || attempt.isFinished) {
      return Instant.MAX;
    }
    Instant end = min(start, now()).plus(limit);
    // A handler may be overdue, and must not run twice because of one broken connection.
    return max(end, heardAt.plus(config.lease()));
  }

  // Silence

  /** Handles the expiry of {@link Attempt#timer}. */
  Optional<Loss> timeUp(Attempt attempt) {
    return switch (attempt.phase) {
      case DIALING -> dialFailed(attempt, silentFor(config.dialTimeout()));
      case RUNNING -> late(attempt);
      case REDIALING -> dialLater(attempt, "no answer");
      case LOST -> dialAgain(attempt);
      case OVER -> Optional.empty();
    };
  }

  /** A running attempt has reached the end of its lease. */
  private Optional<Loss> late(Attempt attempt) {
    if (isOnlyOverloaded(attempt)) {
      attempt.dueAt = now().plus(config.lease());
      return Optional.empty();
    }
    attempt.reconnects = 0;
    attempt.lost(now(), AttemptEnd.HEARTBEATS_MISSED, silentFor(Duration.between(heardAt, now())));
    return dialLater(attempt, "");
  }

  /** The verdict on an attempt that can wait no longer, if its worker is out of reach or silent. */
  Optional<Loss> lossIfOutOfTouch(Attempt attempt) {
    if (attempt.phase == Phase.RUNNING && isPast(heardAt.plus(config.lease()))) {
      String silence = silentFor(Duration.between(heardAt, now()));
      return Optional.of(new Loss(attempt, AttemptEnd.HEARTBEATS_MISSED, silence, true));
    }
    return attempt.isLost() ? Optional.of(lossOf(attempt)) : Optional.empty();
  }

  /** A worker that is heard on other attempts is overloaded, and a retry would add to the load. */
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
    // A connection that ends after a silence has only timed out, which is no sign of a death.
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

  /** Waits before the next dial. If patience ends first, the attempt becomes overdue or is lost. */
  private Optional<Loss> dialLater(Attempt lost, String error) {
    lost.phase = Phase.LOST;
    lost.dueAt = now().plus(config.reconnect().delay(lost));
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

  /** The verdict on an attempt whose worker is out of reach. */
  static Loss lossOf(Attempt lost) {
    String redial =
        lost.dialError.isEmpty() ? "" : "; it cannot be reached again: " + lost.dialError;
    return new Loss(lost, lost.loss, lost.detail + redial, true);
  }

  // The requester was away

  /** Counts a {@link JobEvent.Resumed} entry of the job. */
  void resumed() {
    takeOvers++;
  }

  /** Whether a timer is seconds late, which shows that this machine was suspended. */
  boolean wasAsleep() {
    Duration late = config.reconnect().grace();
    return attempts.has(
            each -> each.isOpen() && isPast(min(each.timer(), deadline.get()).plus(late)))
        && !attempts.has(each -> each.phase == Phase.DIALING);
  }

  /**
   * Begins to dial the worker of an open attempt after a restart or a sleep of this requester.
   *
   * @param cause why the contact was lost, for the history if the worker is not found
   */
  Optional<Loss> search(Attempt attempt, String cause) {
    if (attempt.contact == Contact.HEARD || attempt.isResultWaiting) {
      // This requester could not listen until now.
      attempt.heardAt = now();
    }
    ReconnectPolicy policy = config.reconnect();
    Duration search =
        isAtMostOnce()
            ? max(policy.limit(), min(timeLeft().minus(policy.grace()), MAX_SEARCH))
            : policy.limit();
    attempt.reconnects = 0;
    // Even an attempt whose time is over is asked for, since it may have finished in time.
    Instant until = max(atMostIn(search), min(atMostIn(patience(attempt)), timeoutOf(attempt)));
    attempt.lost(until, AttemptEnd.CONNECTION_LOST, cause);
    return dialAgain(attempt);
  }

  private boolean isAtMostOnce() {
    return spec.options().delivery() == Delivery.AT_MOST_ONCE;
  }

  private Instant now() {
    return clock.get();
  }

  private boolean isPast(Instant instant) {
    return !now().isBefore(instant);
  }

  private Duration timeLeft() {
    return Duration.between(now(), deadline.get());
  }

  /** The instant after this delay, or the deadline if that is earlier. */
  private Instant atMostIn(Duration delay) {
    return min(now().plus(delay), deadline.get());
  }
}
