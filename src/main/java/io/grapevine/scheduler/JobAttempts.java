package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.job.DeclineReason;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.ItemResult;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Outcome;
import io.grapevine.job.Progress;
import io.grapevine.job.Receipt;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.ScoredBid;
import io.grapevine.job.ShareFormat;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.AttemptState.Dialing;
import io.grapevine.scheduler.AttemptState.Reconnecting;
import io.grapevine.scheduler.AttemptState.Running;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The attempts of one job, from its submission to its one outcome. While no attempt is live, the
 * job waits for a slot. A lost connection is not a lost job, and neither is a restart of the
 * requester: a worker that may have the job is dialled again before another one gets it. The first
 * result wins, even if it comes from a worker that was given up.
 *
 * <p>This class is longer than others because it is one idea: every way in which an attempt can
 * end, and what follows from it.
 */
final class JobAttempts implements WaitingJob {
  /** Longest search after a restart for the worker of a job that must run at most once. */
  private static final Duration SEARCH_MAX = Duration.ofMinutes(10);

  /** A job that no known worker may try in time ends after this pause, since others may bid. */
  private static final Duration LAST_CHANCE = Duration.ofSeconds(1);

  /** An attempt may be silent for so many leases if its worker is only slow, or the only one. */
  private static final int LEASES_MAX = 4;

  /** A hedged job gets a second worker when it takes so many times as long as usual. */
  private static final int SLOW_FACTOR = 3;

  private final JobSpec spec;
  private final SchedulerConfig config;
  private final WorkerPool pool;
  private final Dispatcher dispatcher;
  private final Effects effects;
  private final Outbox outbox;
  private final Runnable finished;
  private final boolean isLongRunning;
  private final AttemptBudget attempts;
  private final OutcomeFactory outcomes;
  private final RetryBackoff backoff = new RetryBackoff();

  /** The oldest first; more than one only if the job is hedged. */
  private List<AttemptState> live = List.of();

  private Instant now = Instant.MIN;
  private Instant deadline;
  private Instant lastChance = Instant.MAX;
  private boolean mayRunTwice;

  /** When the latest attempt began. */
  private Instant startedAt = Instant.EPOCH;

  /** When any attempt was last known to run. */
  private Instant heardAt = Instant.EPOCH;

  private boolean over;
  private boolean isFinishing;
  private boolean isDeadlineWaiting;

  /** Whether the offers for this job reached a peer; absent before the first. */
  private @Nullable Boolean isOffered;

  /** Whether the job has taken so long that a second worker is wanted. */
  private boolean isSlow;

  /** Whether output has left for the client of a live job. */
  private boolean hasOutput;

  /** The lines of a share's finished items. They are its result if it ends without one. */
  private @Nullable Bytes lines;

  /** What the worker of the latest attempt said of a limit; absent if it met none. */
  private @Nullable Refusal limit;

  /**
   * A job without attempts.
   *
   * @param submittedAt when its time began
   * @param finished runs when the outcome is durable, and every message has left
   */
  JobAttempts(
      JobSpec spec,
      Instant submittedAt,
      SchedulerConfig config,
      Dispatcher dispatcher,
      Effects effects,
      Runnable finished) {
    this.spec = spec;
    this.config = config;
    this.pool = dispatcher.pool(Kind.of(spec));
    this.dispatcher = dispatcher;
    this.effects = effects;
    this.outbox = new Outbox(spec, effects);
    this.finished = finished;
    this.isLongRunning = config.longRunning().contains(spec.type()) && !spec.isLive();
    this.attempts = new AttemptBudget(spec.id(), spec.maxAttempts());
    this.outcomes = new OutcomeFactory(spec, config.self(), attempts);
    this.deadline = submittedAt.plus(spec.timeout());
    this.mayRunTwice = mayRunTwice(spec);
  }

  private static boolean mayRunTwice(JobSpec job) {
    return job.options().delivery() != Delivery.AT_MOST_ONCE && job.maxAttempts() > 1;
  }

  /** A share has one attempt. Its batch says whether its items may run twice. */
  void shareOf(JobSpec batch) {
    mayRunTwice = mayRunTwice(batch);
  }

  // State

  @Override
  public JobSpec spec() {
    return spec;
  }

  /** Whether a worker may have the job. */
  boolean hasWorker() {
    return outbox.hasWorker();
  }

  boolean isOver() {
    return over;
  }

  /** Whether the job needs a slot now: its first one, the next one, or a second one if hedged. */
  boolean wantsSlot(Instant at) {
    return !over
        && at.isBefore(deadline)
        && !attempts.isUsedUp()
        && (live.isEmpty() ? !backoff.isPausing(at) : wantsSecondWorker());
  }

