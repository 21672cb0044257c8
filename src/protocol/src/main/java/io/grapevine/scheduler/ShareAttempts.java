package io.grapevine.scheduler;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AwardToken;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import io.grapevine.job.Progress;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.batch.ItemResult;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.scheduler.Attempt.Phase;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The attempts of a share, which is a job made of some items of a batch. Its worker sends a line
 * for each item ahead of the result, so a share that fails still delivers the items that were done.
 *
 * <p>A share has the type of its batch. If that is long-running, the share follows the rules of
 * {@link LongRunningAttempts} too, and is started again with one item only: see {@link ShareItems}.
 */
final class ShareAttempts extends LongRunningAttempts {

  private final ShareItems items;

  /** The batch retries items itself, so its options decide whether the work may run twice. */
  private JobSpec batch;

  /**
   * Whether only one worker may have this share. If that worker does not begin it, the share ends.
   * Its item then waits in the batch, which tells the client what it waits for.
   */
  private boolean isPinned;

  /** Tells the batch that the journal has the {@link JobEvent.Narrowed} entry. */
  private Runnable narrowed = () -> {};

  ShareAttempts(
      JobSpec spec,
      Instant dueAt,
      SchedulerConfig config,
      Dispatcher dispatcher,
      Effects effects,
      Runnable finished) {
    super(spec, dueAt, config, dispatcher, effects, finished);
    this.items = new ShareItems(spec);
    this.batch = spec;
  }

  /**
   * Notes the batch from which this share was just cut. A share that is resumed does not know it.
   */
  void cutFrom(JobSpec batch, boolean isPinned) {
    this.batch = batch;
    this.isPinned = isPinned;
  }

  /** Sets what happens when the share has been narrowed durably. */
  void onNarrowed(Runnable action) {
    narrowed = action;
  }

  @Override
  Content payload() {
    return items.payload();
  }

  @Override
  public int items() {
    return items.count();
  }

  /** The items of one batch are alike, even if their type is long-running. */
  @Override
  public boolean isPredictable() {
    return true;
  }

  @Override
  boolean maySendEarly(JobSpec job) {
    return super.maySendEarly(batch);
  }

  @Override
  boolean hasNoAttemptLeft() {
    return super.hasNoAttemptLeft() || (isPinned && attempts.starts() == 0);
  }

  @Override
  void award(KnownWorker worker, List<ScoredBid> bids, int waiting, AwardToken token) {
    if (narrowForRestart()) {
      super.award(worker, bids, waiting, token);
    }
  }

  @Override
  void awaitSlot(Instant retryAt) {
    if (narrowForRestart()) {
      super.awaitSlot(retryAt);
    }
  }

  @Override
  void heartbeat(Attempt attempt, @Nullable Progress reported) {
    super.heartbeat(attempt, reported);
    if (attempt.phase == Phase.RUNNING) {
      narrowIfLong(attempt);
    }
  }

  @Override
  void outputReceived(Attempt attempt, AttemptEvent output) {
    if (attempt.isLive() && output instanceof AttemptEvent.LinesReceived lines) {
      items.received(lines, attempt, config.self());
      narrowIfLong(attempt);
    }
  }

  @Override
  void delivered(Attempt attempt, AttemptEvent.ResultReceived event) {
    // The throttle must know now: the slot gets its next share before the batch reads this one.
    ItemResult.throttling(event.result())
        .ifPresent(
            met ->
                registry
                    .throttle()
                    .refused(spec, attempt, ItemResult.begun(event.result()), met, now()));
    boolean hasForgotten =
        isLongRunning && attempt.reconnects > 0 && items.areLinesMissingIn(event.result());
    if (!hasForgotten || narrowForRestart()) {
      super.delivered(attempt, event);
    }
  }

  @Override
  void invalidResult(Attempt attempt, String detail) {
    if (attempt.isLive()) {
      items.forgetLines();
    }
    super.invalidResult(attempt, detail);
  }

  /** A share that ends without a result has the lines that came ahead of it instead. */
  @Override
  void end(Outcome outcome, @Nullable Content result) {
    Content partial = result == null ? items.partialResult() : null;
    if (partial == null) {
      super.end(outcome, result);
    } else {
      super.end(items.withReceipt(outcome), partial);
    }
  }

  @Override
  void replay(JobEvent event) {
    if (event instanceof JobEvent.Narrowed entry) {
      items.narrowed(entry);
    }
    super.replay(event);
  }

  /**
   * Narrows a long-running share to its only unfinished item. Every share has one item left just
   * before it ends, so this also requires that the share has run for {@link ShareFormat#LONG_ITEM}.
   */
  private void narrowIfLong(Attempt attempt) {
    if (isLongRunning
        && items.isOneLeft()
        && isPast(attempt.start(now()).plus(ShareFormat.LONG_ITEM))
        && !narrow(attempt)) {
      items.forgetLines(); // The worker sent inconsistent lines.
    }
  }

  /**
   * Narrows a share of several items that a worker has begun, before another one gets it.
   *
   * @return false if the share has ended instead, because each item has a line
   */
  private boolean narrowForRestart() {
    Attempt begun = attempts.first(each -> each.startedAt != null).orElse(null);
    if (begun != null && items.count() > 1 && !narrow(begun)) {
      endAll(AttemptEnd.CONNECTION_LOST, "it was lost after its last item");
      end(outcomes.usedUp(), null);
      return false;
    }
    items.forgetLines();
    return true;
  }

  private boolean narrow(Attempt attempt) {
    Optional<JobEvent.Narrowed> entry = items.narrow(attempt.worker, now());
    entry.ifPresent(it -> writeAhead.record(it, narrowed));
    return entry.isPresent();
  }
}
