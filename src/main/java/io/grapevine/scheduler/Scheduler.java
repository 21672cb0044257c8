package io.grapevine.scheduler;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.BatchPlan;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Outcome;
import io.grapevine.job.Refusal;
import io.grapevine.job.ScoredBid;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect.Rejection;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs all jobs of one requester from submission to outcome: admission, attempts, batches, and
 * recovery after a failure of the journal or a restart. The {@link Dispatcher} brings jobs and
 * slots together.
 *
 * <p>This is a pure state machine: events and the time go in, effects come out. So the same class
 * runs in peers and in simulations. {@link Outbox} decides which messages wait for the journal.
 */
public final class Scheduler {
  private final SchedulerConfig config;
  private final Supplier<JobId> ids;
  private final Function<JobSpec, BatchPlan> plans;
  private final Effects effects;
  private final JobQueue queue;
  private final FairQueue lines;
  private final Dispatcher dispatcher;
  private final ClientQuotas quotas;
  private final JobRecovery recovery = new JobRecovery();
  private final Deadlines<JobId> deadlines = new Deadlines<>();

  /** Submissions that are being written. */
  private final Map<JobId, Admission> admissions = new LinkedHashMap<>();

  private final Map<JobId, JobAttempts> jobs = new LinkedHashMap<>();
  private final Map<JobId, ActiveBatch> batches = new LinkedHashMap<>();
  private final Map<JobId, ActiveBatch> byShare = new LinkedHashMap<>();

  /**
   * Outcomes that are being written of jobs without attempts: batches, and jobs that ended by a
   * defect.
   */
  private final Map<JobId, Conclusion> conclusions = new LinkedHashMap<>();

  /** Actions that run after the current step, like separate events. */
  private final Queue<Runnable> later = new ArrayDeque<>();

  private boolean owned = true;
  private boolean draining;

  private record Admission(JobEvent.Submitted entry, long write) {}

  private record Conclusion(JobSpec spec, long write, JobEvent.Concluded event, Runnable then) {}

  /**
   * A scheduler without jobs.
   *
   * @param ids creates ids for the shares of batches, each later than all before
   * @param workDone seconds of work that each worker has done for any requester
   * @param capable number of peers that announce a work type; 0 if none is known
   * @param plans the plan of each batch
   */
  public Scheduler(
      SchedulerConfig config,
      Supplier<JobId> ids,
      ToDoubleFunction<PeerId> workDone,
      ToIntFunction<WorkType> capable,
      Function<JobSpec, BatchPlan> plans) {
    this.config = config;
    this.ids = ids;
    this.plans = plans;
    this.effects = new Effects(config.writesMax());
    this.queue = new JobQueue(config.queue());
    this.lines = queue.lines();
    Offers offers = new Offers(config.self(), capable, kind -> lines.size(kind) > 0);
    Matching matching = new Matching(config.policy(), workDone);
    this.dispatcher = new Dispatcher(queue, offers, matching, effects, this::waiting, this::award);
    this.quotas = new ClientQuotas(config.clients());
  }