  /** A dial is not counted as a start yet, so a second one beside it could exceed the budget. */
  private boolean wantsSecondWorker() {
    AttemptState first = live.getFirst();
    return (isSlow || (first instanceof Reconnecting lost && lost.isOverdue()))
        && live.size() == 1
        && attempts.isStarted(first.attempt().id());
  }

  /** Whether the job has a worker, so that a slot would be its second one. */
  boolean isHedging() {
    return !live.isEmpty();
  }

  @Override
  public boolean mayStartAt(KnownWorker worker, Instant at) {
    return worker.accepts(spec)
        && at.isBefore(deadline)
        && !backoff.isPausing(worker.id(), at)
        && live.stream().noneMatch(each -> each.attempt().worker().equals(worker.id()));
  }

  @Override
  public boolean hasTried(PeerId worker) {
    return attempts.hasTried(worker);
  }

  /** Long-running jobs are too different, unless they are items of one batch. */
  @Override
  public boolean isPredictable() {
    return !isLongRunning || spec.batch() != null;
  }

  /** The workers that must not have the job yet. */
  Set<PeerId> pausing(Instant at) {
    return backoff.pausing(at);
  }

  /** The limit for which the job pauses. */
  Optional<Refusal> limit(Instant at) {
    return Optional.ofNullable(limit).filter(met -> backoff.isPausing(met.worker(), at));
  }

  /** The job leaves this scheduler without an outcome, and its workers continue. */
  void detach(Instant at) {
    live.forEach(each -> pool.ended(spec, each.attempt(), false, Duration.ZERO, at));
  }

  /** When to call {@link #deadlineReached}; empty if the job is over or waits for the journal. */
  Optional<Instant> nextDeadline() {
    if (over || isDeadlineWaiting) {
      return Optional.empty();
    }
    Stream<Instant> timers =
        live.isEmpty()
            ? Stream.concat(backoff.end(now).stream(), Stream.of(lastChance))
            : live.stream().map(AttemptState::timer);
    return Stream.concat(timers, Stream.of(deadline)).min(Instant::compareTo);
  }

  // Events

  /** Handles news of an attempt. A result that is here is accepted even if it is late. */
  void handle(AttemptEvent event) {
    Runnable change = () -> step(() -> apply(event));
    if (event instanceof AttemptEvent.AwardConfirmed) {
      outbox.afterAward(event.attempt(), change);
    } else {
      change.run();
    }
  }

  private void step(Runnable change) {
    now = effects.now();
    change.run();
    if (over && !isFinishing) {
      isFinishing = true;
      outbox.inOrder(finished);
    }
  }

  private void apply(AttemptEvent event) {
    if (over || (!(event instanceof AttemptEvent.ResultReceived) && wakeUp())) {
      return;
    }
    if (!isTimeLeft() && !(event instanceof AttemptEvent.ResultReceived)) {
      expire();
      return;
    }
    switch (event) {
      case AttemptEvent.AwardConfirmed(AttemptId id) -> confirmed(id);
      case AttemptEvent.AwardDeclined(AttemptId id, DeclineReason reason, String detail) ->
          declined(id, reason, detail);
      case AttemptEvent.DialFailed(AttemptId id, String detail) -> dialFailed(id, detail);
      case AttemptEvent.HeartbeatReceived(AttemptId id, Progress progress) ->
          heartbeat(id, progress);
      case AttemptEvent.OutputBegun(AttemptId id) -> outputBegun(id);
      case AttemptEvent.LinesReceived(AttemptId id, Bytes all) -> linesReceived(id, all);
      case AttemptEvent.ResultReceived result -> resultReceived(result);
      case AttemptEvent.InvalidResultReceived(AttemptId id, String detail) ->
          invalidResult(id, detail);
      case AttemptEvent.WorkFailed failed -> workFailed(failed);
      case AttemptEvent.ConnectionLost(AttemptId id, String detail) -> connectionLost(id, detail);
    }
  }

  void cancel(String reason) {
    if (!over) {
      step(() -> end(outcomes.cancelled(endAll(AttemptEnd.CANCELLED, reason), reason), null));
    }
  }

  /** The job is not accepted: frees its slots, and writes nothing. */
  void withdraw() {
    isFinishing = true;
    outbox.withdraw();
    cancel("");
  }

  /** The journal has stored this write and all before it. */
  void stored(long write) {
    outbox.stored(write);
  }

