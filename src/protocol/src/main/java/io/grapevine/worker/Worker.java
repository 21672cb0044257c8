package io.grapevine.worker;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobId;
import io.grapevine.job.Progress;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.selection.Load;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The worker's side of the protocol: it reserves slots for requesters, accepts awards, starts
 * handlers, and retains results until they are acknowledged. A job is normally sent only when a
 * slot is free, so just a few jobs wait here, as {@link HeldJobs}.
 *
 * <p>Two guarantees hold whatever requesters and the network do. Reservations and attempts never
 * use more slots than the worker has; if assertions are enabled, this is verified after each event.
 * And an attempt runs at most once, because it can start only on a bid that this worker has made
 * since startup, and a bid is evicted together with the record of its attempts.
 *
 * <p>A requester cannot cancel an attempt whose stream is broken. The worker therefore polls the
 * requester about such an attempt or result every few seconds, and discards it once the requester
 * is reachable and no longer wants it.
 *
 * <p>An attempt outlives its requester: a requester that takes over the job attaches to the
 * attempt, and receives the result. {@link AttemptHolders} decides which requester controls an
 * attempt.
 *
 * <p>No message from a requester can cause an exception: invalid messages are declined or ignored.
 */
public final class Worker {
  private final WorkerContext context;
  private final UnacknowledgedResults results;
  private final Bidder bidder;

  private final HeldJobs held;

  /**
   * The attempts between award and end. Ended ones are tracked by {@link UnacknowledgedResults} and
   * the {@link BidLog}.
   */
  private final Map<Assignment, OpenAttempt> open = new LinkedHashMap<>();

  /**
   * The attempts whose handlers were interrupted. Each keeps its slot until its handler returns.
   */
  private final Map<Assignment, OpenAttempt> stopping = new LinkedHashMap<>();

  private Optional<Instant> nextDeadline = Optional.empty();

  /**
   * Creates a worker without reservations or attempts.
   *
   * @param random the source of reservation ids; must not repeat its sequence after a restart
   */
  public Worker(PeerId self, WorkerConfig config, RandomGenerator random) {
    context = new WorkerContext(self, config);
    results = new UnacknowledgedResults(context);
    bidder = new Bidder(context, random);

    held = new HeldJobs(context, bidder);
  }

  /**
   * Runs all timers that are due, and then processes one event.
   *
   * @param now the current time, which must not be earlier than in the previous call
   * @return the effects, to be carried out in this order
   * @throws IllegalStateException if the worker finds that it uses more slots than it has
   */
  public List<WorkerEffect> handle(WorkerEvent event, Instant now) {
    context.begin(now);
    if (nextDeadline.filter(context::isPast).isPresent()) {
      bidder.expire();
      held.expire();
      all(attempt -> context.isPast(attempt.nextDeadline())).forEach(this::timeUp);
      results.expire();
    }
    dispatch(event);
    bidder.reserveFreeSlots();
    beginHeld();
    assert context.config.concurrency().keySet().stream().allMatch(this::isCountedRight)
        : context.capacity;
    nextDeadline =
        Stream.concat(
                open.values().stream().map(OpenAttempt::nextDeadline),
                Stream.of(bidder.nextDeadline(), results.nextDeadline(), held.nextDeadline())
                    .flatMap(Optional::stream))
            .min(Instant::compareTo);
    return context.effects();
  }

  private boolean isCountedRight(WorkType type) {
    long running =
        Stream.concat(open.values().stream(), stopping.values().stream())
            .filter(each -> each.type().equals(type))
            .count();
    return context.capacity.used(type) == running + bidder.reserved(type);
  }

  /** When to send {@link WorkerEvent.DeadlineReached}; empty if no timer is set. */
  public Optional<Instant> nextDeadline() {
    return nextDeadline;
  }

