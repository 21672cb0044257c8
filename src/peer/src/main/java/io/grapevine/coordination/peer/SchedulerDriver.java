package io.grapevine.coordination.peer;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.JobNetwork;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.loop.DeadlineListener;
import io.grapevine.coordination.loop.EventLoop;
import io.grapevine.coordination.loop.EventPriority;
import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.monitoring.CoordinationListener.Dropped;
import io.grapevine.coordination.store.HistoryWriter;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.tree.ChildPolicy;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WaitReason;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.message.Bid;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.ReconnectPolicy;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerLoad;
import io.grapevine.scheduler.core.Scheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the {@link Scheduler}, which is a pure state machine, with threads, the store and the
 * network.
 *
 * <p>The scheduler takes an event and the current time, and returns effects. This class feeds it
 * events one at a time on the loop thread, so the scheduler needs no locks, and executes the
 * effects without ever blocking that thread. A slow effect is only started here, and its result
 * arrives later as another event. This applies to store writes, and to reads, which each run on a
 * virtual thread.
 *
 * <p>For example, the scheduler returns a {@code Write}, which this class passes to the store.
 * After the commit, the scheduler receives an event that releases the effects that were waiting for
 * it.
 *
 * <p>The scheduler is not reentrant. An event raised while effects are executing is queued and
 * handled after the last effect. If an attempt's effect throws, the exception becomes an event that
 * fails only that job, so a bug does not stop the peer.
 *
 * <p>Methods must be called on the loop thread unless noted otherwise. The {@link
 * JobStore.Ownership} methods run on the store's threads, and reach the scheduler by posting
 * events.
 */
final class SchedulerDriver implements DeadlineListener, JobStore.Ownership {
  private static final Logger LOG = LoggerFactory.getLogger(SchedulerDriver.class);

  /** How long a caller waits for the loop thread to answer a query. */
  private static final long ANSWER_MILLIS = 1_000;

  private final Scheduler scheduler;
  private final SchedulerConfig config;
  private final JobStore store;
  private final int maxAttempts;
  private final HistoryWriter writer;

  private final JobNetwork network;
  private final JobWatches watches;

  private final Listeners listeners;
  private final MonotonicClock clock;
  private final EventLoop loop;
  private final StallDetector stalls;

  /** The submissions that the scheduler has yet to route. */
  private final Map<JobId, CompletableFuture<SchedulerEffect>> routes = new ConcurrentHashMap<>();

  /**
   * Events raised synchronously by effects. They are handled after all effects of the current
   * event.
   */
  private final Queue<SchedulerEvent> next = new ArrayDeque<>();

  private boolean running;

  /** Whether events have been handled since the scheduler last dispatched its waiting jobs. */
  private boolean isDispatchDue;

  private volatile SchedulerLoad load;
  private volatile boolean isDraining;

  SchedulerDriver(
      PeerComponents components,
      ToDoubleFunction<PeerId> workDone,
      PeerDirectory directory,
      JobWatches watches,
      Listeners listeners,
      EventLoop loop) {
    this.store = components.store();
    this.network = components.network();
    this.clock = components.clock();
    CoordinationConfig bounds = components.bounds();
    this.maxAttempts = bounds.maxAttempts();
    this.config =
        new SchedulerConfig(
            network.self(),
            bounds.policy(),
            bounds.dialTimeout(),
            bounds.lease(),
            ReconnectPolicy.defaults(),
            bounds.queue(),
            store.isDurable(),
            bounds.mailboxCapacity());
    this.scheduler =
        new Scheduler(
            config,
            components.random(),
            workDone,
            type -> directory.capable(type, components.clock().instant()),
            kind -> directory.announces(kind, components.clock().instant()));
    this.writer =
        new HistoryWriter(store, action -> loop.post(EventPriority.COMMANDS, action), this::handle);

    this.watches = watches;

    this.listeners = listeners;
    this.loop = loop;
    this.stalls =
        new StallDetector(
            probe -> Thread.startVirtualThread(() -> loop.post(EventPriority.COMMANDS, probe)));
    this.load = scheduler.load();
  }

