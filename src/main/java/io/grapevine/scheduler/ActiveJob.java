package io.grapevine.scheduler;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Outcome;
import io.grapevine.job.Refusal;
import io.grapevine.job.ScoredBid;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An unfinished job with its {@link JobAttempts}. It delays each message until the journal has the
 * entries that the message depends on:
 *
 * <ul>
 *   <li>Awards without the payload are sent before anything is durable. They use a slot for a
 *       moment, which does no harm if the job is lost.
 *   <li>The payload is sent, and the worker's confirmation counts, only when the award is durable,
 *       and with it the submission.
 *   <li>With at-most-once delivery, the start has to be durable before the payload is sent.
 *       Otherwise a restarted requester could start the job again.
 *   <li>No deadline applies while an award is being written, because the worker's answers wait,
 *       too.
 *   <li>The result is acknowledged and the outcome published only when the outcome is durable.
 * </ul>
 */
final class ActiveJob implements WaitingJob, JobAttempts.Actions {
  private final JobSpec spec;
  private final JobAttempts attempts;
  private final CommitQueue commits;
  private final Effects effects;
  private final Dispatcher dispatcher;

  /** Called when the outcome is durable, and everything before it is done. */
  private final Consumer<JobSpec> finished;

  /** Attempts that have not ended, or are asked for their result again. */
  private final Set<AttemptId> live = new LinkedHashSet<>();

  /** The write that the payload of an attempt waits for. */
  private final Map<AttemptId, Long> awards = new LinkedHashMap<>();

  private long latestAward;
  private boolean isDeadlineWaiting;
  private boolean isFinishing;

  /** Whether the job was not accepted, so that nothing of it is written. */
  private boolean isWithdrawn;

  /** Whether the offers for this job reached a peer; absent before the first. */
  private @Nullable Boolean isOffered;

  ActiveJob(
      JobSpec spec,
      Instant submittedAt,
      SchedulerConfig config,
      Dispatcher dispatcher,
      Effects effects,
      Consumer<JobSpec> finished) {
    this.spec = spec;
    this.commits = new CommitQueue(effects);
    this.effects = effects;
    this.dispatcher = dispatcher;
    this.finished = finished;
    this.attempts =
        new JobAttempts(spec, submittedAt, config, dispatcher.pool(Kind.of(spec)), this);
  }

  JobId id() {
    return spec.id();
  }

  // Slots

  @Override
  public JobSpec spec() {
    return spec;
  }

  boolean wantsSlot() {
    return attempts.wantsSlot(effects.now());
  }

  /** Whether the job has a worker, and would get a second one. */
  boolean isHedging() {
    return attempts.isHedging();
  }

  /** The workers that must not have the job yet. */
  Set<PeerId> pausing() {
    return attempts.pausing(effects.now());
  }

  /** The job leaves the scheduler without an outcome, and its workers continue. */
  void detach() {
    attempts.detach(effects.now());
  }

  @Override
  public boolean mayStartAt(KnownWorker worker, Instant now) {
    return worker.accepts(spec) && attempts.mayStartAt(worker.id(), now);
  }

  @Override
  public boolean hasTried(PeerId worker) {
    return attempts.hasTried(worker);
  }

  /** Awards the job; see {@link JobAttempts#award}. */
  void award(KnownWorker worker, List<ScoredBid> bids, int waiting) {
    isOffered = null;
    step(() -> attempts.award(worker, bids, waiting, effects.now()));
  }

  /** An offer for this job and those behind it reached so many peers. */
  void offered(int recipients) {
    Boolean isReached = recipients > 0;
    if (attempts.wantsSlot(effects.now()) && !isHedging() && !isReached.equals(isOffered)) {
      isOffered = isReached;
      record(new JobEvent.OfferAnnounced(id(), effects.now(), recipients));
    }
  }

  // Events

  /** Handles an event, at once or when the entry that it depends on is durable. */
  void handle(AttemptEvent event) {
    Long award =
        event instanceof AttemptEvent.AwardConfirmed ? awards.remove(event.attempt()) : null;
    Runnable change = () -> step(() -> attempts.handle(event, effects.now()));
    if (award == null) {
      // Also if the award was made before a restart, or is confirmed again.
      change.run();
    } else {
      commits.afterCommit(award, change);
    }
  }