  /** An offer for this job and those behind it reached so many peers. */
  void offered(int recipients) {
    Boolean isReached = recipients > 0;
    if (wantsSlot(effects.now()) && !isHedging() && !isReached.equals(isOffered)) {
      isOffered = isReached;
      outbox.record(new JobEvent.OfferAnnounced(spec.id(), effects.now(), recipients));
    }
  }

  /** The time named by {@link #nextDeadline} has come, or a little more. */
  void deadlineReached() {
    isDeadlineWaiting = true;
    outbox.afterAwards(() -> step(this::checkTimers));
  }

  private void checkTimers() {
    isDeadlineWaiting = false;
    if (over || wakeUp()) {
      return;
    }
    if (!isTimeLeft()) {
      expire();
    } else if (live.isEmpty() && isPast(lastChance)) {
      // The client of a live job must not wait for a worker that has gone meanwhile.
      lastChance = spec.isLive() ? now.plus(LAST_CHANCE) : Instant.MAX;
      backoff
          .end(now)
          .filter(end -> !end.isBefore(deadline) && !mayAnyoneStart())
          .ifPresent(this::endTooLate);
    }
    live.stream().filter(each -> isPast(each.timer())).forEach(this::timeUp);
  }

  private boolean mayAnyoneStart() {
    return !backoff.isPausing(now)
        && pool.workers().stream()
            .anyMatch(worker -> worker.isPresent(now) && mayStartAt(worker, now));
  }

  private void endTooLate(Instant retryAt) {
    Outcome outcome =
        retryAt.equals(RetryBackoff.NEVER)
            ? outcomes.noWorkerLeft(attempts.last())
            : outcomes.retryTooLate(attempts.last(), Duration.between(now, retryAt), timeLeft());
    end(outcome, null);
  }

  private void expire() {
    List<Refusal> limits = limit == null ? dispatcher.limits(spec, now) : List.of(limit);
    if (live.isEmpty() && attempts.starts() == 0 && !limits.isEmpty()) {
      end(outcomes.expiredAtLimit(limits.getFirst().detail()), null);
    } else if (attempts.count() > 0) {
      end(outcomes.expired(endAll(AttemptEnd.EXPIRED, "")), null);
    } else if (pool.workers().stream()
        .anyMatch(worker -> worker.isPresent(now) && worker.accepts(spec))) {
      end(outcomes.expiredWaiting(), null);
    } else {
      Collection<Refusal> refusals = dispatcher.refusals(spec, now);
      refusals.forEach(refusal -> outbox.record(new JobEvent.BidRefused(spec.id(), now, refusal)));
      end(outcomes.refused(refusals, dispatcher.recipients(Kind.of(spec))), null);
    }
  }

  private void end(Outcome outcome, @Nullable Content result) {
    over = true;
    outbox.conclude(outcome, result == null && lines != null ? ShareFormat.result(lines) : result);
  }

  // Time

  private boolean isPast(Instant instant) {
    return !now.isBefore(instant);
  }

  private Duration timeLeft() {
    return Duration.between(now, deadline);
  }

  private boolean isTimeLeft() {
    return now.isBefore(deadline);
  }

  /** The instant after this delay, or the deadline if that is earlier. */
  private Instant atMostIn(Duration delay) {
    return min(now.plus(delay), deadline);
  }

  // Live attempts

  private Optional<AttemptState> live(AttemptId id) {
    return live.stream().filter(each -> each.attempt().id().equals(id)).findFirst();
  }

  /** Replaces a live attempt by its next state, or adds one more. */
  private void put(AttemptState next) {
    List<AttemptState> all = new ArrayList<>(live);
    all.replaceAll(each -> each.attempt().id().equals(next.attempt().id()) ? next : each);
    if (!all.contains(next)) {
      all.add(next);
    }
    live = List.copyOf(all);
  }

  // Award

  /**
   * Awards the job to a worker with a free slot.
   *
   * @param bids the workers that were considered, this one first
   * @param waiting other jobs for which this worker could hold more slots
   */
  void award(KnownWorker worker, List<ScoredBid> bids, int waiting) {
    now = effects.now();
    isOffered = null;
    isSlow = false;
    lastChance = Instant.MAX;
    limit = null;
    AttemptId id = attempts.nextId();
    Attempt attempt = new Attempt(id, worker.id(), worker.useSlot());
    pool.started(attempt, now);
    pool.throttle()
        .started(attempt, spec.batch() == null ? 1 : ShareFormat.count(spec.payload()), now);
    attempts.add(attempt);
    outbox.record(
        new JobEvent.Awarded(spec.id(), now, id, attempt.worker(), attempt.reservation(), bids));
    // A small payload is sent before the worker confirms, if the job may run twice: the worker may
    // begin unheard. That costs no attempt, so it is risked only once, and not for hours of work.
    boolean early =
        mayRunTwice
            && !isLongRunning
            && !attempts.hasUnanswered()
            && spec.payload().size() <= SchedulerEffect.SendPayload.EARLY_SIZE_MAX;
    put(new Dialing(attempt, dial(attempt, Instant.MAX, waiting), early));
    if (early) {
      outbox.sendPayload(id);
    }
  }

