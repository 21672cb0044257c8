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
 * The worker of a peer: gives slots to requesters, accepts awards, starts handlers, and keeps
 * results until they are acknowledged. A job comes when a slot is free for it, and only a few wait
 * here, as {@link HeldJobs}.
 *
 * <p>Two guarantees hold whatever requesters and the network do. Reserved slots and attempts never
 * use more slots than there are; if assertions are enabled, this is verified after each event. And
 * an attempt runs at most once, because it begins only on a bid that this worker has made since its
 * start, and which it forgets together with the attempts on it.
 *
 * <p>A requester cannot cancel an attempt whose stream is broken. So the worker asks about such a
 * result or attempt every few seconds, and stops it as soon as the two meet again and it is not
 * wanted.
 *
 * <p>An attempt outlives its requester: the one that takes the job over attaches to it, and gets
 * the result. {@link AttemptHolders} says which requester is obeyed.
 *
 * <p>No message of a requester makes the worker throw: an invalid one is declined or ignored.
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

  /** The attempts whose handlers were interrupted. They keep their slots until they return. */
  private final Map<Assignment, OpenAttempt> stopping = new LinkedHashMap<>();

  private Optional<Instant> nextDeadline = Optional.empty();

  /**
   * A worker without reservations and attempts.
   *
   * @param random the source of randomness for the ids of reservations; must not repeat what it
   *     gave before a restart
   */
  public Worker(PeerId self, WorkerConfig config, RandomGenerator random) {
    context = new WorkerContext(self, config);
    results = new UnacknowledgedResults(context);
    bidder = new Bidder(context, random);

    held = new HeldJobs(context, bidder);
  }

  /**
   * Processes one event, after everything that was due by now.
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
    bidder.grantFree();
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
   * How busy the worker is. Its slots are those of all its types together.
   *
   * @param cpu the share of the processors in use; a value outside 0 to 1 is replaced by the
   *     nearest
   * @param memory the share of the memory in use, also clamped to the range 0 to 1
   * @param isNominal whether the limit of a type is a mere ceiling. Such a type adds only the slots
   *     that its handler has reported, unless the worker has no others
   */
  public Load load(double cpu, double memory, Predicate<WorkType> isNominal) {
    return bidder.load(cpu, memory, isNominal);
  }

  /** Whether no attempt is open and no result is kept for its requester. */
  public boolean isIdle() {
    return open.isEmpty() && results.isEmpty();
  }

  /**
   * Whether the worker accepts no new work and has none to wait for: no attempt is open, and no
   * requester is about to acknowledge a result.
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
      case WorkerEvent.BidsWithdrawn(var types) -> bidder.withdraw(types);
      case WorkerEvent.RoomMeasured(long bytes) -> context.room = bytes;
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
      context.decline(assignment, DeclineReason.SHUTTING_DOWN, "this worker is about to stop");
      return;
    }
    Optional<Reservation> bid = context.bids.find(assignment, context.now());
    if (bid.isEmpty()) {
      context.decline(assignment, DeclineReason.NO_BID, "this worker has no such bid");
    } else if (!event.type().equals(bid.get().purpose().kind().type())
        || event.payloadSize() > context.config.maxPayloadSize()
        || !event.timeLeft().isPositive()) {
      context.decline(assignment, DeclineReason.INVALID, "the award does not match the bid");
    } else if (!context.config.allows(assignment.requester(), event.submitter())) {
      context.decline(
          assignment, DeclineReason.NOT_ALLOWED, "this client is not allowed to send work here");
    } else if (assignment.attempt().number() > 1 && isStillRunning(assignment)) {
      declineForGood(assignment, "an earlier attempt of the job still runs here");
    } else if (bidder.isWithdrawn(bid.get())) {
      declineForGood(assignment, "this worker cannot do such jobs at the moment");
    } else if (event.payloadSize() > context.maxPayloadSize(assignment.requester())) {
      declineForGood(assignment, "the disk of this worker has no room for the payload");
    } else if (bidder.award(bid.get(), event.waiting())) {
      confirm(accept(event, bid.get()), event);
    } else if (!(event.mayWait() && bidder.isServing(bid.get()) && held.add(event, bid.get()))) {
      declineForGood(assignment, "every slot is taken");
      bidder.cameLate(bid.get());
    }
  }

  private boolean isStillRunning(Assignment next) {
    return Stream.concat(open.values().stream(), stopping.values().stream())
        .anyMatch(
            each ->
                each.isRunning() && each.assignment.attempt().job().equals(next.attempt().job()));
  }

  /** The attempt must never start later, because the requester now turns to other workers. */
  private void declineForGood(Assignment assignment, String detail) {
    context.decline(assignment, DeclineReason.NO_CAPACITY, detail);
    context.bids.forbid(assignment);
  }

  /** Continues an attempt that is known here, or delivers its end. Returns false for any other. */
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
    // No token is kept for an award that was declined, so anybody may learn that it never began.
    boolean isKnown =
        open.containsKey(assignment)
            || held.has(assignment)
            || results.has(assignment)
            || (context.bids.isEnded(assignment) && !context.bids.isForbidden(assignment));
    if (!isKnown && context.bids.find(assignment, context.now()).isPresent()) {
      // The successor will award the job anew, so the first requester must not begin it any more.
      declineForGood(assignment, "the attempt had not begun");
    } else {
      context.decline(assignment, DeclineReason.NO_BID, "this worker has no such attempt");
    }
  }

  /** Accepts an award that has a slot. */
  private OpenAttempt accept(WorkerEvent.AwardReceived award, Reservation bid) {
    Assignment assignment = award.assignment();

    String name = award.submitter();
    Client submitter = name == null ? null : new Client(name, assignment.requester());
    OpenAttempt attempt = new OpenAttempt(assignment, bid, submitter);
    attempt.awaited = award;
    attempt.largePayloadSize = award.payloadSize() > Bytes.MAX_PIECE ? award.payloadSize() : 0;
    context.payloadBytes += attempt.largePayloadSize;
    open.put(assignment, attempt);
    return attempt;
  }

  /** Gives reserved slots to the held jobs that wait for them. */
  private void beginHeld() {
    for (var slot = bidder.takeForHeld(); slot != null; slot = bidder.takeForHeld()) {
      begin(held.next(slot));
    }
  }

  /**
   * Payloads overtake each other, so a held job changes places with one whose slot still waits for
   * its payload.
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
            award.labels()));
  }

  // Handler

  /** Sends the progress, or keeps it for a moment if some was sent just before. */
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

  /** The requester cannot be reached. A running attempt continues. */
  private void requesterLost(OpenAttempt attempt) {
    attempt.isConnected = false;
    attempt.heard(context.now());
    if (!attempt.isRunning()) {
      free(attempt);
    }
  }

  private void handBack(OpenAttempt attempt) {
    String state = attempt.isRunning() ? "was not done yet" : "had not begun";
    Failure failure =
        Failure.transientFailure(
            FailureCode.WORKER_STOPPING, "this worker is about to stop, and the job " + state);
    sendFailure(attempt, failure, Duration.ZERO);
    stop(attempt);
  }

  // End

  /**
   * Sends a heartbeat or check that is due, or ends the wait for a payload. The runner limits the
   * time of a handler.
   */
  private void timeUp(OpenAttempt attempt) {
    if (!attempt.isRunning()) {
      failBeforeStart(attempt, "the payload did not come within the lease");

    } else if (attempt.isConnected) {
      sendHeartbeat(attempt);
    } else {
      context.emit(new WorkerEffect.CheckAttempt(attempt.assignment));
      attempt.heard(context.now());
    }
  }

  /**
   * Gives up a confirmed award, which can no longer be declined. The requester counts no start, so
   * a late copy of the award must not start it.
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

  /** Ends an attempt for good. Its slot is not kept, since no message would tell the requester. */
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
   * That is zero, too, if a held job takes it.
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