  /** Recovers the unfinished jobs of this requester. Waits for the store. */
  void recover() {
    store.own(this);
    List<List<JobEvent>> unfinished = store.unfinished();
    if (!unfinished.isEmpty()) {
      LOG.info("Resuming {} unfinished jobs", unfinished.size());
    }
    // Recover each job together with its pending cancellation, because the job may have been
    // claimed only so that it could be cancelled.
    Map<JobId, SchedulerEvent.CancelRequested> cancellations = new HashMap<>();
    store.cancellations().forEach(request -> cancellations.put(request.job(), request));
    for (List<JobEvent> history : unfinished) {
      post(
          new SchedulerEvent.Recovered(history, cancellations.get(history.getFirst().job()), null));
    }
  }

  /**
   * Asks the scheduler how a new job is to be stored. The answer is a {@code Claim}, which must be
   * followed by {@link #admitted}, or else {@code Enqueue} or {@code Rejected}. Thread-safe.
   */
  CompletableFuture<SchedulerEffect> route(JobEvent.Submitted entry) {
    CompletableFuture<SchedulerEffect> way = new CompletableFuture<>();
    routes.put(entry.job(), way);
    if (!post(new SchedulerEvent.Submitted(entry))) {
      routed(entry.job(), new SchedulerEffect.Enqueue(entry));
    }
    return way;
  }

  private void routed(JobId job, SchedulerEffect way) {
    requireNonNull(routes.remove(job)).complete(way);
  }

  /** Reports the answer to the claim of a new job. May be called from any thread. */
  void admitted(
      JobEvent.Submitted entry, SchedulerEffect.Claim claim, SchedulerEvent.Claimed answer) {
    loop.post(
        EventPriority.COMMANDS,
        () -> {
          if (answer.rest() != SchedulerEvent.Claimed.Rest.UNKNOWN) {
            announce(entry);
          }
          handle(new SchedulerEvent.Admitted(claim, answer));
        });
  }

  /** Reports jobs that were stored without being claimed. May be called from any thread. */
  void enqueued(List<JobEvent.Submitted> entries) {
    loop.post(EventPriority.COMMANDS, () -> entries.forEach(this::entered));
  }

  /** See {@link ChildPolicy#ended}. May be called from any thread. */
  void endedInStore(List<JobEvent> history, @Nullable Outcome signed) {
    loop.post(
        EventPriority.COMMANDS,
        () -> {
          listeners.notifyEach(each -> each.jobClaimed(history.subList(0, history.size() - 1)));
          notify(history.getLast());
          Optional.ofNullable(signed).map(SchedulerEffect.Publish::new).ifPresent(this::carryOut);
        });
  }

  private void announce(JobEvent.Submitted entry) {
    watches.notify(entry);
    listeners.notifyEach(each -> each.jobEnqueued(entry));
  }

  private void entered(JobEvent.Submitted entry) {
    announce(entry);
    if (!entry.spec().options().isScheduled() && !entry.spec().isBatch()) {
      handle(new SchedulerEvent.Enqueued(entry.spec()));
    }
  }

  /** The reason why the store currently rejects writes. */
  StoreFault fault() {
    return Objects.requireNonNullElse(store.health().fault(), StoreFault.UNAVAILABLE);
  }

  /**
   * Posts an event to the scheduler. Returns false if the loop has stopped. May be called from any
   * thread.
   */
  boolean post(SchedulerEvent event) {
    return loop.post(EventPriority.COMMANDS, () -> handle(event));
  }

  /**
   * Returns why a claimed job is waiting, or empty if it has a worker. Blocks until the loop thread
   * responds.
   */
  Optional<WaitReason> waitReason(JobId job) {
    return ask(() -> scheduler.waitReason(job, clock.instant()));
  }

  /**
   * Returns why a lane's jobs are waiting, or empty if the scheduler does not know the lane. Blocks
   * until the loop thread responds.
   */
  Optional<WaitReason> waitReason(long lane) {
    return ask(() -> scheduler.waitReason(lane, clock.instant()));
  }