  /** Dials the worker, and returns when its answer is due. */
  private Instant dial(Attempt attempt, Instant latest, int waiting) {
    Instant answerBy = min(atMostIn(config.dialTimeout()), latest);
    Duration limit = spec.options().attemptTimeout();
    // The worker stops by itself after this time, even if no message reaches it.
    Duration workTime =
        limit == null ? timeLeft() : min(limit.plus(config.dialTimeout()), timeLeft());
    outbox.dial(
        new SchedulerEffect.Dial(
            spec,
            attempt.id(),
            attempt.worker(),
            attempt.reservation(),
            waiting,
            Duration.between(now, answerBy),
            workTime,
            config.lease()));
    return answerBy;
  }

  private void confirmed(AttemptId id) {
    switch (live(id).orElse(null)) {
      case Dialing(Attempt attempt, Instant _, boolean early) -> {
        recordStart(attempt);
        if (!early) {
          outbox.sendPayload(id);
        }
        startedAt = now;
        run(attempt, timesOutAt(now), 0);
      }
      case Reconnecting back -> {
        Instant timesOutAt = attempts.isStarted(id) ? back.timesOutAt() : timesOutAt(now);
        recordStart(back.attempt());
        // A worker that has the payload ignores another copy; one that has lost it needs it.
        outbox.sendPayload(id);
        // A finished result comes next, and is accepted even if it is late.
        Instant soonest = now.plus(config.reconnect().grace());
        run(
            back.attempt(),
            max(timesOutAt, soonest),
            Math.min(back.reconnects() + 1, ReconnectPolicy.PER_ATTEMPT_MAX));
      }
      case Running _ -> {}
      case null -> {}
    }
  }

  private void run(Attempt attempt, Instant timesOutAt, int reconnects) {
    if (isLongRunning && !spec.options().hedged()) {
      for (AttemptState each : live) {
        if (each instanceof Reconnecting lost && !lost.attempt().equals(attempt)) {
          end(lost.attempt(), AttemptEnd.CONNECTION_LOST, lost.loss());
        }
      }
      endOthers(attempt, "attempt " + attempt.id() + " has the job");
    }
    heardAt = now;
    put(
        new Running(
            attempt,
            now.plus(lease()),
            ProgressThrottle.from(now),
            timesOutAt,
            hedgeAt(),
            reconnects));
  }

  /** How long the worker may be silent from now on. */
  private Duration lease() {
    if (isLongRunning) {
      return max(config.lease(), ReconnectPolicy.patience(Duration.between(startedAt, now)));
    }
    // An overloaded worker is late with its heartbeats, and no other one may take over.
    boolean isOnlyChance = spec.options().delivery() == Delivery.AT_MOST_ONCE;
    return config.lease().multipliedBy(isOnlyChance ? LEASES_MAX : 1);
  }

  private Instant hedgeAt() {
    boolean isHedged =
        spec.options().hedged() && spec.options().delivery() == Delivery.AT_LEAST_ONCE;
    double usual = pool.usualSeconds();
    return isHedged && usual > 0
        ? now.plus(Duration.ofMillis((long) (usual * SLOW_FACTOR * 1e3)))
        : Instant.MAX;
  }

  private Instant timesOutAt(Instant start) {
    Duration limit = spec.options().attemptTimeout();
    return limit == null ? Instant.MAX : start.plus(limit);
  }

  // Failures

  /** The worker does not accept the award, or ends the stream before it has begun. */
  private void declined(AttemptId id, DeclineReason reason, String detail) {
    AttemptState declined = live(id).orElse(null);
    if (declined == null) {
      return;
    }
    pool.worker(declined.attempt().worker()).forgetSlots();
    if (reason == DeclineReason.NOT_ALLOWED) {
      pool.worker(declined.attempt().worker()).refusedClientOf(spec);
    }
    boolean isStartPossible =
        switch (declined) {
          case Dialing _ -> reason == DeclineReason.ALREADY_ENDED;
          // A restarted worker declines an attempt that it does not remember.
          case Running _ -> true;
          // The worker remembers its bid, so it would remember the attempt.
          case Reconnecting _ -> reason != DeclineReason.NO_CAPACITY;
        };
    String why = detail.isBlank() ? reason.toString() : reason + ": " + detail;
    failOver(declined, AttemptEnd.DECLINED, why, isStartPossible);
  }