  /**
   * Returns the worker's load, with the slots summed over all its work types.
   *
   * @param cpu the CPU utilization; clamped to the range 0 to 1
   * @param memory the memory utilization; clamped to the range 0 to 1
   * @param isNominal tests whether a type's limit is only an upper bound. Such a type contributes
   *     only the slots that its handler has reported, unless the worker has no other slots
   */
  public Load load(double cpu, double memory, Predicate<WorkType> isNominal) {
    return bidder.load(cpu, memory, isNominal);
  }

  /** Whether no attempt is open and no result is kept for its requester. */
  public boolean isIdle() {
    return open.isEmpty() && results.isEmpty();
  }

  /**
   * Whether draining is complete: the worker accepts no new work, no attempt is open, and no
   * acknowledgement from a connected requester is outstanding.
   */
  public boolean isDrained() {
    return context.isDraining && open.isEmpty() && !results.isAnyAwaited();
  }

  /** Whether the worker has an attempt or an unacknowledged result of this job. */
  public boolean hasJob(JobId job) {
    Predicate<Assignment> isOfJob = assignment -> assignment.attempt().job().equals(job);
    return open.keySet().stream().anyMatch(isOfJob)
        || held.hasAny(isOfJob)
        || results.hasAny(isOfJob);
  }

  private void dispatch(WorkerEvent event) {
    switch (event) {
      case WorkerEvent.OfferReceived offer -> bidder.offerReceived(offer);

      case WorkerEvent.AwardReceived award -> awardReceived(award);
      case WorkerEvent.SuccessorArrived it -> successorArrived(it.award(), it.isEntitled());
      // Send heartbeats during the transfer, because a large payload on a slow link can outlast the
      // lease.
      case WorkerEvent.PayloadArriving(Assignment id) ->
          find(id)
              .filter(one -> !one.isRunning())
              .ifPresentOrElse(this::sendHeartbeat, () -> held.payloadArrived(id, null));
      case WorkerEvent.PayloadReceived(Assignment id, Content payload) ->
          find(id)
              .ifPresentOrElse(
                  one -> payloadReceived(one, payload), () -> heldPayloadReceived(id, payload));
      case WorkerEvent.ProgressMade(Assignment id, Progress progress) ->
          running(id).ifPresent(one -> progressMade(one, progress));
      case WorkerEvent.RunCompleted done ->
          running(done.assignment())
              .ifPresentOrElse(one -> runCompleted(one, done), () -> stopped(done.assignment()));
      case WorkerEvent.RunFailed(Assignment id, Failure failure) ->
          running(id).ifPresentOrElse(one -> runFailed(one, failure), () -> stopped(id));
      case WorkerEvent.CancelReceived(Assignment id) -> cancel(id);
      case WorkerEvent.RequesterLost(Assignment id) -> {
        held.remove(id);
        find(id).ifPresentOrElse(this::requesterLost, () -> results.requesterLost(id));
      }
      case WorkerEvent.ResultAcknowledged it -> results.acknowledged(it.assignment());
      case WorkerEvent.RunTimesFound(WorkType type, List<Duration> took) ->
          bidder.remember(type, took);
      case WorkerEvent.ResultsFound(List<StoredResult> found) -> results.found(found);
      case WorkerEvent.ResultStored it -> results.stored(it.assignment());
      case WorkerEvent.ResultNotStored it -> results.notStored(it.assignment());
      case WorkerEvent.ResultLoaded it -> results.loaded(it.assignment(), it.result());
      case WorkerEvent.ResultUnreadable it -> results.unreadable(it.assignment());
      case WorkerEvent.BidsWithdrawn(var type) -> bidder.withdraw(type);
      case WorkerEvent.DiskSpaceMeasured(long bytes) -> context.freeDiskBytes = bytes;
      case WorkerEvent.DrainRequested() -> drain();
      case WorkerEvent.StopRequested() -> {
        drain();
        List.copyOf(open.values()).forEach(this::handBack);
        results.writeAll();
      }
      case WorkerEvent.DeadlineReached() -> {}
    }
  }

