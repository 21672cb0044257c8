package io.grapevine.worker;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Content;
import io.grapevine.job.DeclineReason;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.ItemResult;
import io.grapevine.job.JobId;
import io.grapevine.job.Kind;
import io.grapevine.job.Load;
import io.grapevine.job.Progress;
import io.grapevine.job.Readiness;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.worker.LiveAttempt.AwaitingPayload;
import io.grapevine.worker.LiveAttempt.Running;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The worker of a peer: gives slots to requesters, accepts awards, starts handlers, and keeps
 * results until they are acknowledged. Nothing waits here: a job comes when a slot is free for it.
 *
 * <p>Two guarantees hold whatever requesters and the network do. Held slots and attempts never use
 * more slots than there are; if assertions are enabled, this is verified after each event. And an
 * attempt runs at most once, because it begins only on a bid that this worker has made since its
 * start, and which it forgets together with the attempts on it. An attempt of a long-running work
 * type is stored, and resumed after a restart.
 *
 * <p>No message of a requester makes the worker throw: an invalid one is declined or ignored.
 */
public final class Worker {
  private final WorkerContext context;
  private final UnacknowledgedResults results;
  private final Bidder bidder;
  private final StalledShares stalls;

  /** Attempts from award to end. The results and the {@link BidLog} know them afterwards. */
  private final Map<Assignment, LiveAttempt> live = new LinkedHashMap<>();

  private Optional<Instant> nextDeadline = Optional.empty();

  /**
   * A worker without reservations and attempts.
   *
   * @param random for the ids of reservations; must not repeat what it gave before a restart
   */
  public Worker(PeerId self, WorkerConfig config, RandomGenerator random) {
    context = new WorkerContext(self, config);
    results = new UnacknowledgedResults(context);
    bidder = new Bidder(context, random);
    stalls = new StalledShares(context.capacity);
  }

  /**
   * Processes one event, after everything that was due by now.
   *
   * @param now never earlier than at the call before
   * @return the effects, to be carried out in this order
   * @throws IllegalStateException if the worker finds that it uses more slots than it has
   */
  public List<WorkerEffect> handle(WorkerEvent event, Instant now) {
    context.begin(now);
    if (nextDeadline.filter(context::isPast).isPresent()) {
      bidder.expire();
      expire();
    }
    dispatch(event);
    bidder.grantFree();
    assert isCapacityRight();
    nextDeadline =
        Stream.concat(
                live.values().stream().map(LiveAttempt::nextDeadline),
                Stream.concat(bidder.nextDeadline().stream(), results.nextDeadline().stream()))
            .min(Instant::compareTo);
    return context.effects();
  }

  private boolean isCapacityRight() {
    SortedMap<WorkType, Integer> uses = new TreeMap<>();
    bidder.addTo(uses);
    live.values().forEach(each -> uses.merge(each.award().type(), 1, Integer::sum));
    context.capacity.verify(uses);
    return true;
  }

  /** When to send {@link WorkerEvent.DeadlineReached}; empty if no timer is set. */
  public Optional<Instant> nextDeadline() {
    return nextDeadline;
  }

  /**
   * How busy the worker is.
   *
   * @param cpu share of the processors in use; a value outside 0 to 1 is replaced by the nearest
   * @param memory share of the memory in use, likewise
   */
  public Load load(double cpu, double memory) {
    return bidder.load(cpu, memory);
  }

  /** Whether an attempt or a result has lost its requester. Only then do outcomes matter here. */
  public boolean hasLostRequester() {
    return !live.values().stream().allMatch(LiveAttempt::isConnected) || !results.areAllAwaited();
  }

  /** Whether no attempt is live and no result is kept for its requester. */
  public boolean isIdle() {
    return live.isEmpty() && results.isEmpty();
  }

  /**
   * Whether the worker accepts no new work and has none to wait for: only long-running attempts are
   * live, and no requester is about to acknowledge a result.
   */
  public boolean isDrained() {
    return context.isDraining
        && live.values().stream().allMatch(this::isStored)
        && !results.isAnyAwaited();
  }

  private boolean isStored(LiveAttempt attempt) {
    return attempt instanceof Running
        && context.config.longRunning().contains(attempt.award().type());
  }