  private void dialFailed(AttemptId id, String detail) {
    switch (live(id).orElse(null)) {
      case Dialing dialing -> unanswered(dialing, detail);
      case Reconnecting lost when lost.isDialed() -> dialLater(lost, detail);
      case Reconnecting _, Running _ -> {}
      case null -> {}
    }
  }

  /** An overloaded worker answers late. That delays the job, and is no start. */
  private void unanswered(Dialing dialing, String detail) {
    failOver(dialing, AttemptEnd.DIAL_FAILED, detail, false);
  }

  private void connectionLost(AttemptId id, String detail) {
    switch (live(id).orElse(null)) {
      case Dialing dialing ->
          failOver(dialing, AttemptEnd.CONNECTION_LOST, detail, dialing.early());
      // Output may be lost with the connection, so a live attempt cannot continue.
      case Running running
          when spec.isLive()
              || (running.reconnects() >= ReconnectPolicy.PER_ATTEMPT_MAX && !isLongRunning) ->
          failOver(running, AttemptEnd.CONNECTION_LOST, detail, true);
      case Running running -> reconnect(running, detail);
      case Reconnecting _ -> dialFailed(id, detail);
      case null -> {}
    }
  }

  private void heartbeat(AttemptId id, @Nullable Progress reported) {
    if (!(live(id).orElse(null) instanceof Running running)) {
      return;
    }
    heardAt = now;
    pool.worker(running.attempt().worker()).works(now);
    ProgressThrottle throttle = running.progress().heard(reported);
    Progress progress = throttle.recordable(now);
    if (progress != null) {
      outbox.record(new JobEvent.ProgressReported(spec.id(), now, id, progress));
      throttle = throttle.recorded(now);
    }
    put(running.renewed(now.plus(lease()), throttle));
  }

  /** The handler failed, or was stopped, or will not start. */
  private void workFailed(AttemptEvent.WorkFailed event) {
    AttemptState failed = live(event.attempt()).orElse(null);
    Failure failure = event.failure();
    if (failed == null
        || failed instanceof Reconnecting
        || (failed instanceof Dialing && event.started())) {
      return;
    }
    Attempt attempt = failed.attempt();
    if (failure.code() == FailureCode.WORKER_STOPPING) {
      // Its other slots are gone, too.
      pool.worker(attempt.worker()).forgetSlots();
    }
    if (failure.code().isLimit() && !hasOutput) {
      limited(failed, failure, event.slotFor());
    } else if (!event.started()) {
      failOver(failed, AttemptEnd.NOT_BEGUN, failure.detail(), false);
    } else if (failure.code() == FailureCode.WORKER_STOPPING) {
      failOver(failed, AttemptEnd.HANDED_BACK, failure.detail(), true);
    } else if (failure.retryable()
        && spec.options().delivery() != Delivery.AT_MOST_ONCE
        && !hasOutput) {
      failOver(failed, AttemptEnd.WORK_FAILED, failure.detail(), true, failure, event.slotFor());
    } else {
      end(attempt, AttemptEnd.WORK_FAILED, failure.detail(), failure, event.slotFor());
      if (failure.retryable()) {
        pool.worker(attempt.worker()).failed(false, now);
      }
      endOthers(attempt, "attempt " + attempt.id() + " failed for good");
      end(outcomes.workFailed(attempt, failure), null);
    }
  }

  /** Nothing was done, so the job waits again, whatever its delivery. */
  private void limited(AttemptState failed, Failure failure, Duration slotFor) {
    Attempt attempt = failed.attempt();
    if (failure.code() == FailureCode.THROTTLED) {
      pool.throttle().refused(attempt, 0, failure, now);
    }
    limit = new Refusal(0, attempt.worker(), RefusalReason.UNAVAILABLE, failure.detail());
    attempts.limited();
    failOver(failed, AttemptEnd.NOT_BEGUN, failure.detail(), false, failure, slotFor);
  }

  /** The client is about to see output of this attempt, so no other worker gets the job. */
  private void outputBegun(AttemptId id) {
    hasOutput = true;
    Optional<Attempt> source = attempts.find(id);
    if (source.isPresent() && live(id).isEmpty()) {
      // The attempt ended a moment ago, and another worker may have the job already.
      endOthers(source.get(), "attempt " + id + " had output");
      end(outcomes.outputBroken(source.get()), null);
    }
  }