  private void drain() {
    bidder.drain();
    held.giveAllBack();
    open.keySet().forEach(it -> context.emit(new WorkerEffect.AnnounceStop(it)));
  }

  private Optional<OpenAttempt> find(Assignment assignment) {
    return Optional.ofNullable(open.get(assignment));
  }

  private Optional<OpenAttempt> running(Assignment assignment) {
    return find(assignment).filter(OpenAttempt::isRunning);
  }

  private List<OpenAttempt> all(Predicate<OpenAttempt> wanted) {
    return open.values().stream().filter(wanted).toList();
  }

  // Award and start

  private void awardReceived(WorkerEvent.AwardReceived event) {
    Assignment assignment = event.assignment();
    if (attach(event)) {
      return;
    }
    if (context.isDraining) {
      context.decline(assignment, DeclineReason.SHUTTING_DOWN, "this worker is shutting down");
      return;
    }
    Optional<Reservation> bid = context.bids.find(assignment, context.now());
    if (bid.isEmpty()) {
      context.decline(assignment, DeclineReason.NO_BID, "this worker has no such bid");
    } else if (!event.type().equals(bid.get().purpose().kind().type())
        || event.payloadSize() > context.config.maxPayloadSize()
        || !event.timeLeft().isPositive()) {
      context.decline(assignment, DeclineReason.INVALID, "the award does not match the bid");
    } else if (assignment.attempt().number() > 1 && isStillRunning(assignment)) {
      declinePermanently(
          assignment, "an earlier attempt of the job is still running on this worker");
    } else if (bidder.isWithdrawn(bid.get())) {
      declinePermanently(assignment, "this worker cannot run this job at the moment");
    } else if (event.payloadSize() > context.maxPayloadSize(assignment.requester())) {
      declinePermanently(assignment, "this worker has too little disk space for the payload");
    } else if (bidder.award(bid.get(), event.waiting())) {
      confirm(accept(event, bid.get()), event);
    } else if (!(event.mayWait() && bidder.isServing(bid.get()) && held.add(event, bid.get()))) {
      declinePermanently(assignment, "every slot is taken");
      bidder.cameLate(bid.get());
    }
  }

  private boolean isStillRunning(Assignment next) {
    return Stream.concat(open.values().stream(), stopping.values().stream())
        .anyMatch(
            each ->
                each.isRunning() && each.assignment.attempt().job().equals(next.attempt().job()));
  }

  /**
   * Declines an award and prevents the attempt from starting later, because the requester will now
   * use another worker.
   */
  private void declinePermanently(Assignment assignment, String detail) {
    context.decline(assignment, DeclineReason.NO_CAPACITY, detail);
    context.bids.forbid(assignment);
  }

  /**
   * Reattaches to an open attempt, or resends the result or failure of an ended one. Returns false
   * if the attempt is unknown.
   */
  private boolean attach(WorkerEvent.AwardReceived award) {
    // A held job has not begun, so its award counts as a new one.
    held.remove(award.assignment());
    OpenAttempt attempt = open.get(award.assignment());
    if (attempt != null) {
      confirm(attempt, award);
      if (context.isDraining) {
        context.emit(new WorkerEffect.AnnounceStop(award.assignment()));
      }
    }
    return attempt != null || results.answerAgain(award.assignment());
  }

  private void successorArrived(WorkerEvent.AwardReceived award, boolean isEntitled) {
    Assignment assignment = award.assignment();
    if (isEntitled && attach(award)) {
      return;
    }
    // No token is stored for a declined award, so any requester may be told that the attempt never
    // started.
    boolean isKnown =
        open.containsKey(assignment)
            || held.has(assignment)
            || results.has(assignment)
            || (context.bids.isEnded(assignment) && !context.bids.isForbidden(assignment));
    if (!isKnown && context.bids.find(assignment, context.now()).isPresent()) {
      // The successor will award the job again, so the original requester must no longer be able to
      // start it.
      declinePermanently(assignment, "the attempt had not begun");
    } else {
      context.decline(assignment, DeclineReason.NO_BID, "this worker has no such attempt");
    }
  }

