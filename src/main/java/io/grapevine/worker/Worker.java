package io.grapevine.worker;

import io.grapevine.job.DeclineReason;
import io.grapevine.job.JobId;
import io.grapevine.job.Load;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The worker of a peer: gives slots to requesters, accepts awards, starts handlers, and keeps
 * results until they are acknowledged. Nothing waits here: a job comes when a slot is free for it.
 *
 * <p>Two guarantees hold whatever requesters and the network do. Held slots and attempts never use
 * more slots than there are; if assertions are enabled, this is verified after each event. And an
 * attempt runs at most once, because it begins only on a bid that this worker has made since its
 * start, and which it forgets together with the attempts on it.
 *
 * <p>No message of a requester makes the worker throw: an invalid one is declined or ignored.
 */
public final class Worker {
  private final WorkerContext context;
  private final UnacknowledgedResults results;
  private final Attempts attempts;
  private final Bidder bidder;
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
    attempts = new Attempts(context, results, bidder);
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
      attempts.expire();
    }
    dispatch(event);
    bidder.grantFree();
    assert isCapacityRight();
    nextDeadline =
        Stream.concat(bidder.nextDeadline().stream(), attempts.nextDeadline().stream())
            .min(Instant::compareTo);
    return context.effects();
  }

  private boolean isCapacityRight() {
    SortedMap<WorkType, Integer> uses = new TreeMap<>();
    bidder.addTo(uses);
    attempts.addTo(uses);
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
    return attempts.hasLostRequester();
  }

  /** Whether no attempt is live and no result is kept for its requester. */
  public boolean isIdle() {
    return attempts.areOver();
  }

  /**
   * Whether the worker accepts no new work and has none left: no attempt is live, and no requester
   * is about to acknowledge a result.
   */
  public boolean isDrained() {
    return context.isDraining && !attempts.areUnderWay();
  }

  private void dispatch(WorkerEvent event) {
    switch (event) {
      case WorkerEvent.OfferReceived offer -> bidder.offerReceived(offer);
      case WorkerEvent.JobClosed(PeerId requester, JobId job) -> attempts.jobClosed(requester, job);
      case WorkerEvent.AwardReceived award -> awardReceived(award);
      case WorkerEvent.PayloadArriving it -> attempts.payloadArriving(it.assignment());
      case WorkerEvent.PayloadReceived it ->
          attempts.payloadReceived(it.assignment(), it.payload());
      case WorkerEvent.ProgressMade it -> attempts.progressMade(it.assignment(), it.progress());
      case WorkerEvent.RunCompleted it ->
          attempts.runCompleted(it.assignment(), it.result(), it.usage());
      case WorkerEvent.RunFailed it -> attempts.runFailed(it.assignment(), it.failure());
      case WorkerEvent.CancelReceived it -> attempts.cancelled(it.assignment());
      case WorkerEvent.RequesterLost it -> attempts.requesterLost(it.assignment());
      case WorkerEvent.ResultAcknowledged it -> results.acknowledged(it.assignment());
      case WorkerEvent.RunTimesFound(WorkType type, List<Duration> took) ->
          bidder.remember(type, took);
      case WorkerEvent.ResultsFound(List<StoredResult> found) -> results.found(found);
      case WorkerEvent.ResultStored it -> results.stored(it.assignment());
      case WorkerEvent.ResultNotStored it -> results.notStored(it.assignment());
      case WorkerEvent.ResultLoaded it -> results.loaded(it.assignment(), it.result());
      case WorkerEvent.ResultUnreadable it -> results.unreadable(it.assignment());
      case WorkerEvent.DrainRequested() -> {
        context.isDraining = true;
        bidder.releaseAll();
      }
      case WorkerEvent.StopRequested() -> {
        context.isDraining = true;
        bidder.releaseAll();
        attempts.handBackAll();
        results.writeAll();
      }
      case WorkerEvent.DeadlineReached() -> {}
    }
  }

  private void awardReceived(WorkerEvent.AwardReceived event) {
    Assignment assignment = event.assignment();
    if (attempts.answerAgain(assignment)) {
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
    } else if (bidder.award(bid.get(), event.waiting())) {
      attempts.accept(assignment, Award.of(event, bid.get(), context.now()));
    } else {
      // For good, because the requester turns to other workers.
      context.decline(assignment, DeclineReason.NO_CAPACITY, "every slot is taken");
      context.bids.end(assignment);
    }
  }
}