  /** A new stream begins with the first line again. */
  private void linesReceived(AttemptId id, Bytes all) {
    if (live(id).isPresent() && (lines == null || all.size() > lines.size())) {
      lines = all;
    }
  }

  private void resultReceived(AttemptEvent.ResultReceived event) {
    AttemptId id = event.attempt();
    Receipt receipt = event.receipt();
    Attempt source =
        attempts.find(id).filter(one -> one.isProvenBy(receipt, config.self())).orElse(null);
    if (source == null) {
      invalidResult(id, "the receipt is for another attempt, requester or worker");
      return;
    }
    if (spec.batch() != null) {
      // Now, since the slot gets its next share before the batch has read this one.
      ItemResult.throttling(event.result())
          .ifPresent(
              met -> pool.throttle().refused(source, ItemResult.begun(event.result()), met, now));
    }
    pool.worker(source.worker()).works(now);
    endOthers(source, "attempt " + id + " delivered first");
    end(source, AttemptEnd.SUCCEEDED, "", null, event.slotFor());
    // The client of a live job has its output already.
    end(outcomes.succeeded(source, receipt), hasOutput ? null : event.result());
    outbox.acknowledge(id);
  }

  private void invalidResult(AttemptId id, String detail) {
    lines = null;
    live(id)
        .ifPresent(
            each ->
                failOver(
                    each,
                    AttemptEnd.INVALID_RESULT,
                    detail,
                    !(each instanceof Dialing dialing) || dialing.early()));
  }

  /** A timer of a live attempt has expired. */
  private void timeUp(AttemptState attempt) {
    switch (attempt) {
      case Dialing dialing -> unanswered(dialing, silentFor(config.dialTimeout()));
      case Running running when isPast(running.timesOutAt()) ->
          failOver(running, AttemptEnd.TIMED_OUT, "", true);
      case Running running when !isPast(running.leaseEndsAt()) -> {
        put(running.hedged());
        isSlow = true;
      }
      case Running running when isLongRunning -> reconnect(running, silentFor(lease()));
      case Running running when isOnlySlow(running) ->
          put(running.renewed(now.plus(config.lease()), running.progress()));
      case Running running ->
          failOver(running, AttemptEnd.HEARTBEATS_MISSED, silentFor(lease()), true);
      case Reconnecting lost when isPast(lost.giveUpAt()) -> unreachable(lost, "no answer");
      case Reconnecting lost when lost.isDialed() -> dialLater(lost, "no answer");
      case Reconnecting lost -> dialAgain(lost);
    }
  }

  /** A worker that is heard on other attempts is overloaded. Beginning again would add to that. */
  private boolean isOnlySlow(Running silent) {
    Duration lease = config.lease();
    return pool.worker(silent.attempt().worker()).hasWorkedSince(max(heardAt, now.minus(lease)))
        && !isPast(heardAt.plus(lease.multipliedBy(LEASES_MAX)));
  }

  private static String silentFor(Duration limit) {
    return "silent for " + OutcomeFactory.seconds(limit);
  }

  // Lost connections

  /** The first dial goes out at once, unless the connection was lost before. */
  private void reconnect(Running running, String detail) {
    ReconnectPolicy policy = config.reconnect();
    // Waiting costs nothing if no other worker may have the job. Otherwise a worker that is gone
    // for good must not delay the job for long.
    Duration limit =
        spec.options().delivery() == Delivery.AT_LEAST_ONCE
            ? policy.lossLimit()
            : min(policy.limit(), config.lease());
    Reconnecting lost =
        new Reconnecting(
            running.attempt(),
            min(atMostIn(isLongRunning ? lease() : limit), running.leaseEndsAt()),
            false,
            now,
            policy.backoff(running.reconnects()),
            running.timesOutAt(),
            running.reconnects(),
            detail);
    if (isPast(lost.giveUpAt())) {
      unreachable(lost, detail);
    } else if (running.reconnects() > 0) {
      dialLater(lost, detail);
    } else {
      dialAgain(lost);
    }
  }

  private void dialAgain(Reconnecting lost) {
    put(lost.dialed(dial(lost.attempt(), lost.giveUpAt(), 0)));
  }

  private void dialLater(Reconnecting lost, String detail) {
    Instant dialAt = now.plus(lost.backoff().delay());
    if (dialAt.isBefore(lost.giveUpAt())) {
      put(lost.waiting(dialAt));
    } else {
      unreachable(lost, detail);
    }
  }

  private void unreachable(Reconnecting lost, String detail) {
    if (mayWaitForAnother()) {
      // The fault may be here, and the work would be lost for nothing.
      put(lost.overdue().waiting(now.plus(lost.backoff().delay())));
      return;
    }
    String why = "%s; it cannot be reached again: %s".formatted(lost.loss(), detail);
    failOver(lost, AttemptEnd.CONNECTION_LOST, why, true);
  }

