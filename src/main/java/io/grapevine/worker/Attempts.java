package io.grapevine.worker;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Content;
import io.grapevine.job.DeclineReason;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobId;
import io.grapevine.job.Progress;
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
import java.util.stream.Stream;

/**
 * Runs awarded attempts. An attempt is known from its award to its end, and {@link
 * UnacknowledgedResults} and {@link BidLog} know it afterwards, so a repeated award never starts it
 * twice.
 */
final class Attempts {

  private final WorkerContext context;
  private final UnacknowledgedResults results;
  private final Bidder bidder;
  private final Map<Assignment, LiveAttempt> live = new LinkedHashMap<>();

  Attempts(WorkerContext context, UnacknowledgedResults results, Bidder bidder) {
    this.context = context;
    this.results = results;
    this.bidder = bidder;
  }

  /** Adds the slots in use, by type. */
  void addTo(Map<WorkType, Integer> uses) {
    live.values().forEach(each -> uses.merge(each.award().type(), 1, Integer::sum));
  }

  /** Whether no attempt is live and no result is kept. */
  boolean areOver() {
    return live.isEmpty() && results.isEmpty();
  }

  /** Whether an attempt is live, or a requester is about to acknowledge a result. */
  boolean areUnderWay() {
    return !live.isEmpty() || results.isAnyAwaited();
  }

  boolean hasLostRequester() {
    return !live.values().stream().allMatch(LiveAttempt::isConnected) || !results.areAllAwaited();
  }

  // Award and start

  /** Accepts an award that has a slot. */
  void accept(Assignment assignment, Award award) {
    awaitPayload(assignment, award);
    context.emit(new WorkerEffect.ConfirmAward(assignment));
  }

  private void awaitPayload(Assignment assignment, Award award) {
    Instant until = min(context.in(award.lease()), award.endsAt());
    live.put(assignment, new AwaitingPayload(award, until));
  }

  /** A large payload takes longer than a lease on a slow connection. */
  void payloadArriving(Assignment assignment) {
    if (live.get(assignment) instanceof AwaitingPayload(Award award, Instant _)) {
      awaitPayload(assignment, award);
      context.emit(new WorkerEffect.SendHeartbeat(assignment, null));
    }
  }

  /** Answers an award that is repeated; false if it is new. */
  boolean answerAgain(Assignment assignment) {
    if (results.answerAgain(assignment)) {
      return true;
    }
    switch (live.get(assignment)) {
      case null -> {
        return false;
      }
      case AwaitingPayload waiting -> accept(assignment, waiting.award());
      case Running running -> {
        live.put(assignment, running.heardAt(context.now()));
        context.emit(new WorkerEffect.ConfirmAward(assignment));
      }
    }
    return true;
  }

  /** Starts the handler. */
  void payloadReceived(Assignment assignment, Content payload) {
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
    live.put(assignment, new Running(award, now, items, true, heartbeatAt, progressAt, null));
    Duration limit = Duration.between(now, award.endsAt());
    context.emit(new WorkerEffect.StartRun(assignment, award.type(), payload, limit));
  }

  // Handler

  /** Sends the progress, or keeps it for a moment if some was sent just before. */
  void progressMade(Assignment assignment, Progress progress) {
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

  void runCompleted(Assignment assignment, Content result, Usage usage) {
    if (live.get(assignment) instanceof Running running) {
      bidder.succeeded(running.award().bid(), running.startedAt(), running.items());
      Duration slotFor = free(assignment);
      context.report(new WorkerReport.RunEnded(assignment, true));
      results.completed(assignment, result, usage, running.isConnected(), slotFor);
    }
  }

  void runFailed(Assignment assignment, Failure failure) {
    if (live.get(assignment) instanceof Running running) {
      if (failure.retryable()) {
        context.capacity.adapt(running.award().type(), limit -> limit.failed(context.now()));
      }
      Duration slotFor = end(assignment);
      context.report(new WorkerReport.RunEnded(assignment, false));
      sendFailure(assignment, running, failure, slotFor);
    }
  }

  // Requester

  /** The requester cancels the attempt. */
  void cancelled(Assignment assignment) {
    switch (live.get(assignment)) {
      case null -> results.cancelled(assignment);
      case LiveAttempt attempt -> stop(assignment, attempt);
    }
  }

  /** The requester cannot be reached. A running attempt continues. */
  void requesterLost(Assignment assignment) {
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
  void jobClosed(PeerId requester, JobId job) {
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

  /** Gives all attempts back, and stops their handlers. */
  void handBackAll() {
    for (Map.Entry<Assignment, LiveAttempt> entry : List.copyOf(live.entrySet())) {
      LiveAttempt attempt = entry.getValue();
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
  void expire() {
    for (Map.Entry<Assignment, LiveAttempt> entry : List.copyOf(live.entrySet())) {
      if (context.isPast(entry.getValue().nextDeadline())) {
        timeUp(entry.getKey(), entry.getValue());
      }
    }
    results.expire();
  }

  Optional<Instant> nextDeadline() {
    return Stream.concat(
            live.values().stream().map(LiveAttempt::nextDeadline), results.nextDeadline().stream())
        .min(Instant::compareTo);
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
    live.remove(assignment);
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
    LiveAttempt attempt = live.remove(assignment);
    return attempt == null ? Duration.ZERO : bidder.freed(attempt.award().bid());
  }
}