  private void dispatch(WorkerEvent event) {
    switch (event) {
      case WorkerEvent.OfferReceived offer -> {
        stalls.check(bidder::runTime, context.now());
        bidder.offerReceived(offer);
      }
      case WorkerEvent.JobClosed(PeerId requester, JobId job) -> jobClosed(requester, job);
      case WorkerEvent.AwardReceived award -> awardReceived(award);
      case WorkerEvent.PayloadArriving it -> payloadArriving(it.assignment());
      case WorkerEvent.PayloadReceived it -> payloadReceived(it.assignment(), it.payload());
      case WorkerEvent.ProgressMade it -> progressMade(it.assignment(), it.progress());
      case WorkerEvent.RunCompleted it -> runCompleted(it.assignment(), it.result(), it.usage());
      case WorkerEvent.RunFailed it -> runFailed(it.assignment(), it.failure());
      case WorkerEvent.CancelReceived it -> cancelled(it.assignment());
      case WorkerEvent.RequesterLost it -> requesterLost(it.assignment());
      case WorkerEvent.ResultAcknowledged it -> results.acknowledged(it.assignment());
      case WorkerEvent.RunTimesFound(WorkType type, List<Duration> took) ->
          bidder.remember(type, took);
      case WorkerEvent.ResultsFound(List<StoredResult> found) -> results.found(found);
      case WorkerEvent.AttemptFound it -> resume(it.attempt(), it.readiness());
      case WorkerEvent.ResultStored it -> results.stored(it.assignment());
      case WorkerEvent.ResultLoaded it -> results.loaded(it.assignment(), it.result());
      case WorkerEvent.ResultUnreadable it -> results.unreadable(it.assignment());
      case WorkerEvent.DrainRequested() -> {
        context.isDraining = true;
        bidder.releaseAll();
      }
      case WorkerEvent.StopRequested() -> {
        context.isDraining = true;
        bidder.releaseAll();
        handBackAll();
        results.writeAll();
      }
      case WorkerEvent.DeadlineReached() -> {}
    }
  }

  private void awardReceived(WorkerEvent.AwardReceived event) {
    Assignment assignment = event.assignment();
    if (answerAgain(assignment, event.lease())) {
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
        || event.payloadSize() > context.config.payloadSizeMax()
        || !event.timeLeft().isPositive()) {
      context.decline(assignment, DeclineReason.INVALID, "the award does not match the bid");
    } else if (!context.config.allows(assignment.requester(), event.submitter())) {
      context.decline(
          assignment, DeclineReason.NOT_ALLOWED, "this client is not allowed to send work here");
    } else if (bidder.award(bid.get(), event.waiting())) {
      accept(assignment, Award.of(event, bid.get(), context.now()));
    } else {
      // For good, because the requester turns to other workers.
      context.decline(assignment, DeclineReason.NO_CAPACITY, "every slot is taken");
      context.bids.end(assignment);
    }
  }

  // Award and start

  /** Accepts an award that has a slot. */
  private void accept(Assignment assignment, Award award) {
    awaitPayload(assignment, award);
    context.emit(new WorkerEffect.ConfirmAward(assignment, true));
  }

  private void awaitPayload(Assignment assignment, Award award) {
    Instant until = min(context.in(award.lease()), award.endsAt());
    live.put(assignment, new AwaitingPayload(award, until));
  }

  /** A large payload takes longer than a lease on a slow connection. */
  private void payloadArriving(Assignment assignment) {
    if (live.get(assignment) instanceof AwaitingPayload(Award award, Instant _)) {
      awaitPayload(assignment, award);
      context.emit(new WorkerEffect.SendHeartbeat(assignment, null));
    }
  }

  /** Answers an award that is repeated; false if it is new. */
  private boolean answerAgain(Assignment assignment, Duration lease) {
    if (results.answerAgain(assignment)) {
      return true;
    }
    switch (live.get(assignment)) {
      case null -> {
        return false;
      }
      case AwaitingPayload waiting -> accept(assignment, waiting.award());
      case Running running -> {
        live.put(assignment, running.withLease(lease).heardAt(context.now()));
        context.emit(new WorkerEffect.ConfirmAward(assignment, false));
      }
    }
    return true;
  }