  /** Whether the silent worker of a long-running job keeps it until another one has a slot. */
  private boolean mayWaitForAnother() {
    return isLongRunning
        && spec.options().delivery() == Delivery.AT_LEAST_ONCE
        && live.size() == 1
        && attempts.isStarted(live.getFirst().attempt().id())
        && !attempts.isUsedUp();
  }

  // Ends

  private void failOver(
      AttemptState failed, AttemptEnd end, String detail, boolean mayHaveStarted) {
    failOver(failed, end, detail, mayHaveStarted, null, Duration.ZERO);
  }

  /**
   * Ends a live attempt without a result. Then the job waits for another slot, or is over.
   *
   * @param failure what the worker said, if it did
   */
  private void failOver(
      AttemptState failed,
      AttemptEnd end,
      String detail,
      boolean mayHaveStarted,
      @Nullable Failure failure,
      Duration slotFor) {
    Attempt attempt = failed.attempt();
    if (mayHaveStarted && failed instanceof Dialing) {
      // Only this entry tells a restarted requester that the worker may have begun.
      recordStart(attempt);
    }
    end(attempt, end, detail, failure, slotFor);
    KnownWorker worker = pool.worker(attempt.worker());
    switch (end) {
      // These are no fault of the worker.
      case DECLINED, NOT_BEGUN, HANDED_BACK -> {}
      case WORK_FAILED -> worker.failed(false, now);
      default -> {
        worker.failed(true, now);
        worker.forgetSlots();
      }
    }
    if (failure != null) {
      backoff.failed(attempt.worker(), failure, now, timeLeft());
    } else if (failed instanceof Dialing
        || end == AttemptEnd.DECLINED
        || end == AttemptEnd.NOT_BEGUN) {
      backoff.declined(attempt.worker(), now, timeLeft());
    }
    if (mayHaveStarted) {
      attempts.started(attempt.id());
    }
    if (hasOutput) {
      end(outcomes.outputBroken(attempt), null);
    } else if (mayHaveStarted && spec.options().delivery() == Delivery.AT_MOST_ONCE) {
      end(outcomes.possiblyStarted(attempt), null);
    } else if (live.isEmpty()) {
      waitForNext(Optional.of(attempt));
    }
  }

  private void waitForNext(Optional<Attempt> last) {
    Instant retryAt = backoff.end(now).orElse(now);
    // An invalid result can be the reason, and results are accepted after the deadline.
    if (!isTimeLeft()) {
      end(outcomes.expired(last), null);
    } else if (attempts.isUsedUp()) {
      end(outcomes.usedUp(last), null);
    } else if (backoff.isPausing(now) && !retryAt.isBefore(deadline)) {
      endTooLate(retryAt);
    } else if (!retryAt.isBefore(deadline)) {
      lastChance = now.plus(LAST_CHANCE);
    }
  }

  /** Records that the worker has begun, or may have; once per attempt. */
  private void recordStart(Attempt attempt) {
    if (attempts.started(attempt.id())) {
      outbox.record(new JobEvent.AttemptStarted(spec.id(), now, attempt.id()));
    }
  }

  /** Cancels all live attempts except for the one that has decided the job. */
  private void endOthers(Attempt decisive, String why) {
    for (AttemptState each : live) {
      if (!each.attempt().equals(decisive)) {
        if (!(each instanceof Dialing dialing) || dialing.early()) {
          // If the requester dies before it has recorded the decision, this worker may have begun.
          recordStart(each.attempt());
        }
        end(each.attempt(), AttemptEnd.CANCELLED, why);
      }
    }
  }

  /** Ends all live attempts; returns the first one, if there was one. */
  private Optional<Attempt> endAll(AttemptEnd end, String detail) {
    Optional<Attempt> first = live.stream().findFirst().map(AttemptState::attempt);
    live.forEach(each -> end(each.attempt(), end, detail));
    return first;
  }

  private void end(Attempt attempt, AttemptEnd end, String detail) {
    end(attempt, end, detail, null, Duration.ZERO);
  }

