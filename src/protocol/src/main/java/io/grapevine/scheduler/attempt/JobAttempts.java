package io.grapevine.scheduler.attempt;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.ListTypes;
import io.grapevine.job.Outcome;
import io.grapevine.job.Progress;
import io.grapevine.job.Refusal;
import io.grapevine.job.StartBudget;
import io.grapevine.job.WaitReason;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.message.Offer;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.Effects;
import io.grapevine.scheduler.Grant;
import io.grapevine.scheduler.RepeatRules;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.scheduler.attempt.Attempt.Phase;
import io.grapevine.scheduler.market.Credit;
import io.grapevine.scheduler.market.Market;
import io.grapevine.scheduler.market.StalledTrees;
import io.grapevine.scheduler.market.WorkerRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that takes one job from its submission to exactly one outcome. It awards the
 * job to a slot, and follows the {@link RetryDecision} whenever an attempt ends without a result.
 * The {@link FailureDetector} separately decides whether a silent worker is still considered alive.
 *
 * <p>For example, a job with {@code maxAttempts} 3 is awarded to worker A, which declines because
 * its slot has expired. That does not count as an attempt (see {@link AttemptBudget}). Worker B
 * runs the job and reports a retryable failure, so B backs off (see {@link RetryBackoff}) and the
 * job returns to its place in the queue. Worker C stops responding and is considered lost. While
 * the job waits for its third start, C's result arrives after all. It is accepted, because the
 * first result wins, whichever attempt it comes from.
 *
 * <p>Two rules limit fail-over. A failure that is not retryable ends the job, so bad input is not
 * tried on every worker (but see {@link Mismatches}). And an at-most-once job ends as soon as a
 * worker that may have started it is lost.
 *
 * <p>Every change is recorded through the {@link WriteAhead}, and {@link #resume} rebuilds the
 * state from those entries after a restart. Workers that may still have the job are redialled
 * before it is reassigned, since they may have finished in the meantime.
 */
public final class JobAttempts {
  /**
   * How long a job waits for new bidders when the backoffs of all known workers last beyond its
   * deadline.
   */
  static final Duration LAST_CHANCE = Duration.ofSeconds(1);

  /** The job as it was submitted. {@link AttemptBudget#job} has the options that are in force. */
  public final JobSpec spec;

  public final WriteAhead writeAhead;
  public final NextAttempt next;
  private final Market market;
  private final Effects effects;
  private final SchedulerConfig config;
  private final WorkerRegistry registry;

  /** When the job's timeout expires. Nothing starts after that; see also {@link #expiry}. */
  private Instant deadline;

  private final AttemptBudget attempts;
  private final FailureDetector detector;
  private final OutcomeFactory outcomes;

  /** When the job fails unless a new worker has bid; see {@link #LAST_CHANCE}. */
  private Instant lastChance = Instant.MAX;

  /** Whether a timer has expired, but handling it is deferred until the latest award is durable. */
  private boolean isDeadlineWaiting;

  /** Whether the offers for this job reached any peer; null before the first offer. */
  private @Nullable Boolean isOffered;

  /**
   * The number of starts at the time when the job was last deferred by its {@link BackoffPolicy}.
   * It prevents one failed start from causing two backoffs.
   */
  private int startsBeforeBackoff;

  /**
   * Creates the state machine for a job that has had no attempts.
   *
   * @param dueAt when the job's timeout started
   * @param finished a callback that runs when the job leaves this scheduler
   */
  public JobAttempts(
      JobSpec spec,
      Instant dueAt,
      SchedulerConfig config,
      Market market,
      Effects effects,
      Runnable finished) {
    this.spec = spec;
    this.deadline = dueAt.plus(spec.timeout());
    this.market = market;

    this.effects = effects;
    this.writeAhead = new WriteAhead(spec, effects, finished);
    this.config = config;

    this.registry = market.registry(Kind.of(spec));
    registry.countJobs(1);

    this.attempts = new AttemptBudget(spec);
    this.next = new NextAttempt(spec, attempts, registry, () -> deadline);
    this.outcomes = new OutcomeFactory(spec, config.self(), attempts);

    this.detector =
        new FailureDetector(
            spec,
            config,
            attempts,
            registry,
            writeAhead,
            effects::now,
            () -> deadline,
            this::mayStartAgain);
  }

  // State

  public boolean isOver() {
    return writeAhead.isConcluded();
  }

  /**
   * Restarts the job's timeout from when its queue was last resumed, unless the job has a worker.
   */
  public void allowForPause() {
    market
        .startBudgets()
        .timeoutStart(spec, now())
        .filter(_ -> !hasWorker())
        .ifPresent(start -> deadline = max(deadline, start.plus(spec.timeout())));
  }

  public boolean hasWorker() {
    return attempts.has(Attempt::isOpen);
  }

  /** Whether the job needs a slot now. */
  public boolean wantsSlot() {
    boolean isWaiting = hasWorker() ? attempts.has(each -> each.isOverdue) : !attempts.isUsedUp();
    return isWaiting && !isOver() && isTimeLeft() && !next.backoff.isBackingOff(now());
  }

  /** Whether the work could be repeated if the open attempt were lost. */
  private boolean mayStartAgain() {
    return RepeatRules.mayRunTwice(attempts.job()) && attempts.hasSpareStart();
  }

  /** Called when the job is removed from this scheduler. Its workers are not stopped. */
  public void detach() {
    registry.countJobs(-1);
    attempts.open().forEach(each -> registry.ended(each.booking, each.end, each.slotFor, now()));
  }

  /** When to call {@link #deadlineReached}; empty if no timer is set. */
  public Optional<Instant> nextDeadline() {
    if (isOver() || isDeadlineWaiting) {
      return Optional.empty();
    }
    Instant timer =
        hasWorker() ? Instant.MAX : min(next.backoff.end(now()).orElse(Instant.MAX), lastChance);
    for (Attempt attempt : attempts.all()) {
      timer = attempt.isOpen() ? min(timer, detector.nextCheckAt(attempt)) : timer;
    }
    return Optional.of(min(timer, min(expiry(), writeAhead.shortStartDue())));
  }

  // Events

  /**
   * Handles an event of an attempt. A result that has arrived is accepted even after the deadline.
   */
  public void handle(AttemptEvent event) {
    attempts
        .first(each -> each.id.equals(event.attempt()))
        .ifPresent(attempt -> apply(event, attempt));
    recallIfPaused();
    reportContact();
  }

  /** Recalls the job from a worker that is still holding it, if the job's queue is paused. */
  public void recallIfPaused() {
    if (market.startBudgets().of(spec).isPaused() && !isOver()) {
      attempts
          .first(each -> each.mayWait && each.phase == Phase.RUNNING && !each.isFinished)
          .flatMap(detector::recall)
          .ifPresent(this::failOver);
    }
  }

  private void reportContact() {
    for (Attempt attempt : attempts.all()) {
      if (attempt.isOpen() && !isOver()) {
        detector.reportContact(attempt);
      }
    }
  }

  private void apply(AttemptEvent event, Attempt attempt) {
    if (isOver() || (!(event instanceof AttemptEvent.ResultReceived) && wakeUp())) {
      return;
    }
    if (!(event instanceof AttemptEvent.ResultReceived) && isPast(expiry())) {
      expire();
    }
    switch (event) {
      case AttemptEvent.ResultReceived result -> resultReceived(attempt, result);
      case AttemptEvent _ when isOver() || !attempt.isOpen() -> {}
      case AttemptEvent.AwardConfirmed _ -> confirmed(attempt);
      case AttemptEvent.RunBegan it -> attempt.codeVersion = it.codeVersion();
      case AttemptEvent.StopAnnounced _ -> attempt.isStopAnnounced = true;
      case AttemptEvent.AwardDeclined it -> declined(attempt, it.reason(), it.detail());
      case AttemptEvent.DialFailed it ->
          detector.dialFailed(attempt, it.detail()).ifPresent(this::failOver);
      case AttemptEvent.HeartbeatReceived it -> heartbeat(attempt, it.progress());

      case AttemptEvent.ResultAnnounced _, AttemptEvent.TreeLacksSpace _
          when attempt.phase != Phase.RUNNING -> {}
      case AttemptEvent.ResultAnnounced it -> detector.resultAnnounced(attempt, it.hasSpace());
      case AttemptEvent.TreeLacksSpace it -> lacksSpace(attempt, it.cause());
      case AttemptEvent.InvalidResultReceived it -> invalidResult(attempt, it.detail());
      case AttemptEvent.WorkFailed it
          when attempt.isLost() || (attempt.phase == Phase.DIALING && it.started()) -> {}
      // During a search, the worker may be the first to notice that the job has timed out.
      case AttemptEvent.WorkFailed it
          when it.failure().code() == FailureCode.DEADLINE_EXCEEDED && !isTimeLeft() ->
          expire();
      case AttemptEvent.WorkFailed it -> workFailed(attempt, it);
      case AttemptEvent.ConnectionLost it ->
          detector.connectionLost(attempt, it.detail()).ifPresent(this::failOver);
    }
  }

  public void cancel(String reason) {
    if (!isOver()) {
      end(outcomes.cancelled(endAll(AttemptEnd.CANCELLED, reason), reason), null);
    }
  }

  /** Fails a job whose previous state machine was aborted because of a bug or corrupt data. */
  public void faulted(Job job, boolean isDamaged) {
    end(Outcome.faulted(job, isDamaged), null);
    job.attempts().stream()
        .filter(attempt -> attempt.end() == null)
        .forEach(attempt -> writeAhead.abandon(attempt.id(), AttemptEnd.CANCELLED));
  }

  /**
   * Records an offer in the job's history. Only the first offer of each wait is recorded, plus any
   * later offer that changes whether a peer was reached.
   */
  public void offered(long offer, int recipients) {
    Boolean isReached = recipients > 0;
    if (wantsSlot() && !hasWorker() && !isReached.equals(isOffered)) {
      isOffered = isReached;
      writeAhead.record(new JobEvent.OfferAnnounced(spec.id(), now(), offer, recipients));
    }
  }

  public void deadlineReached() {
    isDeadlineWaiting = true;
    writeAhead.afterAwards(this::checkTimers);
  }

  private void checkTimers() {
    isDeadlineWaiting = false;
    writeAhead.recordShortStart();
    if (isOver() || wakeUp()) {
      return;
    }
    if (isPast(expiry())) {
      expire();
    } else if (isPast(lastChance) && next.awaitsOtherSchema()) {
      lastChance = now().plus(LAST_CHANCE);
      if (next.mismatches.areUnanimous(spec, now())) {
        Attempt last = next.mismatches.pending().orElseThrow();
        failPermanently(last, Objects.requireNonNull(last.failure));
      }
    } else if (!hasWorker() && isPast(lastChance)) {
      lastChance = Instant.MAX;
      next.backoff
          .end(now())
          .filter(end -> !end.isBefore(deadline) && !next.mayAnyoneStart(now()))
          .ifPresent(end -> follow(RetryDecision.tooLate(outcomes, end, now(), deadline)));
    }
    attempts.open().stream()
        .filter(each -> isPast(each.timer()))
        .forEach(each -> detector.timeUp(each).ifPresent(this::failOver));
    reportContact();
  }

  private void expire() {
    if (attempts.isAtMostOnce()) {
      // Report a lost worker instead of an expiry, because the client would retry an expired job
      // although the work may have been done.
      attempts.first(Attempt::isOpen).flatMap(detector::lossIfOutOfTouch).ifPresent(this::failOver);
      if (isOver()) {
        return;
      }
    }
    List<Refusal> limits = next.limit().map(List::of).orElseGet(() -> market.limits(spec, now()));
    if (!hasWorker() && attempts.starts() == 0 && !limits.isEmpty()) {
      end(outcomes.expiredAtLimit("The worker reported: " + limits.getFirst().detail()), null);
    } else if (attempts.last().isPresent()) {
      end(outcomes.expired(endAll(AttemptEnd.EXPIRED, "")), null);
    } else if (isHeldBackByRate()) {
      end(outcomes.expiredAtLimit("Its queue had reached its rate limit."), null);
    } else if (next.isAnyWorkerPresent(now())) {
      end(outcomes.expiredWaiting(), null);
    } else if (market.hasUnaskedWorkers(spec, now())) {
      end(outcomes.expiredUnoffered(), null);
    } else {
      Collection<Refusal> refusals = market.refusals(spec, now());
      refusals.forEach(
          refusal -> writeAhead.record(new JobEvent.BidRefused(spec.id(), now(), refusal)));
      end(outcomes.refused(refusals, registry.offers().recipients()), null);
    }
  }

  /**
   * Whether the queue's rules have blocked the job. No offers are published while the rate limit is
   * exhausted, so a lack of bids does not mean that there are no workers.
   */
  private boolean isHeldBackByRate() {
    StartBudget startBudget = market.startBudgets().of(spec);
    return !startBudget.allowsStart()
        || (startBudget.hasRateLimit() && !registry.offers().isRecent(now()));
  }

  private void end(Outcome outcome, @Nullable Content result) {
    long reward = market.startBudgets().of(spec).reward();
    Outcome rewarded =
        result == null || outcome.worker() == null ? outcome : outcome.withReward(reward);
    if (result != null && ListTypes.isChildren(result.mediaType())) {
      writeAhead.fanOut(rewarded, result);
    } else {
      writeAhead.conclude(rewarded, result);
    }
  }

  // Time

  private Instant now() {
    return effects.now();
  }

  private boolean isPast(Instant instant) {
    return !now().isBefore(instant);
  }

  private Duration timeLeft() {
    return Duration.between(now(), deadline);
  }

  private boolean isTimeLeft() {
    return now().isBefore(deadline);
  }

  /** When the job expires: at its deadline, or when the search for its worker ends. */
  private Instant expiry() {
    return attempts.first(Attempt::isOpen).map(detector::expiry).orElse(deadline);
  }

  // Award

  /**
   * Awards the job to a worker that has a free slot, or that may hold the job until it has one. Any
   * overdue attempt is ended now, because another worker is available.
   */
  public void award(Grant grant) {
    attempts.open().forEach(overdue -> failOver(FailureDetector.lossOf(overdue)));
    if (isOver()) {
      registry.release(grant, now());
      return;
    }
    JobEvent.Awarded award =
        grant.award(new AttemptId(spec.id(), attempts.all().size() + 1), now());
    market.startBudgets().started(spec, 1);
    writeAhead.record(award);
    begin(award);
  }

  /**
   * Starts the attempt whose award the store has just appended to the given history during a claim.
   */
  public void awardedInStore(List<JobEvent> before, JobEvent.Awarded award) {
    var _ = replay(before);
    begin(award);
  }

  private void begin(JobEvent.Awarded award) {
    isOffered = null;
    lastChance = Instant.MAX;
    Attempt attempt = new Attempt(spec, award, config.self(), config.self());
    registry.throttle().started(attempt.booking, now());
    attempts.all().add(attempt);
    writeAhead.whileOpen(attempt, () -> present(attempt));
  }

  private void present(Attempt attempt) {
    if (isTimeLeft()) {
      int waiting = registry.worker(attempt.worker).sent(attempt.token) + market.waiting(spec);
      detector.dial(attempt, Math.min(waiting, Offer.MAX_JOBS));
      if (maySendEarly()) {
        writeAhead.sendPayload(attempt);
      }
    }
  }

  /**
   * Whether the payload may be sent before the award is confirmed, which saves a round trip. If the
   * dial then times out, the worker may run the job without it counting as an attempt. This is
   * therefore allowed only if the job may run twice, and only until a dial has failed or a held
   * attempt has ended, since either may have been such an uncounted run.
   */
  private boolean maySendEarly() {
    return RepeatRules.mayRunTwice(attempts.job())
        && !attempts.has(
            each -> each.end == AttemptEnd.DIAL_FAILED || (each.isHeld && !each.isOpen()))
        && spec.payload().size() <= SchedulerEffect.SendPayload.MAX_EARLY_SIZE;
  }

  private void confirmed(Attempt attempt) {
    if (attempt.phase == Phase.DIALING) {
      creditOf(attempt).confirmed(Duration.between(attempt.awardedAt, now()));
      registry.worker(attempt.worker).occupied(now());
    }
    if (attempt.phase != Phase.RUNNING) {
      recordStart(attempt, true);
      start(attempt);
    }
  }

  private Credit creditOf(Attempt attempt) {
    return registry.worker(attempt.worker).credit();
  }

  /** Lets a worker begin or continue, now that it has confirmed its award. */
  private void start(Attempt attempt) {
    if (isTimeLeft() && (attempt.isLost() || !attempt.isPayloadSent)) {
      // A worker that already has the payload ignores the duplicate, but one that lost it needs it
      // again. After the deadline it is withheld, so that the work cannot start.
      writeAhead.sendPayload(attempt);
    }
    detector.confirmed(attempt);
  }

  // Messages from the worker

  /** Handles a worker's refusal of the award. */
  private void declined(Attempt attempt, DeclineReason reason, String detail) {
    registry.worker(attempt.worker).forgetSlots();
    boolean isStartPossible =
        switch (attempt.phase) {
          case DIALING -> reason == DeclineReason.ALREADY_ENDED;
          case OVER -> true;
          // A restarted worker declines an attempt that it does not remember. NO_CAPACITY is the
          // exception: the worker still knows its bid, so it has not restarted and would remember a
          // started attempt.
          case RUNNING, LOST, REDIALING -> reason != DeclineReason.NO_CAPACITY;
        };
    String what =
        reason == DeclineReason.NO_BID && isStartPossible
            ? "the worker may have restarted"
            : reason.toString();
    String why = detail.isBlank() ? what : what + ": " + detail;
    // Undo a start that was recorded before the payload was sent, if the worker never received the
    // payload.
    boolean isTakenBack = !isStartPossible && attempt.startedAt != null;
    failOver(
        attempt, isTakenBack ? AttemptEnd.NOT_BEGUN : AttemptEnd.DECLINED, why, isStartPossible);
  }

  private void heartbeat(Attempt attempt, @Nullable Progress reported) {
    if (attempt.phase == Phase.DIALING) {
      detector.stillDialing(attempt);
    } else if (attempt.phase == Phase.RUNNING) {
      detector.renewLease(attempt);
      registry.worker(attempt.worker).recordActivity(now());
      attempt
          .progress
          .heard(reported, now())
          .ifPresent(
              latest ->
                  writeAhead.record(
                      new JobEvent.ProgressReported(spec.id(), now(), attempt.id, latest)));
    }
  }

  /** Handles a report that the handler failed, was stopped, or will not start. */
  private void workFailed(Attempt attempt, AttemptEvent.WorkFailed event) {
    Failure failure = event.failure();
    boolean isLimit = failure.code().isLimit();
    if (!event.started()) {
      creditOf(attempt).stop();
    }
    boolean isStopping = failure.code() == FailureCode.WORKER_STOPPING;
    if (isStopping) {
      // A worker that is shutting down has released its other slots, too.
      registry.worker(attempt.worker).forgetSlots();
    }
    if (!isLimit && (isStopping || !event.started())) {
      AttemptEnd end = event.started() ? AttemptEnd.HANDED_BACK : AttemptEnd.NOT_BEGUN;
      if (failure.code() == FailureCode.PAYLOAD_UNREADABLE) {
        attempt.failure = failure;
      }
      failOver(attempt, end, failure.detail(), event.started());
      return;
    }
    attempt.failure = failure;
    keepSlot(attempt, event.slotFor());
    if (isLimit) {
      if (failure.code() == FailureCode.THROTTLED) {
        registry.throttle().refused(spec, attempt.booking, failure, now());
      }
      // The work did not start, so even an at-most-once job can be requeued.
      failOver(attempt, AttemptEnd.NOT_BEGUN, failure.detail(), false);
    } else if (failure.schema() != null) {
      failOver(attempt, AttemptEnd.NOT_BEGUN, failure.detail(), false);
    } else if (failure.code() == FailureCode.DEADLINE_EXCEEDED
        && attempt.job.options().attemptTimeout() != null) {
      attempt.failure =
          Failure.timedOut(attempt.job.options().attemptTimeout())
              .with(requireNonNullElse(failure.stackTrace(), ""));
      failOver(attempt, AttemptEnd.TIMED_OUT, attempt.failure.detail(), true);
    } else if (isRetried(attempt, failure)) {
      failOver(attempt, AttemptEnd.WORK_FAILED, failure.detail(), true);
    } else {
      end(attempt, AttemptEnd.WORK_FAILED, failure.detail());
      registry
          .worker(attempt.worker)
          .failed(spec.id(), AttemptEnd.WORK_FAILED, failure.detail(), now());
      failPermanently(attempt, failure);
    }
  }

  /**
   * Records how long the slot stays reserved. After a take-over, any reservation belongs to the
   * original requester, so it is ignored.
   */
  private void keepSlot(Attempt attempt, Duration slotFor) {
    attempt.slotFor = isAwardedHere(attempt) ? slotFor : Duration.ZERO;
  }

  private boolean isAwardedHere(Attempt attempt) {
    return attempt.awardedBy.equals(config.self());
  }

  private static boolean isRetried(Attempt attempt, Failure failure) {
    return failure.retryable() && !attempt.isAtMostOnce();
  }

  private void failPermanently(Attempt attempt, Failure failure) {
    endOthers(attempt, "failed permanently");
    end(outcomes.workFailed(attempt, failure), null);
  }

  private void lacksSpace(Attempt attempt, WaitReason.Cause cause) {
    if (registry.stalledTrees().stalled(spec, cause, now())) {
      end(attempt, AttemptEnd.CANCELLED, StalledTrees.NO_SPACE.detail());
      failPermanently(attempt, StalledTrees.NO_SPACE);
    } else if (StalledTrees.yields(attempt.job, cause)) {
      handBack(attempt, cause);
      if (!hasWorker() && !isOver()) {
        // Only the store knows when this tree may continue, so no other worker must start it now.
        writeAhead.giveBack(StalledTrees.YIELD_DELAY);
      }
    } else if (attempt.isLocal && !attempt.isAtMostOnce()) {
      handBack(attempt, cause);
    } else {
      detector.resultAnnounced(attempt, false);
      if (cause == WaitReason.Cause.OLDER_SPLIT_JOB) {
        registry.releaseSlot(attempt.booking, now());
      }
    }
  }

  private void handBack(Attempt attempt, WaitReason.Cause cause) {
    attempt.failure = StalledTrees.handedBack(cause);
    failOver(attempt, AttemptEnd.HANDED_BACK, attempt.failure.detail(), true);
  }

  private void resultReceived(Attempt attempt, AttemptEvent.ResultReceived event) {
    if (!attempt.isProvenBy(event.receipt(), config.self())) {
      invalidResult(attempt, "the receipt is for another attempt, requester or worker");
    } else {
      if (isAwardedHere(attempt)) {
        registry
            .worker(attempt.worker)
            .delivered(
                attempt.booking, event.receipt().usage(), event.slotFor().isPositive(), now());
      }
      delivered(attempt, event);
    }
  }

  /** Completes the job with a result whose receipt has been verified. */
  private void delivered(Attempt attempt, AttemptEvent.ResultReceived event) {
    registry.worker(attempt.worker).recordActivity(now());
    registry.stalledTrees().progressed(spec);
    endOthers(attempt, "delivered first");
    attempt.failure = null;
    keepSlot(attempt, event.slotFor());
    end(attempt, AttemptEnd.SUCCEEDED, "");
    end(outcomes.delivered(attempt, event.receipt()), event.result());
    writeAhead.acknowledge(attempt.id);
  }

  private void invalidResult(Attempt attempt, String detail) {
    if (attempt.isOpen()) {
      failOver(attempt, AttemptEnd.INVALID_RESULT, detail, attempt.mayHaveBegun());
    }
  }

  // Ending attempts

  private void failOver(FailureDetector.Loss loss) {
    failOver(loss.attempt(), loss.end(), loss.detail(), loss.mayHaveStarted());
  }

  /** Ends an open attempt without a result. The job then either waits for another slot or ends. */
  private void failOver(Attempt attempt, AttemptEnd end, String detail, boolean mayHaveStarted) {
    if (attempt.failure != null) {
      next.backoff.failed(attempt, attempt.failure, now(), timeLeft());
    } else if (attempt.phase == Phase.DIALING
        || end == AttemptEnd.DECLINED
        || end == AttemptEnd.NOT_BEGUN) {
      next.backoff.declined(attempt.worker, now(), timeLeft());
    }
    if (mayHaveStarted) {
      recordStart(attempt, false);
    }
    if (attempt.isStopAnnounced && Attempt.isLoss(end) && !attempt.isAtMostOnce()) {
      end(
          attempt,
          AttemptEnd.HANDED_BACK,
          "the worker was lost after announcing its shutdown: " + detail);
      writeAhead.abandon(attempt.id, end);
    } else {
      end(attempt, end, detail);
    }
    switch (Objects.requireNonNull(attempt.end)) {
      // These end reasons are not the worker's fault.
      case DECLINED, NOT_BEGUN, HANDED_BACK -> {}
      default -> registry.worker(attempt.worker).failed(spec.id(), end, detail, now());
    }
    if (mayHaveStarted && attempt.isAtMostOnce()) {
      end(outcomes.possiblyStarted(attempt), null);
    } else if (!hasWorker()) {
      waitForNext();
    }
  }

  private void waitForNext() {
    follow(RetryDecision.of(attempts, next, outcomes, startsBeforeBackoff, now(), deadline));
  }

  private void follow(RetryDecision decision) {
    switch (decision) {
      case RetryDecision.End(Outcome outcome) -> end(outcome, null);
      case RetryDecision.Defer(Instant until) -> writeAhead.defer(until);
      case RetryDecision.Wait(boolean isLastChance) ->
          lastChance = isLastChance ? now().plus(LAST_CHANCE) : lastChance;
    }
  }

  /**
   * Records the start of an attempt, at most once. A restarted requester relies on this entry to
   * know that the worker has started, or may have started.
   */
  private void recordStart(Attempt attempt, boolean isConfirmed) {
    if (attempt.startedAt == null) {
      attempt.startedAt = now();
      var start = new JobEvent.AttemptStarted(spec.id(), now(), attempt.id, isConfirmed);
      if (attempt.isAtMostOnce()) {
        writeAhead.recordOnlyStart(start);
      } else if (creditOf(attempt).isShort()) {
        writeAhead.keepShortStart(start);
      } else {
        writeAhead.record(start);
      }
    }
  }

  /**
   * Cancels all open attempts except {@code decisive}. {@code what} describes that attempt's result
   * for the history.
   */
  private void endOthers(Attempt decisive, String what) {
    for (Attempt each : attempts.open()) {
      if (each != decisive) {
        if (each.mayHaveBegun()) {
          // Record the start, so that recovery knows that this worker may have started if the
          // requester crashes before storing the outcome.
          recordStart(each, false);
        }
        end(each, AttemptEnd.CANCELLED, "attempt " + decisive.id + " " + what);
      }
    }
  }

  /** Ends all open attempts; returns the first one, if there was one. */
  private Optional<Attempt> endAll(AttemptEnd end, String detail) {
    Optional<Attempt> first = attempts.first(Attempt::isOpen);
    attempts.open().forEach(each -> end(each, end, detail));
    return first;
  }

  private void end(Attempt attempt, AttemptEnd end, String detail) {
    attempt.ended(end, detail, now());
    registry.ended(attempt.booking, attempt.end, attempt.slotFor, now());
    writeAhead.record(
        new JobEvent.AttemptEnded(
            spec.id(), now(), attempt.id, end, detail, attempt.failure, attempt.codeVersion));
    switch (end) {
      // The worker has ended the attempt itself, or is about to get the acknowledgement.
      case SUCCEEDED, DECLINED, WORK_FAILED, HANDED_BACK, NOT_BEGUN -> {}
      case DIAL_FAILED,
          CONNECTION_LOST,
          HEARTBEATS_MISSED,
          INVALID_RESULT,
          TIMED_OUT,
          CANCELLED,
          EXPIRED ->
          writeAhead.abandon(attempt.id, end);
    }
  }

  // Restart

  /**
   * Resumes a job from its history. Workers that may have the job are dialled, even if another
   * requester awarded it to them. If there are none, the job either waits for a slot or ends.
   *
   * <p>The latest entries may be missing: only the submission, the awards and the outcome are
   * certain to be written before they take effect. An award without a recorded start may therefore
   * have started, whereas an award that is not in the history cannot have.
   */
  public void resume(List<JobEvent> history) {
    Replay replay = replay(history);
    detector.resumed(1);
    // Workers are dialled only after this entry is durable, so that no two requesters send the
    // same fencing token.
    writeAhead.record(new JobEvent.Resumed(spec.id(), now(), config.self()), () -> {});
    proceed(replay);
  }

  /** Continues a job that was claimed from the store, where it waited without a worker. */
  public void claimed(List<JobEvent> history) {
    proceed(replay(history));
  }

  private Replay replay(List<JobEvent> history) {
    Replay replay = new Replay(history, config.self(), attempts, next.backoff, now(), deadline);
    startsBeforeBackoff = replay.deferredStarts;
    detector.resumed(replay.resumptions);
    return replay;
  }

  private void proceed(Replay replay) {
    for (Attempt past : attempts.all()) {
      if (past.end == AttemptEnd.WORK_FAILED
          && past.failure != null
          && !isRetried(past, past.failure)) {
        failPermanently(past, past.failure);
        return;
      }
    }
    if (hasWorker()) {
      attempts
          .open()
          .forEach(
              attempt -> registry.started(attempt.worker, attempt.token, attempt.start(now())));
      search(replay.requester, "the job was recovered from the store");
    } else {
      continueWithoutWorkers(replay.endedLast);
    }
  }

  /**
   * Extends the timeouts of the open attempts, because a stall of this process must not count as
   * silence of their workers.
   */
  public void processStalled(Duration time) {
    if (!isOver()) {
      wakeUp(time);
    }
  }

  private boolean wakeUp() {
    return wakeUp(Duration.ZERO);
  }

  /**
   * Detects that this machine was suspended, which shows as a timer that is seconds late. The
   * workers may have finished in time, so they are redialled first, as after a restart.
   *
   * <p>Each silence of a worker gets one such search. Later stalls postpone its end by their
   * length, so a requester that keeps stalling still fails over.
   *
   * @param stall the stall that was measured, or zero if only a late timer can show one
   * @return whether a search has begun
   */
  private boolean wakeUp(Duration stall) {
    Duration oversleep = detector.oversleep();
    if (oversleep.isPositive() && attempts.has(each -> each.isOpen() && !each.isSearched)) {
      search(config.self(), "its requester was asleep");
      return true;
    }
    Duration time = max(stall, oversleep);
    if (time.isPositive()) {
      attempts.open().forEach(attempt -> attempt.postpone(time, now()));
    }
    return false;
  }

  private void search(PeerId former, String loss) {
    attempts.open().forEach(each -> detector.search(each, former, loss).ifPresent(this::failOver));
  }

  /**
   * Resumes a job without an open attempt. Its outcome may have been decided before the restart but
   * not stored, so it is derived again here.
   */
  private void continueWithoutWorkers(Optional<Attempt> endedLast) {
    Optional<Attempt> started =
        attempts.first(each -> each.startedAt != null && each.isAtMostOnce());
    if (started.isPresent()) {
      end(outcomes.possiblyStarted(started.get()), null);
    } else if (endedLast.filter(each -> each.end == AttemptEnd.CANCELLED).isPresent()) {
      // A cancellation came from the client only if it ended the last attempt. An earlier
      // cancellation means that another attempt decided the job's outcome.
      end(outcomes.cancelled(endedLast, ""), null);
    } else if (!isTimeLeft()) {
      expire();
    } else if (endedLast.isPresent()) {
      waitForNext();
    }
  }
}