  /** Starts the handler. */
  private void payloadReceived(Assignment assignment, Content payload) {
    if (!(live.get(assignment) instanceof AwaitingPayload(Award award, Instant _))) {
      return;
    }
    if (!award.isFor(payload)) {
      free(assignment);
      context.decline(
          assignment, DeclineReason.INVALID, "the payload is not the one that was awarded");
      return;
    }
    Instant now = context.now();
    Instant heartbeatAt = now.plus(award.heartbeatInterval());
    Instant progressAt = now.plus(Running.PROGRESS_PAUSE);
    int items = ShareFormat.isShare(payload) ? ShareFormat.count(payload) : 1;
    Running running = new Running(award, now, items, true, heartbeatAt, progressAt, null);
    live.put(assignment, running);
    if (isStored(running)) {
      Kind kind = award.bid().purpose().kind();
      context.emit(
          new WorkerEffect.StoreAttempt(
              new StoredAttempt(assignment, kind, payload, award.endsAt(), award.submitter())));
    }
    if (items == 1 && ShareFormat.isShare(payload)) {
      stalls.started(assignment, award.bid(), now);
    }
    context.emit(run(assignment, award, payload));
  }

  private WorkerEffect.StartRun run(Assignment assignment, Award award, Content payload) {
    Duration limit = Duration.between(context.now(), award.endsAt());
    return new WorkerEffect.StartRun(assignment, award.type(), payload, limit, award.submitter());
  }

  /** Continues an attempt from before a restart, until its requester presents the award again. */
  private void resume(StoredAttempt stored, Readiness readiness) {
    Assignment assignment = stored.assignment();
    Reservation bid =
        new Reservation(
            assignment.reservation(),
            new Reservation.Purpose(assignment.requester(), stored.kind()));
    if (context.config.longRunning().contains(stored.kind().type())
        && !context.isPast(stored.endsAt())
        && !results.has(assignment)
        && bidder.resume(bid, readiness)) {
      Instant now = context.now();
      Award award = Award.of(stored, bid);
      live.put(assignment, new Running(award, now, 1, false, now, now, null));
      context.emit(new WorkerEffect.ResumeRun(run(assignment, award, stored.payload())));
    } else {
      context.emit(new WorkerEffect.DeleteAttempt(assignment));
    }
  }

  // Handler

  /** Sends the progress, or keeps it for a moment if some was sent just before. */
  private void progressMade(Assignment assignment, Progress progress) {
    if (live.get(assignment) instanceof Running running) {
      Running informed = running.with(progress);
      if (context.isPast(informed.nextDeadline())) {
        sendHeartbeat(assignment, informed);
      } else {
        live.put(assignment, informed);
      }
    }
  }

  private void sendHeartbeat(Assignment assignment, Running running) {
    context.emit(new WorkerEffect.SendHeartbeat(assignment, running.progress()));
    live.put(assignment, running.with(null).heardAt(context.now()));
  }

  private void runCompleted(Assignment assignment, Content result, Usage usage) {
    if (live.get(assignment) instanceof Running running) {
      // A refusal is quick, and says nothing of the run time.
      if (!result.mediaType().equals(ShareFormat.RESULT_MEDIA_TYPE)
          || ItemResult.throttling(result).isEmpty()) {
        bidder.succeeded(running.award().bid(), running.startedAt(), running.items());
        stalls.succeeded(running.startedAt(), running.items(), context.now());
      }
      Duration slotFor = free(assignment);
      context.report(new WorkerReport.RunEnded(assignment, true));
      results.completed(assignment, result, usage, running.isConnected(), slotFor);
    }
  }

  private void runFailed(Assignment assignment, Failure failure) {
    if (live.get(assignment) instanceof Running running) {
      if (failure.retryable() && !failure.code().isLimit()) {
        context.capacity.adapt(running.award().type(), limit -> limit.failed(context.now()));
      }
      Duration slotFor = end(assignment);
      context.report(new WorkerReport.RunEnded(assignment, false));
      sendFailure(assignment, running, failure, slotFor);
    }
  }

  // Requester