  /**
   * Handles one event.
   *
   * @param now never earlier than at the call before
   * @return the effects, to be carried out in this order
   */
  public List<SchedulerEffect> handle(SchedulerEvent event, Instant now) {
    effects.begin(now);
    switch (event) {
      case SchedulerEvent.Submitted(var entry, var client) -> submit(entry, client);
      case SchedulerEvent.Stored(var job, var write) -> stored(job, write);
      case SchedulerEvent.StoreFailed(var job, var write) -> storeFailed(job, write);
      case SchedulerEvent.Duplicate(var job) -> {
        effects.answered();
        withdraw(job);
        change(byShare.remove(job), batch -> batch.shareRejected(job));
      }
      case AttemptEvent news ->
          step(news.attempt().job(), news.getClass().getSimpleName(), job -> job.handle(news));
      case SchedulerEvent.OfferPublished(long offer, int recipients, int subscribers) ->
          dispatcher
              .published(offer, recipients, subscribers)
              .ifPresent(job -> step(job, "its offer", first -> first.offered(recipients)));
      case SchedulerEvent.BidReceived(var bid) -> dispatcher.bidReceived(bid, now);
      case SchedulerEvent.RefusalReceived(var refusal) -> dispatcher.refusalReceived(refusal, now);
      case SchedulerEvent.Disconnected(var peer) -> dispatcher.disconnected(peer);
      case SchedulerEvent.CancelRequested(var job, var reason) -> cancel(job, reason);
      case SchedulerEvent.Recovered(var history) -> resume(history);
      case SchedulerEvent.Found(var job) -> {
        if (!queue.has(job)) {
          recovery.add(job, JobRecovery.Reason.UNCERTAIN, now);
        }
      }
      case SchedulerEvent.HistoriesRead(var read, var histories) -> recover(read, histories);
      case SchedulerEvent.HistoriesUnreadable() -> recovery.retry(now);
      case SchedulerEvent.ShareRead(var result, var found) ->
          change(byShare.remove(result.share()), batch -> batch.shareRead(result, found));
      case SchedulerEvent.ShareUnfinished(var share) ->
          change(byShare.get(share), batch -> batch.shareUnfinished(share));
      case SchedulerEvent.SharesRead(var id, var ended, var open, var found) ->
          change(batches.get(id), batch -> batch.restored(ended, open, found));
      case SchedulerEvent.SharesUnreadable(var batch) ->
          change(batches.get(batch), ActiveBatch::notRestored);
      case SchedulerEvent.EffectFailed(var job, var effect, var fault) -> fault(job, effect, fault);
      case SchedulerEvent.OwnershipLost() -> loseOwnership();
      case SchedulerEvent.OwnershipRegained() -> owned = true;
      case SchedulerEvent.Suspend(var ids) ->
          suspendAll(spec -> ids.contains(Objects.requireNonNullElse(spec.batch(), spec.id())));
      case SchedulerEvent.Drain() -> drain();
      case SchedulerEvent.CancelAll(var reason) -> cancelAll(reason);
      case SchedulerEvent.DeadlineReached() -> deadlineReached();
    }
    settle();
    return effects.take();
  }

  /** When to send {@link SchedulerEvent.DeadlineReached}; empty if no timer is set. */
  public Optional<Instant> nextDeadline() {
    Optional<Instant> dispatch = awardsJobs() ? dispatcher.nextDeadline() : Optional.empty();
    return Stream.of(deadlines.earliest(), recovery.nextDeadline(), dispatch)
        .flatMap(Optional::stream)
        .min(Instant::compareTo);
  }

  /** The numbers of jobs and writes in progress. */
  public SchedulerLoad load() {
    return new SchedulerLoad(queue.active(), queue.waiting(), queue.size(), effects.unwritten());
  }

  /**
   * What a job or the rest of a batch waits for; empty if it has a worker, or is not an unfinished
   * job here.
   */
  public Optional<WaitReason> waitReason(JobId id, Instant now) {
    ActiveBatch batch = batches.get(id);
    if (batch != null) {
      return throttled(batch.spec(), batch.limit(), now)
          .or(
              () ->
                  lines.has(id)
                      ? Optional.of(dispatcher.waitReason(batch.spec(), now))
                      : Optional.empty());
    }
    JobAttempts job = jobs.get(id);
    return job == null || job.hasWorker() || job.isOver()
        ? Optional.empty()
        : throttled(job.spec(), job.limit(now), now)
            .or(() -> Optional.of(dispatcher.waitReason(job.spec(), now)));
  }