  /**
   * Returns the {@code PAUSED} wait reason if the job's queue is paused, or else empty. Also works
   * for another requester's job.
   */
  Optional<WaitReason> pauseOf(JobSpec job) {
    var paused = new WaitReason(WaitReason.Cause.PAUSED, List.of(), List.of(), 1);
    return ask(() -> Optional.of(paused).filter(_ -> scheduler.isPaused(job)));
  }

  /** See {@link Scheduler#quarantines}. Waits for the loop thread. */
  Set<Quarantine> quarantines() {
    return ask(() -> Optional.of(scheduler.quarantines())).orElse(Set.of());
  }

  private <T> Optional<T> ask(Supplier<Optional<T>> question) {
    CompletableFuture<Optional<T>> answer = new CompletableFuture<>();
    return loop.post(
            EventPriority.COMMANDS,
            () -> {
              endIteration();
              answer.complete(question.get());
            })
        ? answer.completeOnTimeout(Optional.empty(), ANSWER_MILLIS, TimeUnit.MILLISECONDS).join()
        : Optional.empty();
  }

  /** The scheduler's load after the latest event. May be called from any thread. */
  SchedulerLoad load() {
    return load;
  }

  /** Handles an event. Must be called on the loop thread. */
  void handle(SchedulerEvent event) {
    checkForStall();
    if (event instanceof SchedulerEvent.BidReceived(Bid bid)) {
      listeners.notifyEach(CoordinationListener::bidReceived);
      next.add(new SchedulerEvent.BidReceived(bid.within(maxAttempts)));
    } else {
      next.add(event);
    }
    if (running) {
      return;
    }
    running = true;
    try {
      SchedulerEvent current;
      while ((current = next.poll()) != null) {
        isDispatchDue = !(current instanceof SchedulerEvent.DeadlineReached);
        Instant now = clock.instant();
        Duration offset = clock.offset();
        SchedulerEvent shifted = new ClockShift(offset.negated()).apply(current);
        carryOut(
            new ClockShift(offset)
                .apply(
                    isDispatchDue
                        ? scheduler.handleAmongOthers(shifted, now)
                        : scheduler.handle(shifted, now)));
      }
    } finally {
      running = false;
      load = scheduler.load();
    }
  }

  /** Runs a single dispatch for all events that were handled in this loop iteration. */
  void endIteration() {
    checkForStall();
    while (isDispatchDue || !next.isEmpty()) {
      handle(new SchedulerEvent.DeadlineReached());
    }
  }

  private void checkForStall() {
    stalls.check(clock.instant()).map(SchedulerEvent.ProcessStalled::new).ifPresent(next::add);
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return scheduler.nextDeadline();
  }

  @Override
  public void deadlineReached(Instant now) {
    handle(new SchedulerEvent.DeadlineReached());
  }

  @Override
  public boolean mayClaim() {
    // Keep claiming jobs from a temporary store while draining, because no other requester can
    // finish them.
    return config.queue().maxActive() > 0 && !(isDraining && config.durable());
  }

  /** Stops claiming waiting jobs and taking over from dead requesters. Idempotent. */
  void drain() {
    if (!isDraining) {
      isDraining = true;
      handle(new SchedulerEvent.Drain());
    }
  }

  @Override
  public void report(SchedulerEvent event) {
    post(event);
  }

  @Override
  public void lost() {
    LOG.warn("This peer's lease has expired; other requesters may take over its jobs");
    post(new SchedulerEvent.OwnershipLost());
  }

  @Override
  public void regained() {
    post(new SchedulerEvent.OwnershipRegained());
  }

  /**
   * Executes effects in order. Consecutive history entries for the same job are merged into one
   * write.
   */
  private void carryOut(List<SchedulerEffect> effects) {
    List<SchedulerEffect.Write> writes = new ArrayList<>();
    for (SchedulerEffect effect : effects) {
      if (!writes.isEmpty()
          && !(effect instanceof SchedulerEffect.Write it
              && it.event().job().equals(writes.getFirst().event().job()))) {
        writer.write(writes);
        writes = new ArrayList<>();
      }
      if (effect instanceof SchedulerEffect.Write write) {
        writes.add(write);
      } else {
        carryOut(effect);
      }
    }
    if (!writes.isEmpty()) {
      writer.write(writes);
    }
  }