  private void end(
      Attempt attempt, AttemptEnd end, String detail, @Nullable Failure failure, Duration slotFor) {

    pool.ended(spec, attempt, end == AttemptEnd.SUCCEEDED, slotFor, now);
    attempts.ended(attempt, end, detail);
    live = live.stream().filter(each -> !each.attempt().id().equals(attempt.id())).toList();
    outbox.record(new JobEvent.AttemptEnded(spec.id(), now, attempt.id(), end, detail, failure));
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
          outbox.abandon(attempt.id(), end);
    }
  }

  // Restart

  /**
   * Continues a job from its history. Workers that may have the job are dialled; if there are none,
   * the job waits for a slot or is over.
   */
  void resume(AttemptHistory history) {
    history.unended().forEach(outbox::resume);
    step(() -> restore(history));
  }

  private void restore(AttemptHistory history) {
    // A clock that was set back gives the job no more time.
    deadline = min(history.submittedAt(), now).plus(spec.timeout());
    history.restore(attempts, backoff, now, deadline);
    outbox.record(new JobEvent.Resumed(spec.id(), now, config.self()));
    Optional<AttemptHistory.Decision> decisive = history.decisiveFailure();
    if (decisive.isPresent()) {
      Attempt failed = decisive.get().attempt();
      history
          .unended()
          .forEach(
              attempt ->
                  end(
                      attempt,
                      AttemptEnd.CANCELLED,
                      "attempt " + failed.id() + " failed for good"));
      end(outcomes.workFailed(failed, decisive.get().failure()), null);
      return;
    }
    Optional<Attempt> lastOfOthers = giveUp(history.ofOthers(config.self()));
    List<Job.Attempt> own = history.ofRequester(config.self());
    if (own.isEmpty()) {
      continueWithoutWorkers(history, lastOfOthers);
      return;
    }
    deadline = max(deadline, now.plus(config.reconnect().grace()));
    for (Job.Attempt begun : own) {
      Attempt attempt = history.attemptOf(begun);
      startedAt = min(Objects.requireNonNullElse(begun.startedAt(), now), now);
      pool.started(attempt, startedAt);
      put(search(attempt, timesOutAt(startedAt), "its requester was restarted"));
    }
  }

  /**
   * A timer that is seconds late shows that this machine was asleep. Its workers may have finished
   * in time, so they are asked first, as after a restart.
   *
   * @return whether that was the case
   */
  private boolean wakeUp() {
    Duration late = config.reconnect().grace();
    if (spec.isLive()
        || live.stream().noneMatch(each -> isPast(min(each.timer(), deadline).plus(late)))
        || live.stream().anyMatch(Dialing.class::isInstance)) {
      return false;
    }
    // The network takes some seconds to come back.
    deadline = max(deadline, now.plus(config.reconnect().limit()));
    for (AttemptState each : live) {
      put(search(each.attempt(), timesOutAt(startedAt), "its requester was asleep"));
    }
    return true;
  }

  /** Dials the worker of an attempt after this requester was away. */
  private Reconnecting search(Attempt attempt, Instant timesOutAt, String loss) {
    ReconnectPolicy policy = config.reconnect();
    // If no other worker may have the job, the search lasts as long as a result is of use.
    Duration search =
        spec.options().delivery() == Delivery.AT_MOST_ONCE
            ? max(policy.limit(), min(timeLeft().minus(policy.grace()), SEARCH_MAX))
            : policy.limit();
    Instant giveUpAt = atMostIn(isLongRunning ? max(search, lease()) : search);
    return new Reconnecting(attempt, giveUpAt, false, now, policy.backoff(0), timesOutAt, 0, loss)
        .dialed(dial(attempt, giveUpAt, 0));
  }

  /**
   * Gives up the attempts that another requester awarded: their workers would not answer this one,
   * and may have begun. Returns the latest of them.
   */
  private Optional<Attempt> giveUp(List<Attempt> ofOthers) {
    for (Attempt attempt : ofOthers) {
      recordStart(attempt);
      end(attempt, AttemptEnd.CONNECTION_LOST, "its requester is gone");
    }
    return ofOthers.isEmpty() ? Optional.empty() : Optional.of(ofOthers.getLast());
  }

  /** The end may have been decided before the restart without being written. */
  private void continueWithoutWorkers(AttemptHistory history, Optional<Attempt> lastOfOthers) {
    Optional<Attempt> started = lastOfOthers.or(history::firstStarted);
    // If another attempt ended after it, that one decided the job, and not the client.
    Optional<Attempt> cancelled = lastOfOthers.isEmpty() ? history.cancelled() : Optional.empty();
    if (spec.options().delivery() == Delivery.AT_MOST_ONCE && started.isPresent()) {
      end(outcomes.possiblyStarted(started.get()), null);
    } else if (cancelled.isPresent()) {
      end(outcomes.cancelled(cancelled, ""), null);
    } else if (!isTimeLeft()) {
      expire();
    } else if (attempts.count() > 0) {
      waitForNext(attempts.last());
    }
  }
}
