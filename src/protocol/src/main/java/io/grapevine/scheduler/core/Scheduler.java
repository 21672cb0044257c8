package io.grapevine.scheduler.core;

import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.Effects;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.scheduler.SchedulerLoad;
import io.grapevine.scheduler.attempt.JobAttempts;
import io.grapevine.scheduler.dispatch.Backlog;
import io.grapevine.scheduler.dispatch.Dispatcher;
import io.grapevine.scheduler.dispatch.Matching;
import io.grapevine.scheduler.dispatch.OfferPlanner;
import io.grapevine.scheduler.dispatch.WaitReasons;
import io.grapevine.scheduler.market.Market;
import io.grapevine.scheduler.queue.JobQueue;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The requester's side of the protocol: it runs all jobs of one peer from submission to outcome.
 * This class routes each event to the part that it concerns. {@link JobAttempts} is the state
 * machine of one job, and the {@link Dispatcher} assigns waiting jobs to free slots.
 *
 * <p>The scheduler is sans-IO: it has no clock, thread, socket or database. Its driver calls {@link
 * #handle} with an event and the time, carries out the effects that come back, and reports their
 * results as further events. So the same class runs in a peer and in the deterministic simulations.
 * The life cycle of a typical job is:
 *
 * <pre>
 * event             effects
 * Submitted         Enqueue
 * Enqueued          PublishOffer
 * BidReceived       Claim, with which the store writes the award
 * Claimed           Dial, SendPayload
 * AwardConfirmed    Write(AttemptStarted)
 * ResultReceived    Write(AttemptEnded), Write(Concluded)
 * Stored            Publish, AcknowledgeResult
 * </pre>
 *
 * <p>If a slot is available and no other job competes for it, a new job is inserted within its
 * claim. No message is sent before the entries that it depends on are durable; {@code WriteAhead}
 * enforces this.
 *
 * <p>The store is the source of truth, and the state in memory is a cache of it. A write has no
 * timeout: its job waits for the answer, however slow the disk is. If a write fails, or this peer's
 * lease on a shared store expires, the affected jobs are dropped from memory while their workers
 * continue. {@link Resumption} reads their histories again later, and they resume exactly as after
 * a restart. A job waits in the store until it has a worker; see {@link Backlog}.
 *
 * <p>Not thread-safe: one thread makes all calls.
 */
public final class Scheduler {

  private final Effects effects;
  private final JobQueue queue;
  private final Market market;
  private final OfferPlanner offers;
  private final ActiveJobs jobs;
  private final Resumption resumption;
  private final ClaimAnswers claims;
  private final boolean isDurable;
  private final Dispatcher dispatcher;
  private final WaitReasons waitReasons;
  private final Backlog backlog;

  /** The number of new jobs that are being stored within a claim. */
  private int admitting;

  /**
   * Creates a scheduler without jobs.
   *
   * @param random the source of randomness for the secret tokens of awards
   * @param workDone the seconds of work that each worker has done for any requester
   * @param capable the number of peers that announce a work type; 0 if none is known
   * @param isAnnounced tests whether any peer announces a kind's work type with attributes that
   *     meet its requirements
   */
  public Scheduler(
      SchedulerConfig config,
      RandomGenerator random,
      ToDoubleFunction<PeerId> workDone,
      ToIntFunction<WorkType> capable,
      Predicate<Kind> isAnnounced) {
    this.isDurable = config.durable();
    this.effects = new Effects(config.maxWrites());
    this.queue = new JobQueue(config.queue());
    this.backlog = new Backlog(queue, effects);
    this.market = new Market(capable, queue.fairQueue(), effects);
    this.jobs = new ActiveJobs(config, market, queue, backlog, effects, this::changed);
    this.offers =
        new OfferPlanner(
            config.self(), market, isAnnounced, queue.fairQueue(), effects, jobs::waiting);
    Matching matching = new Matching(config.policy(), workDone);
    this.dispatcher =
        new Dispatcher(
            config.self(),
            market,
            offers,
            queue,
            backlog,
            matching,
            jobs::waiting,
            jobs::award,
            random);
    this.resumption = new Resumption(config, jobs, queue, effects);
    this.claims = new ClaimAnswers(jobs, resumption, dispatcher, market, queue, effects);
    this.waitReasons = new WaitReasons(market, offers, queue);
  }

  /**
   * Handles one event.
   *
   * @param now the current time, which must not be earlier than in the previous call
   * @return the effects, to be carried out in this order
   */
  public List<SchedulerEffect> handle(SchedulerEvent event, Instant now) {
    apply(event, now);
    if (jobs.awardsJobs()) {
      dispatcher.dispatch(now);
    }
    return effects.take();
  }

  /**
   * Like {@link #handle}, but does not dispatch waiting jobs, so that a batch of events needs only
   * one dispatch pass. The last event of the batch must be passed to {@link #handle}.
   */
  public List<SchedulerEffect> handleAmongOthers(SchedulerEvent event, Instant now) {
    apply(event, now);
    return effects.take();
  }

  private void apply(SchedulerEvent event, Instant now) {
    effects.begin(now);
    switch (event) {
      case SchedulerEvent.Submitted(var entry) -> submit(entry);
      case SchedulerEvent.Enqueued(var job) -> change(() -> backlog.added(job));
      case SchedulerEvent.LanesSeen(var lanes) -> change(() -> backlog.seen(lanes));
      case SchedulerEvent.Claimed answer -> {
        Backlog.Answered asked = backlog.claimed(answer);
        change(() -> claims.claimed(asked.claim(), answer, asked.place()));
      }
      case SchedulerEvent.Admitted(var claim, var answer) -> change(() -> admitted(claim, answer));
      case SchedulerEvent.Disowned(var lost) -> jobs.suspendAll(job -> lost.contains(job.id()));
      case SchedulerEvent.Stored(var job, var write) -> jobs.stored(job, write);
      case SchedulerEvent.StoreFailed(var job, var _) -> jobs.storeFailed(job);
      case SchedulerEvent.AwardRefused it -> jobs.awardRefused(it.job());
      case SchedulerEvent.QueuesSeen(var all) -> {
        market.startBudgets().seen(all, now);
        change(offers::startBudgetsChanged);
        jobs.all().stream()
            .filter(job -> isPaused(job.spec) && job.hasWorker())
            .toList()
            .forEach(
                job ->
                    jobs.step(
                        job.spec.id(), "the pause of its queue", JobAttempts::recallIfPaused));
      }

      case AttemptEvent attemptEvent ->
          jobs.step(
              attemptEvent.attempt().job(),
              attemptEvent.getClass().getSimpleName(),
              job -> job.handle(attemptEvent));

      case SchedulerEvent.OfferPublished offer -> change(() -> published(offer));
      case SchedulerEvent.BidReceived(var bid) -> change(() -> offers.bidReceived(bid, now));
      case SchedulerEvent.RefusalReceived(var refusal) ->
          change(() -> offers.refusalReceived(refusal, now));
      case SchedulerEvent.Disconnected(var peer) -> change(() -> market.disconnected(peer));
      case SchedulerEvent.RunRequested(var job) ->
          jobs.step(job, "the end of its backoff", it -> it.next.endBackoffs());
      case CancelRequested request -> jobs.cancel(request);
      case SchedulerEvent.Recovered job -> resumption.recovered(job, null);
      case SchedulerEvent.HistoriesRead(var _, var histories) -> resumption.recover(histories);

      case SchedulerEvent.ReadFailed _ -> jobs.recovery.endRead(now);

      case SchedulerEvent.EffectFailed(var job, var effect, var fault) ->
          jobs.fault(job, effect, fault);
      case SchedulerEvent.ProcessStalled(var time) ->
          jobs.all().stream()
              .map(it -> it.spec.id())
              .forEach(id -> jobs.step(id, "a stall", job -> job.processStalled(time)));
      case SchedulerEvent.OwnershipLost() -> jobs.loseOwnership();
      case SchedulerEvent.OwnershipRegained() -> jobs.owned = true;
      case SchedulerEvent.Drain() -> jobs.drain();
      case SchedulerEvent.CancelAll(var reason) ->
          jobs.all().stream()
              .map(it -> it.spec.id())
              .forEach(id -> jobs.cancel(new CancelRequested(id, reason)));
      case SchedulerEvent.DeadlineReached() -> jobs.deadlineReached();
    }
  }

  private void published(SchedulerEvent.OfferPublished offer) {
    offers
        .published(offer.offer(), offer.recipients(), offer.subscribers())
        .ifPresent(
            id ->
                jobs.step(id, "its offer", job -> job.offered(offer.offer(), offer.recipients())));
  }

  private void changed() {
    dispatcher.changed();
  }

  /** Applies a change that calls for a new pass over the waiting jobs. */
  private void change(Runnable change) {
    change.run();
    dispatcher.changed();
  }

  /** When to send {@link SchedulerEvent.DeadlineReached}; empty if no timer is set. */
  public Optional<Instant> nextDeadline() {
    Optional<Instant> dispatch = jobs.awardsJobs() ? dispatcher.nextDeadline() : Optional.empty();
    return Stream.concat(jobs.nextDeadlines(), Stream.of(dispatch))
        .flatMap(Optional::stream)
        .min(Instant::compareTo);
  }

  /** The numbers of jobs and writes in progress. */
  public SchedulerLoad load() {
    int unfinished =
        queue.size() + admitting + backlog.openClaims() + (isDurable ? 0 : backlog.size());
    return new SchedulerLoad(queue.active(), unfinished, effects.unwritten());
  }

  /** Returns why a job is waiting; empty if it has a worker, has ended, or is not in memory. */
  public Optional<WaitReason> waitReason(JobId id, Instant now) {
    JobAttempts job = jobs.find(id).orElse(null);
    if (job == null || job.hasWorker() || job.isOver()) {
      return Optional.empty();
    }
    return Optional.of(waitReasons.of(job.next, now));
  }

  /**
   * Returns why a lane's stored jobs are waiting; empty if this requester has not seen that lane
   * yet.
   */
  public Optional<WaitReason> waitReason(long lane, Instant now) {
    return backlog.find(lane).map(it -> waitReasons.of(it, now));
  }

  /** Whether the job's queue is paused, regardless of which requester owns the job. */
  public boolean isPaused(JobSpec job) {
    return market.startBudgets().of(job).isPaused();
  }

  /** Returns the quarantined workers, each with the affected work type. */
  public Set<Quarantine> quarantines() {
    return market.quarantines();
  }

  private void submit(JobEvent.Submitted entry) {
    JobSpec spec = entry.spec();
    if (!jobs.draining && (effects.isBehind() || jobs.recovery.isFull() || !jobs.owned)) {
      effects.add(new SchedulerEffect.Rejected(spec.id()));
      return;
    }
    SchedulerEffect.Claim claim =
        jobs.draining ? null : dispatcher.claimIfAlone(spec, effects.now());
    if (claim == null) {
      effects.add(new SchedulerEffect.Enqueue(entry));
    } else {
      admitting++;
      queue.expect(spec, 1);
      effects.add(new SchedulerEffect.Admit(spec.id(), claim));
    }
  }

  private void admitted(SchedulerEffect.Claim claim, SchedulerEvent.Claimed answer) {
    admitting--;
    queue.expect(claim.sample(), -1);
    if (answer.rest() == SchedulerEvent.Claimed.Rest.LIMITED) {
      backlog.added(claim.sample());
    }
    claims.claimed(claim, answer, queue.fairQueue().newPlace(claim.sample()));
  }
}