  /** The limit for which a job pauses itself, or else those that hold for its kind. */
  private Optional<WaitReason> throttled(JobSpec job, Optional<Refusal> own, Instant now) {
    List<Refusal> limits =
        own.map(List::of)
            .orElseGet(() -> lines.has(job.id()) ? dispatcher.limits(job, now) : List.of());
    return limits.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new WaitReason(
                WaitReason.Cause.THROTTLED, List.of(), limits, lines.size(Kind.of(job))));
  }

  /** Runs the delayed actions and awards jobs, until nothing is left. */
  private void settle() {
    do {
      for (Runnable next = later.poll(); next != null; next = later.poll()) {
        next.run();
      }
      if (awardsJobs()) {
        dispatcher.dispatch(effects.now());
      }
    } while (!later.isEmpty());
  }

  /** A requester that stops leaves the waiting jobs to the journal, if it has one. */
  private boolean awardsJobs() {
    return !draining || !config.durable();
  }

  private void submit(JobEvent.Submitted entry, String client) {
    JobSpec spec = entry.spec();
    if (draining) {
      reject(spec, Rejection.STOPPING, JobQueueLimits.RETRY_AFTER_MIN);
    } else if (needsStore(spec) && (effects.isBehind() || !owned)) {
      reject(spec, Rejection.STORE_UNAVAILABLE, JobQueueLimits.RETRY_AFTER_MIN);
    } else {
      switch (quotas.enter(client, effects.now())) {
        case ClientQuotas.Answer.Entered(String account) -> {
          if (queue.enter(spec, account)) {
            write(entry);
          } else {
            quotas.leave(account);
            reject(spec, Rejection.QUEUE_FULL, queue.retryAfter(effects.now()));
          }
        }
        case ClientQuotas.Answer.TooManyOpen() ->
            reject(spec, Rejection.CLIENT_HAS_TOO_MANY, queue.retryAfter(effects.now()));
        case ClientQuotas.Answer.TooFast(Duration retryAfter) ->
            reject(spec, Rejection.CLIENT_IS_TOO_FAST, retryAfter);
      }
    }
  }

  /** Live jobs are in memory only, so no other requester ever continues them. */
  private static boolean needsStore(JobSpec spec) {
    return !spec.isLive();
  }

  private void reject(JobSpec spec, Rejection reason, Duration retryAfter) {
    effects.add(new SchedulerEffect.Rejected(spec.id(), reason, retryAfter));
  }

  /** A job that is awarded while its submission is being written saves the time of a commit. */
  private void write(JobEvent.Submitted entry) {
    JobSpec spec = entry.spec();
    if (spec.isBatch()) {
      // First, since a client may ask for the results as soon as the entry is written.
      awaitBatch(addBatch(entry));
    }
    admissions.put(spec.id(), new Admission(entry, effects.write(entry, null)));
    if (!spec.isBatch() && config.durable() && recovery.nextDeadline().isEmpty()) {
      await(add(spec, entry.at()));
    }
  }

  private JobAttempts add(JobSpec spec, Instant submittedAt) {
    JobAttempts job =
        new JobAttempts(spec, submittedAt, config, dispatcher, effects, () -> finish(spec));
    jobs.put(spec.id(), job);
    return job;
  }

  /** Puts a job into the queue if it needs a slot, and sets its timer. */
  private void await(JobAttempts job) {
    JobId id = job.spec().id();
    boolean isWanted = job.wantsSlot(effects.now());
    boolean isHedging = job.hasWorker();
    dispatcher.hedge(id, isWanted && isHedging);
    if (!isWanted || isHedging) {
      lines.remove(id);
    } else {
      Line line = Line.of(job.spec(), job.pausing(effects.now()));
      if (!lines.lineOf(id).filter(line::equals).isPresent()) {
        queue.await(id, line, 1);
      }
    }
    deadlines.set(id, job.nextDeadline());
    dispatcher.changed();
  }

  private void stored(JobId id, long write) {
    effects.answered();
    Admission admission = admissions.get(id);
    Conclusion conclusion = conclusions.get(id);
    if (admission != null && admission.write() == write) {
      admissions.remove(id);
      admitted(admission);
    } else if (conclusion != null && conclusion.write() == write) {
      conclusions.remove(id);
      effects.add(new SchedulerEffect.Notify(conclusion.event()));
      conclusion.then().run();
      finish(conclusion.spec());
    } else {
      step(id, "what waited for the journal", job -> job.stored(write));
    }
  }

  private void admitted(Admission admission) {
    JobEvent.Submitted entry = admission.entry();
    JobSpec spec = entry.spec();
    effects.add(new SchedulerEffect.Notify(entry));
    if (!queue.has(spec.id())) {
      // It was suspended while it was being written, and is in the journal after all.
      recovery.add(spec.id(), JobRecovery.Reason.SUSPENDED, effects.now());
    } else {
      if (spec.isBatch()) {
        change(batches.get(spec.id()), ActiveBatch::start);
      } else if (!jobs.containsKey(spec.id())) {
        await(add(spec, entry.at()));
      }
      change(byShare.get(spec.id()), batch -> batch.shareAdmitted(spec.id()));
      leaveIfDraining(spec.id());
    }
  }

  private void storeFailed(JobId id, long write) {
    effects.answered();
    Admission admission = admissions.get(id);
    Conclusion conclusion = conclusions.get(id);
    if (admission != null && admission.write() == write) {
      withdraw(id);
      recovery.add(id, JobRecovery.Reason.UNCERTAIN, effects.now());
    } else if (conclusion != null) {
      suspend(conclusion.spec());
    } else if (jobs.containsKey(id)) {
      suspend(jobs.get(id).spec());
    }
  }

  /** Removes a job whose submission is not in the journal, and frees its slot. */
  private void withdraw(JobId id) {
    Admission admission = admissions.remove(id);
    if (admission == null) {
      return;
    }
    JobAttempts job = jobs.get(id);
    if (job != null) {
      job.withdraw();
    }
    remove(id);
    leaveQueue(id);
  }

  private void cancel(JobId id, String reason) {
    if (batches.containsKey(id)) {
      change(batch(id), batch -> batch.cancel(reason));
    } else if (jobs.containsKey(id)) {
      step(id, "its cancellation", job -> job.cancel(reason));
    } else {
      recovery.cancel(id, reason);
    }
  }

  private void cancelAll(String reason) {
    List.copyOf(batches.keySet()).forEach(id -> cancel(id, reason));
    List.copyOf(jobs.keySet()).forEach(id -> cancel(id, reason));
  }

  private void deadlineReached() {
    for (JobId id : deadlines.due(effects.now())) {
      if (batches.containsKey(id)) {
        change(batch(id), ActiveBatch::deadlineReached);
      } else {
        step(id, "its deadline", JobAttempts::deadlineReached);
      }
    }
    Set<JobId> unread = recovery.due(effects.now());
    if (!unread.isEmpty() && owned) {
      effects.add(new SchedulerEffect.ReadHistories(unread));
    } else if (!unread.isEmpty()) {
      recovery.retry(effects.now());
    }
  }

  /** Changes one job. An exception ends this job only. */
  private void step(JobId id, String on, Consumer<JobAttempts> change) {
    JobAttempts job = jobs.get(id);
    if (job == null) {
      return;
    }
    try {
      change.accept(job);
    } catch (RuntimeException defect) {
      fault(id, on, defect);
    }
    if (jobs.containsKey(id)) {
      await(job);
      leaveIfDraining(id);
    }
  }

  private void fault(JobId id, String on, RuntimeException defect) {
    JobAttempts job = jobs.get(id);
    if (job == null) {
      return;
    }
    remove(id);
    effects.add(new SchedulerEffect.Faulted(id, on, defect));
    if (!admissions.containsKey(id)) {
      recovery.add(id, JobRecovery.Reason.FAULTED, effects.now());
    }
  }

  private void drain() {
    draining = true;
    if (config.durable()) {
      List.copyOf(batches.values()).forEach(batch -> leave(batch.spec()));
      List.copyOf(jobs.keySet()).forEach(this::leaveIfDraining);
    }
  }

  /**
   * Jobs without a worker stay in the journal for the next start, or for another requester. The
   * client of a live job can ask another peer at once.
   */
  private void leaveIfDraining(JobId id) {
    JobAttempts job = jobs.get(id);
    if (draining
        && config.durable()
        && job != null
        && !job.hasWorker()
        && !job.isOver()
        && !admissions.containsKey(id)) {
      if (needsStore(job.spec())) {
        leave(job.spec());
      } else {
        later.add(() -> cancel(id, "The peer of this job is about to stop."));
      }
    }
  }

  private void leave(JobSpec spec) {
    remove(spec.id());
    finish(spec);
  }

  private void loseOwnership() {
    owned = false;
    suspendAll(_ -> true);
  }

  private void suspendAll(Predicate<JobSpec> wanted) {
    Map<JobId, JobSpec> all = new LinkedHashMap<>();
    jobs.forEach((id, job) -> all.put(id, job.spec()));
    batches.forEach((id, batch) -> all.put(id, batch.spec()));
    conclusions.values().forEach(conclusion -> all.put(conclusion.spec().id(), conclusion.spec()));
    all.values().stream().filter(Scheduler::needsStore).filter(wanted).forEach(this::suspend);
  }

  /** Suspends a job until its history can be read. Its workers continue. */
  private void suspend(JobSpec spec) {
    effects.add(new SchedulerEffect.Detach(spec.id()));
    conclusions.remove(spec.id());
    leave(spec);
    recovery.add(spec.id(), JobRecovery.Reason.SUSPENDED, effects.now());
  }

  private void remove(JobId id) {
    JobAttempts job = jobs.remove(id);
    if (job != null) {
      job.detach(effects.now());
    }
    lines.remove(id);
    dispatcher.hedge(id, false);
    deadlines.set(id, Optional.empty());
    if (batches.remove(id) != null) {
      byShare.values().removeIf(batch -> batch.id().equals(id));
      effects.add(new SchedulerEffect.BatchClosed(id));
    }
  }

  /** Removes a job that is over. If it is a share, its batch reads the result. */
  private void finish(JobSpec spec) {
    remove(spec.id());
    leaveQueue(spec.id());
    change(byShare.get(spec.id()), batch -> batch.readShare(spec.id()));
  }

  private void leaveQueue(JobId id) {
    queue.over(id, effects.now()).ifPresent(quotas::leave);
    dispatcher.changed();
  }

  private void recover(Set<JobId> read, Map<JobId, List<JobEvent>> histories) {
    for (JobId id : read) {
      JobRecovery.Wait wait = recovery.remove(id).orElse(null);
      List<JobEvent> history = histories.getOrDefault(id, List.of());
      if (wait == null || jobs.containsKey(id) || batches.containsKey(id)) {
        continue;
      }
      if (history.isEmpty()) {
        leaveQueue(id);
        change(byShare.remove(id), batch -> batch.shareRejected(id));
      } else if (wait.reason() == JobRecovery.Reason.FAULTED && !isOver(history)) {
        concludeFaulted(history);
      } else {
        leaveQueue(id);
        resume(history);
      }
      if (wait.cancellation() != null) {
        cancel(id, wait.cancellation());
      }
    }
    recovery.retry(effects.now());
  }

  private static boolean isOver(List<JobEvent> history) {
    return history.getLast() instanceof JobEvent.Concluded;
  }

  /** Continues a job from its history, unless it is active already. */
  private void resume(List<JobEvent> history) {
    if (!(history.getFirst() instanceof JobEvent.Submitted entry)) {
      return;
    }
    JobSpec spec = entry.spec();
    if (!owned) {
      // Its history may change until this requester has a lease again.
      recovery.add(spec.id(), JobRecovery.Reason.SUSPENDED, effects.now());
      return;
    }
    if (history.getLast() instanceof JobEvent.Concluded over) {
      republish(over);
    } else if (!queue.has(spec.id())) {
      queue.resume(
          spec,
          Job.of(history).attempts().stream().anyMatch(one -> JobAttempts.mayGoOn(one.end())));
      effects.add(new SchedulerEffect.Resumed(history));
      if (spec.isBatch()) {
        change(addBatch(entry), ActiveBatch::restore);
      } else {
        add(spec, entry.at());
        step(spec.id(), "its recovery", job -> job.resume(history));
      }
    }
  }

  /** Publishes an outcome again that may not have been sent before. */
  private void republish(JobEvent.Concluded over) {
    Outcome outcome = over.outcome();
    effects.add(new SchedulerEffect.Notify(over));
    if (outcome.requester().equals(config.self())) {
      effects.add(new SchedulerEffect.Publish(outcome));
    }
  }

  private void concludeFaulted(List<JobEvent> history) {
    Job job = Job.of(history);
    Outcome outcome = OutcomeFactory.faulted(job);
    conclude(
        job.spec(),
        outcome,
        null,
        () -> {
          for (Job.Attempt attempt : job.attempts()) {
            if (attempt.end() == null) {
              effects.add(new SchedulerEffect.AbandonAttempt(attempt.id(), AttemptEnd.CANCELLED));
            }
          }
          effects.add(new SchedulerEffect.Publish(outcome));
        });
  }

  /** Writes the outcome of a job that has no attempts. */
  private void conclude(JobSpec spec, Outcome outcome, @Nullable Content result, Runnable then) {
    JobEvent.Concluded event = new JobEvent.Concluded(spec.id(), effects.now(), outcome);
    conclusions.put(spec.id(), new Conclusion(spec, effects.write(event, result), event, then));
  }

  /** A batch in the queue. Its items have their own sizes and attempts. */
  private final class WaitingBatch implements WaitingJob {
    private final JobSpec spec;
    private final ActiveBatch batch;

    WaitingBatch(ActiveBatch batch) {
      this.batch = batch;
      this.spec = batch.spec();
    }

    @Override
    public JobSpec spec() {
      return spec;
    }

    /** Items that failed at one worker wait for another one, if there is one. */
    @Override
    public boolean mayStartAt(KnownWorker worker, Instant now) {
      return !effects.isBehind()
          && batch.ready() > 0
          && worker.isAllowed(spec)
          && !(hasTried(worker.id()) && isAnotherPresent(worker, now))
          && !hasDeclined(worker.id());
    }

    /** Whether a share waits that this worker declined a moment ago. More would only pile up. */
    private boolean hasDeclined(PeerId worker) {
      // The lines are few, the shares may be hundreds.
      return lines.linesOf(Kind.of(spec)).stream().anyMatch(line -> line.pausing().contains(worker))
          && batch.shares().stream()
              .anyMatch(
                  share ->
                      lines
                          .lineOf(share)
                          .filter(line -> line.pausing().contains(worker))
                          .isPresent());
    }

    private boolean isAnotherPresent(KnownWorker worker, Instant now) {
      return dispatcher.pool(Kind.of(spec)).workers().stream()
          .filter(other -> other != worker && other.isAllowed(spec))
          .anyMatch(other -> other.isPresent(now) && !other.isResting(now));
    }

    @Override
    public boolean hasTried(PeerId worker) {
      return batch.hasFailedAt(worker);
    }
  }

  private WaitingJob waiting(JobId id) {
    JobAttempts job = jobs.get(id);
    return job == null ? new WaitingBatch(batch(id)) : job;
  }

  private void award(JobId id, KnownWorker worker, List<ScoredBid> bids, int waiting) {
    queue.start(id);
    JobId awarded = jobs.containsKey(id) ? id : startShare(batch(id), worker);
    step(awarded, "its award", job -> job.award(worker, bids, waiting));
  }

  /** Cuts a share of a batch for a slot. It is written together with its award. */
  private JobId startShare(ActiveBatch batch, KnownWorker worker) {
    WorkerPool pool = dispatcher.pool(Kind.of(batch.spec()));
    int itemsMax =
        config.longRunning().contains(batch.spec().type())
            ? 1
            : pool.throttle().itemsMax(worker.id(), effects.now());
    JobSpec share = batch.cut(ids.get(), worker.id(), pool.slots(effects.now()), itemsMax);
    awaitBatch(batch);
    JobEvent.Submitted entry =
        new JobEvent.Submitted(share.id(), effects.now(), share, config.self());
    queue.addShare(share);
    admissions.put(share.id(), new Admission(entry, effects.write(entry, null)));
    add(share, entry.at()).shareOf(batch.spec());
    return share.id();
  }

  private ActiveBatch batch(JobId id) {
    return Objects.requireNonNull(batches.get(id));
  }

  private ActiveBatch addBatch(JobEvent.Submitted entry) {
    JobSpec spec = entry.spec();
    ActiveBatch batch =
        new ActiveBatch(
            entry,
            plans.apply(spec),
            config.self(),
            effects,
            (share, reason) -> later.add(() -> cancel(share, reason)),
            (outcome, result) -> conclude(spec, outcome, result, () -> {}));
    batches.put(spec.id(), batch);
    return batch;
  }

  /** Changes a batch, if there is one. */
  private void change(@Nullable ActiveBatch batch, Consumer<ActiveBatch> change) {
    if (batch != null) {
      change.accept(batch);
      awaitBatch(batch);
    }
  }

  /** Reports a batch's progress, sets its timer, and puts it into the queue if items can run. */
  private void awaitBatch(ActiveBatch batch) {
    batch.shares().forEach(share -> byShare.put(share, batch));
    batch.report();
    deadlines.set(batch.id(), batch.nextDeadline());
    if (batch.ready() == 0 || draining) {
      lines.remove(batch.id());
    } else {
      Set<PeerId> failed =
          dispatcher.pool(Kind.of(batch.spec())).workers().stream()
              .map(KnownWorker::id)
              .filter(batch::hasFailedAt)
              .collect(Collectors.toUnmodifiableSet());
      queue.await(batch.id(), Line.of(batch.spec(), failed), batch.ready());
      dispatcher.changed();
    }
  }
}