  /** Accepts an award that has a slot. */
  private OpenAttempt accept(WorkerEvent.AwardReceived award, Reservation bid) {
    Assignment assignment = award.assignment();

    String name = award.submitter();
    Client submitter = name == null ? null : new Client(name, assignment.requester());
    OpenAttempt attempt =
        new OpenAttempt(assignment, bid, submitter, assignment.requester().equals(context.self));
    attempt.awaited = award;
    attempt.largePayloadSize = award.payloadSize() > Bytes.MAX_PIECE ? award.payloadSize() : 0;
    context.payloadBytes += attempt.largePayloadSize;
    open.put(assignment, attempt);
    return attempt;
  }

  /** Assigns reserved slots to the held jobs that are waiting for them. */
  private void beginHeld() {
    for (var slot = bidder.takeForHeld(); slot != null; slot = bidder.takeForHeld()) {
      begin(held.next(slot));
    }
  }

  /**
   * Stores a held job's payload. Payloads can arrive out of order, so the job swaps places with one
   * that has a slot but is still waiting for its payload.
   */
  private void heldPayloadReceived(Assignment assignment, Content payload) {
    held.payloadArrived(assignment, payload);
    for (OpenAttempt idle : all(each -> !each.isRunning())) {
      WorkerEvent.AwardReceived award = Objects.requireNonNull(idle.awaited);
      if (award.mayWait() && held.hasPayloadFor(idle.bid.purpose())) {
        open.remove(idle.assignment);
        context.payloadBytes -= idle.largePayloadSize;
        held.put(award, idle.bid);
        begin(held.next(idle.bid.purpose()));
      }
    }
  }

  private void begin(HeldJobs.Held job) {
    OpenAttempt attempt = accept(job.award(), job.bid());
    attempt.connected(job.award().lease(), context.now());
    if (job.payload() != null) {
      payloadReceived(attempt, job.payload());
    }
  }

  private void confirm(OpenAttempt attempt, WorkerEvent.AwardReceived award) {
    attempt.connected(award.lease(), context.now());
    context.emit(new WorkerEffect.ConfirmAward(attempt.assignment, !attempt.isRunning()));
  }

  /** Verifies the payload and starts the handler. A second copy of the payload is ignored. */
  private void payloadReceived(OpenAttempt attempt, Content payload) {
    WorkerEvent.AwardReceived award = attempt.awaited;
    if (award == null) {
      return;
    }
    if (payload.size() != award.payloadSize()
        || !payload.fingerprint().equals(award.payloadDigest())) {
      failBeforeStart(attempt, "the payload is not the one that was awarded");
      return;
    }
    attempt.awaited = null;

    attempt.startedAt = context.now();
    attempt.heard(context.now());
    Duration limit = min(award.timeLeft(), OpenAttempt.MAX_TIME_LEFT);

    context.emit(
        new WorkerEffect.StartRun(
            attempt.assignment,
            attempt.type(),
            payload,
            limit,
            attempt.submitter,
            award.number(),
            award.labels(),
            attempt.bid.purpose().kind().requirements(),
            award.mayRetry()));
  }

  // Handler

  /** Sends the progress, or buffers it briefly if a heartbeat was just sent. */
  private void progressMade(OpenAttempt attempt, Progress progress) {
    attempt.progress = progress;
    if (context.isPast(attempt.nextDeadline())) {
      sendHeartbeat(attempt);
    }
  }

  private void sendHeartbeat(OpenAttempt attempt) {
    context.emit(new WorkerEffect.SendHeartbeat(attempt.assignment, attempt.progress));
    attempt.progress = null;
    attempt.heard(context.now());
  }

  private void runCompleted(OpenAttempt attempt, WorkerEvent.RunCompleted done) {
    bidder.succeeded(attempt.bid, attempt.startedAt);
    Duration slotFor = free(attempt);
    context.report(new WorkerReport.RunEnded(attempt.assignment, true));
    results.completed(done, attempt.isConnected, slotFor);
  }