  /** The requester cancels the attempt. */
  private void cancelled(Assignment assignment) {
    switch (live.get(assignment)) {
      case null -> results.expire(assignment);
      case LiveAttempt attempt -> stop(assignment, attempt);
    }
  }

  /** The requester cannot be reached. A running attempt continues. */
  private void requesterLost(Assignment assignment) {
    switch (live.get(assignment)) {
      case null -> results.requesterLost(assignment);
      case AwaitingPayload _ -> free(assignment);
      case Running running -> live.put(assignment, running.disconnected());
    }
  }

  /**
   * The job is over, so no requester will ask for an attempt whose connection is lost. A connected
   * requester cancels its attempts itself.
   */
  private void jobClosed(PeerId requester, JobId job) {
    results.jobClosed(requester, job);
    for (Map.Entry<Assignment, LiveAttempt> entry : List.copyOf(live.entrySet())) {
      Assignment assignment = entry.getKey();
      if (assignment.requester().equals(requester)
          && assignment.attempt().job().equals(job)
          && !entry.getValue().isConnected()) {
        stop(assignment, entry.getValue());
      }
    }
  }

  /** Gives all attempts back that are not stored, and stops their handlers. */
  private void handBackAll() {
    for (Map.Entry<Assignment, LiveAttempt> entry : List.copyOf(live.entrySet())) {
      LiveAttempt attempt = entry.getValue();
      if (isStored(attempt)) {
        continue;
      }
      String state = attempt instanceof Running ? "was not done yet" : "had not begun";
      Failure failure =
          Failure.transientFailure(
              FailureCode.WORKER_STOPPING, "this worker is about to stop, and the job " + state);
      sendFailure(entry.getKey(), attempt, failure, Duration.ZERO);
      stop(entry.getKey(), attempt);
    }
  }

  // Timers

  /** Sends heartbeats that are due, and ends attempts whose time is over. */
  private void expire() {
    for (Map.Entry<Assignment, LiveAttempt> entry : List.copyOf(live.entrySet())) {
      if (context.isPast(entry.getValue().nextDeadline())) {
        timeUp(entry.getKey(), entry.getValue());
      }
    }
    results.expire();
  }

  private void timeUp(Assignment assignment, LiveAttempt attempt) {
    switch (attempt) {
      case AwaitingPayload _ -> {
        free(assignment);
        context.decline(
            assignment, DeclineReason.NO_CAPACITY, "the payload did not come within the lease");
      }
      case LiveAttempt _ when context.isPast(attempt.award().endsAt()) -> {
        stop(assignment, attempt);
        sendFailure(
            assignment,
            attempt,
            Failure.transientFailure(FailureCode.DEADLINE_EXCEEDED, "the job's time is over"),
            Duration.ZERO);
      }
      case Running running -> sendHeartbeat(assignment, running);
    }
  }

  // End

  private void sendFailure(
      Assignment assignment, LiveAttempt attempt, Failure failure, Duration slotFor) {
    if (attempt.isConnected()) {
      boolean started = attempt instanceof Running;
      context.emit(new WorkerEffect.SendFailure(assignment, failure, started, slotFor));
    }
  }

  private void stop(Assignment assignment, LiveAttempt attempt) {
    remove(assignment);
    bidder.stopped(attempt.award().bid());
    context.bids.end(assignment);
    if (attempt instanceof Running) {
      context.emit(new WorkerEffect.StopRun(assignment));
      context.report(new WorkerReport.RunEnded(assignment, false));
    }
  }

  /** Frees the slot, and makes sure that the attempt never starts again. */
  private Duration end(Assignment assignment) {
    Duration slotFor = free(assignment);
    context.bids.end(assignment);
    return slotFor;
  }

  /** Returns how long the slot is held for the next job of the requester. */
  private Duration free(Assignment assignment) {
    LiveAttempt attempt = remove(assignment);
    return attempt == null ? Duration.ZERO : bidder.freed(attempt.award().bid());
  }

  private @Nullable LiveAttempt remove(Assignment assignment) {
    LiveAttempt attempt = live.remove(assignment);
    stalls.ended(assignment);
    if (attempt != null && isStored(attempt)) {
      context.emit(new WorkerEffect.DeleteAttempt(assignment));
    }
    return attempt;
  }
}