  void cancel(String reason) {
    step(() -> attempts.cancel(reason, effects.now()));
  }

  /** The job is not accepted: frees its slots, and writes nothing. */
  void withdraw() {
    isWithdrawn = true;
    attempts.cancel("", effects.now());
  }

  /** The time named by {@link #nextDeadline} has come. */
  void deadlineReached() {
    isDeadlineWaiting = true;
    commits.afterCommit(
        latestAward,
        () -> {
          isDeadlineWaiting = false;
          step(() -> attempts.deadlineReached(effects.now()));
        });
  }

  /** When to call {@link #deadlineReached}; empty while the job waits for the journal. */
  Optional<Instant> nextDeadline() {
    return isDeadlineWaiting ? Optional.empty() : attempts.nextDeadline();
  }

  /** The journal has stored this write and all before it. */
  void stored(long write) {
    commits.stored(write);
  }

  private void step(Runnable change) {
    change.run();
    if (attempts.isOver() && !isFinishing) {
      isFinishing = true;
      commits.inOrder(() -> finished.accept(spec));
    }
  }

  boolean isOver() {
    return attempts.isOver();
  }

  /** Whether a worker may have the job. */
  boolean hasWorker() {
    return !live.isEmpty();
  }

  /** Continues a job from its history. */
  void resume(AttemptHistory history) {
    history.unended().forEach(attempt -> live.add(attempt.id()));
    step(() -> attempts.resume(history, effects.now()));
  }

  // What the attempts ask for

  @Override
  public void record(JobEvent event) {
    if (event instanceof JobEvent.Awarded awarded) {
      live.add(awarded.attempt());
    } else if (event instanceof JobEvent.AttemptEnded ended) {
      live.remove(ended.attempt());
    }
    if (isWithdrawn) {
      return;
    }
    if (effects.isBehind() && event.isRepetitive()) {
      effects.add(new SchedulerEffect.EntryDropped(event));
      return;
    }
    long write = commits.write(event, null);
    if (event instanceof JobEvent.Awarded awarded) {
      latestAward = write;
      awards.put(awarded.attempt(), write);
    } else if (event instanceof JobEvent.AttemptStarted started
        && spec.options().delivery() == Delivery.AT_MOST_ONCE) {
      awards.put(started.attempt(), write);
    }
  }

  @Override
  public void dial(SchedulerEffect.Dial award) {
    // Also an attempt that has delivered, if its result was lost with a restart.
    live.add(award.attempt());
    commits.inOrder(() -> sendIfLive(award));
  }

  @Override
  public void sendPayload(AttemptId attempt) {
    commits.afterCommit(
        awards.getOrDefault(attempt, 0L),
        () -> sendIfLive(new SchedulerEffect.SendPayload(attempt, spec.payload())));
  }

  /** The attempt may have ended while its dial or payload waited for the journal. */
  private void sendIfLive(SchedulerEffect.AttemptEffect effect) {
    if (live.contains(effect.attempt())) {
      effects.add(effect);
    }
  }

  @Override
  public void abandon(AttemptId attempt, AttemptEnd reason) {
    SchedulerEffect effect = new SchedulerEffect.AbandonAttempt(attempt, reason);
    if (isWithdrawn) {
      effects.add(effect);
    } else {
      commits.inOrder(() -> effects.add(effect));
    }
  }

  @Override
  public void conclude(Outcome outcome, @Nullable Content result) {
    if (!isWithdrawn) {
      commits.write(new JobEvent.Concluded(id(), effects.now(), outcome), result);
      commits.barrier();
      commits.inOrder(() -> effects.add(new SchedulerEffect.Publish(outcome)));
    }
  }

  @Override
  public void acknowledge(AttemptId attempt) {
    commits.inOrder(() -> effects.add(new SchedulerEffect.AcknowledgeResult(attempt)));
  }

  @Override
  public Collection<Refusal> refusals() {
    return dispatcher.refusals(spec, effects.now());
  }

  @Override
  public int recipients() {
    return dispatcher.recipients(Kind.of(spec));
  }
}