  private void runFailed(OpenAttempt attempt, Failure failure) {
    if (failure.retryable() && !failure.code().isLimit()) {
      context.capacity.adapt(attempt.type(), limit -> limit.failed(context.now()));
    }
    Duration slotFor = free(attempt);
    results.failed(attempt.assignment, failure);
    context.report(new WorkerReport.RunEnded(attempt.assignment, false));
    sendFailure(attempt, failure, slotFor);
  }

  // Requester

  private void cancel(Assignment assignment) {
    if (held.remove(assignment)) {
      context.bids.forbid(assignment);
    } else {
      find(assignment).ifPresentOrElse(this::stop, () -> results.expire(assignment));
    }
  }

  /** Handles the loss of the requester's connection. A running attempt continues. */
  private void requesterLost(OpenAttempt attempt) {
    attempt.isConnected = false;
    attempt.heard(context.now());
    if (!attempt.isRunning()) {
      free(attempt);
    }
  }

  private void handBack(OpenAttempt attempt) {
    String state = attempt.isRunning() ? "had not finished" : "had not begun";
    Failure failure =
        Failure.transientFailure(
            FailureCode.WORKER_STOPPING, "this worker is shutting down, and the job " + state);
    sendFailure(attempt, failure, Duration.ZERO);
    stop(attempt);
  }

  // Ending attempts

  /**
   * Sends a heartbeat or check that is due, or times out the wait for a payload. The handler's own
   * timeout is enforced by the runner.
   */
  private void timeUp(OpenAttempt attempt) {
    if (!attempt.isRunning()) {
      failBeforeStart(attempt, "the payload did not arrive before the lease expired");

    } else if (attempt.isConnected) {
      sendHeartbeat(attempt);
    } else {
      context.emit(new WorkerEffect.CheckAttempt(attempt.assignment));
      attempt.heard(context.now());
    }
  }

  /**
   * Fails an attempt whose award was confirmed and can no longer be declined. The requester does
   * not count it as started, so a late duplicate of the award must not start it.
   */
  private void failBeforeStart(OpenAttempt attempt, String detail) {
    sendFailure(attempt, Failure.transientFailure(FailureCode.WORK_FAILED, detail), Duration.ZERO);
    stop(attempt);
  }

  private void sendFailure(OpenAttempt attempt, Failure failure, Duration slotFor) {
    if (attempt.isConnected) {
      context.emit(
          new WorkerEffect.SendFailure(attempt.assignment, failure, attempt.isRunning(), slotFor));
    }
  }

  /**
   * Ends an attempt permanently. Its slot is not reserved for the next job, since no message would
   * notify the requester of that.
   */
  private void stop(OpenAttempt attempt) {
    if (!attempt.isRunning()) {
      remove(attempt);
      context.bids.forbid(attempt.assignment);
    } else {
      open.remove(attempt.assignment);
      stopping.put(attempt.assignment, attempt);
      context.bids.end(attempt.assignment);
      context.emit(new WorkerEffect.StopRun(attempt.assignment));
      context.report(new WorkerReport.RunEnded(attempt.assignment, false));
    }
  }

  /**
   * Frees the attempt's slot, and returns how long it stays reserved for the requester's next job.
   * Returns zero if the slot is not reserved, or if a held job takes it.
   */
  private Duration free(OpenAttempt attempt) {
    Demand demand = remove(attempt);
    Duration slotFor = bidder.keep(demand, attempt.bid);
    beginHeld();
    return demand.reserved == 0 ? Duration.ZERO : slotFor;
  }

  private void stopped(Assignment assignment) {
    Optional.ofNullable(stopping.remove(assignment)).ifPresent(this::remove);
  }

  private Demand remove(OpenAttempt attempt) {
    open.remove(attempt.assignment);
    context.payloadBytes -= attempt.largePayloadSize;

    return bidder.freed(attempt);
  }
}