  /** Executes one effect. An exception fails at most the job that the effect belongs to. */
  private void carryOut(SchedulerEffect effect) {
    try {
      perform(effect);
    } catch (RuntimeException defect) {
      if (effect instanceof SchedulerEffect.AttemptEffect failed) {
        String name = effect.getClass().getSimpleName();
        next.add(new SchedulerEvent.EffectFailed(failed.attempt().job(), name, defect));
      } else {
        LOG.error("A scheduler effect failed: {}", effect, defect);
        listeners.invariantBroken("a scheduler effect failed: " + defect);
      }
    }
  }

  private void perform(SchedulerEffect effect) {
    switch (effect) {
      case SchedulerEffect.Write write -> writer.write(List.of(write));
      case SchedulerEffect.Enqueue(var entry) -> routed(entry.job(), effect);
      case SchedulerEffect.Admit(JobId job, var claim) -> routed(job, claim);
      case SchedulerEffect.Claim claim -> store.claim(claim);
      case SchedulerEffect.GiveBack it -> {
        writer.giveBack(it);
        listeners.notifyEach(each -> each.jobReturned(it.job()));
      }
      case SchedulerEffect.Notify(JobEvent event) -> notify(event);
      case SchedulerEffect.ToNetwork message -> network.send(message);
      case SchedulerEffect.Rejected(JobId job) -> routed(job, effect);
      case SchedulerEffect.EntryDropped _ -> listeners.eventDropped(Dropped.HISTORY);
      case SchedulerEffect.Resumed it when it.isClaim() ->
          listeners.notifyEach(each -> each.jobClaimed(it.history()));
      case SchedulerEffect.Resumed it ->
          listeners.notifyEach(each -> each.jobResumed(it.history()));
      case SchedulerEffect.Faulted it when DamagedDataException.isCauseOf(it.fault()) ->
          LOG.error("Job {} failed because its stored data is damaged", it.job());
      case SchedulerEffect.Faulted(JobId job, String on, RuntimeException defect) -> {
        LOG.error("Job {} failed because of an internal error while handling {}", job, on, defect);
        listeners.invariantBroken("job " + job + " failed: " + defect);
      }
      case SchedulerEffect.ReadHistories request -> read(request, () -> histories(request));
    }
  }

  private void notify(JobEvent event) {
    watches.notify(event);
    listeners.notifyEach(each -> each.jobEvent(event));
  }

  /** Reads from the store on a separate thread, because the read may block. */
  private void read(SchedulerEffect request, Supplier<SchedulerEvent> reading) {
    Thread.ofVirtual()
        .name("grapevine-store-reader")
        .start(
            () -> {
              SchedulerEvent answer = new SchedulerEvent.ReadFailed(request);
              try {
                answer = reading.get();
              } catch (RuntimeException | VirtualMachineError failure) {
                LOG.debug("Could not read from the store; the scheduler will retry", failure);
              }
              post(answer);
            });
  }

  private SchedulerEvent histories(SchedulerEffect.ReadHistories request) {
    Set<JobId> jobs = request.jobs();
    if (!store.health().works()) {
      return new SchedulerEvent.ReadFailed(request);
    }
    Map<JobId, List<JobEvent>> found = new LinkedHashMap<>();
    for (List<JobEvent> history : store.unfinished(jobs::contains)) {
      found.put(history.getFirst().job(), history);
    }
    for (JobId job : jobs) {
      List<JobEvent> history = found.containsKey(job) ? List.of() : historyIfIntact(job);
      // Include only finished jobs. If the store did not list an unfinished job above, another
      // requester owns it.
      if (!history.isEmpty() && history.getLast() instanceof JobEvent.Concluded) {
        found.put(job, history);
      }
    }
    return new SchedulerEvent.HistoriesRead(jobs, found);
  }

  /**
   * Returns a job's history, or an empty list if it is damaged, so that it does not hold up other
   * jobs.
   */
  private List<JobEvent> historyIfIntact(JobId job) {
    try {
      return store.history(job);
    } catch (RuntimeException failure) {
      if (DamagedDataException.isCauseOf(failure)) {
        return List.of();
      }
      throw failure;
    }
  }
}
