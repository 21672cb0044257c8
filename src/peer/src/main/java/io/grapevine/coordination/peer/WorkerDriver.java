package io.grapevine.coordination.peer;

import io.grapevine.coordination.JobNetwork;
import io.grapevine.coordination.JobRunner;
import io.grapevine.coordination.loop.DeadlineListener;
import io.grapevine.coordination.loop.EventLoop;
import io.grapevine.coordination.loop.EventPriority;
import io.grapevine.coordination.machine.LoadProbe;
import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.monitoring.CoordinationListener.Dropped;
import io.grapevine.coordination.store.ResultStore;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Progress;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.work.RunningCode;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.StoredResult;
import io.grapevine.worker.Worker;
import io.grapevine.worker.WorkerConfig;
import io.grapevine.worker.WorkerEffect;
import io.grapevine.worker.WorkerEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this peer's worker on the loop thread, and executes its effects. If the worker throws, it is
 * replaced with a new instance. Its running attempts are then reported as failed, so that their
 * requesters can use other workers.
 */
final class WorkerDriver implements DeadlineListener, JobRunner.RunListener {
  private static final Logger LOG = LoggerFactory.getLogger(WorkerDriver.class);

  /** Maximum time to wait for stored results to load at startup. */
  private static final Duration RECALL_LIMIT = Duration.ofSeconds(10);

  /** The number of past jobs from which the run time of a work type is estimated. */
  private static final int RUN_TIMES = 20;

  private final PeerId self;
  private final WorkerConfig config;
  private final JobNetwork network;
  private final JobRunner runner;
  private final ResultStore results;
  private final LoadProbe probe;
  private final MonotonicClock clock;
  private final Listeners listeners;
  private final EventLoop loop;
  private final RandomGenerator random;
  private final Map<Assignment, WorkType> runs = new HashMap<>();

  /** The slot limit that each handler last reported. */
  private final Map<WorkType, Integer> slotLimits = new HashMap<>();

  private final Predicate<WorkType> isNominal;
  private Worker worker;
  private boolean draining;

  /** The available disk space, in bytes, that was last reported to the worker. */
  private long availableDiskSpace = Long.MAX_VALUE;

  private volatile Load latestLoad;

  WorkerDriver(PeerComponents components, Listeners listeners, EventLoop loop) {
    this.network = components.network();
    this.self = components.network().self();
    this.config = components.worker();
    this.runner = components.runner();
    this.results = components.results();
    this.probe = components.probe();
    this.clock = components.clock();
    this.listeners = listeners;
    this.loop = loop;
    this.random = components.random();
    this.worker = new Worker(self, config, random);
    this.isNominal = components.catalog()::hasNominalConcurrency;
    this.latestLoad = worker.load(0, 0, isNominal);
  }

  /**
   * Loads the results that an earlier process left on disk. This blocks, because until they are
   * loaded the worker would report those attempts to their requesters as unknown.
   */
  void recoverResults() {
    try {
      readStoredResults().get(RECALL_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException fault) {
      LOG.warn("Peer {} could not read its stored results", self, fault);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Loads the run times of earlier jobs, so that bids include a time estimate right after startup.
   */
  void recoverRunTimes(OutcomeLedger ledger) {
    Thread.ofVirtual()
        .name("grapevine-run-times")
        .start(
            () ->
                config
                    .concurrency()
                    .keySet()
                    .forEach(
                        type ->
                            post(new WorkerEvent.RunTimesFound(type, runTimesOf(type, ledger)))));
  }

  private List<Duration> runTimesOf(WorkType type, OutcomeLedger ledger) {
    OutcomeQuery latest =
        new OutcomeQuery(Long.MAX_VALUE, RUN_TIMES, JobStatus.SUCCEEDED, null, self, type, null);
    return ledger.page(latest).outcomes().reversed().stream()
        .map(entry -> entry.outcome().receipt())
        .filter(Objects::nonNull)
        .map(receipt -> receipt.usage().runTime())
        .toList();
  }

  private CompletableFuture<Void> readStoredResults() {
    return results
        .recall()
        .thenAccept(
            found -> {
              if (!found.isEmpty()) {
                LOG.info("Peer {} recovered {} unacknowledged results", self, found.size());
                postToAttempts(
                    new WorkerEvent.ResultsFound(
                        found.stream().map(it -> it.shifted(clock.offset().negated())).toList()));
              }
            });
  }

  /** Handles an offer for one of this peer's work types. */
  void onOffer(Offer offer) {
    LoadProbe.Sample sample = probe.sample();
    Readiness readiness =
        runner.readiness(offer.type(), new Requirements(offer.requirements(), List.of()));
    withdrawIfUnable(offer.type());
    handle(new WorkerEvent.OfferReceived(offer, sample.cpu(), sample.memory(), readiness));
  }

  void handle(WorkerEvent event) {
    loop.requireOwnThread();
    draining |= event instanceof WorkerEvent.DrainRequested;
    try {
      if (event instanceof WorkerEvent.AwardReceived award) {
        withdrawIfUnable(award.type());
      }
      if (runner.availableDiskSpace() != availableDiskSpace) {
        availableDiskSpace = runner.availableDiskSpace();
        carryOut(
            worker.handle(new WorkerEvent.DiskSpaceMeasured(availableDiskSpace), clock.instant()));
      }
      carryOut(worker.handle(event, clock.instant()));
    } catch (RuntimeException fault) {
      replaceWorker(event, fault);
    }
    LoadProbe.Sample sample = probe.sample();
    latestLoad = worker.load(sample.cpu(), sample.memory(), isNominal);
  }

  /** Withdraws the bids for a work type if its handler is faulty or has fewer slots than before. */
  private void withdrawIfUnable(WorkType type) {
    if (!config.concurrency().containsKey(type)) {
      return;
    }
    Readiness readiness = runner.readiness(type, Requirements.NONE);
    int limit = readiness.slots() == 0 ? Integer.MAX_VALUE : readiness.slots();
    if (limit < Objects.requireNonNullElse(slotLimits.put(type, limit), limit)
        || readiness.isFault()) {
      handle(new WorkerEvent.BidsWithdrawn(type));
    }
  }

  /** Whether no job is running and no result is waiting to be fetched by a requester. */
  boolean isIdle() {
    return worker.isIdle();
  }

  /** Whether the peer is draining and no job is still running. */
  boolean isDrained() {
    return draining && worker.isDrained();
  }

  /** The load after the latest event. Safe for use by many threads. */
  Load load() {
    return latestLoad;
  }

  /** See {@link Worker#hasJob}. Called on the loop thread. */
  boolean hasJob(JobId job) {
    return worker.hasJob(job);
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return worker.nextDeadline();
  }

  @Override
  public void deadlineReached(Instant now) {
    handle(new WorkerEvent.DeadlineReached());
  }

  @Override
  public void progressed(Assignment assignment, Progress progress) {
    postToAttempts(new WorkerEvent.ProgressMade(assignment, progress));
  }

  @Override
  public void logged(Assignment assignment, String text) {
    network.log(assignment, text);
  }

  /** Posts an event at the same priority as awards, so that a later award cannot overtake it. */
  private void postToAttempts(WorkerEvent event) {
    if (!loop.post(EventPriority.ATTEMPTS, () -> handle(event))) {
      listeners.eventDropped(Dropped.ATTEMPT);
    }
  }

  @Override
  public void completed(Assignment assignment, Content result, Usage usage) {
    ended(assignment, new WorkerEvent.RunCompleted(assignment, result, usage));
  }

  @Override
  public void failed(Assignment assignment, Failure failure) {
    ended(assignment, new WorkerEvent.RunFailed(assignment, failure));
  }

  private void ended(Assignment assignment, WorkerEvent event) {
    loop.post(
        EventPriority.COMMANDS,
        () -> {
          WorkType type = runs.remove(assignment);
          // Recheck readiness first. Otherwise a broken handler's slot would be reused for job
          // after job, failing the whole backlog.
          if (type != null) {
            withdrawIfUnable(type);
          }
          handle(event);
        });
  }

  private void carryOut(List<WorkerEffect> effects) {
    for (WorkerEffect effect : effects) {
      switch (effect) {
        case WorkerEffect.SendBid bid -> {
          network.send(bid);
          listeners.notifyEach(CoordinationListener::bidSent);
        }

        case WorkerEffect.ToRequester message -> network.send(message);
        case WorkerEffect.StartRun start -> start(start);
        case WorkerEffect.StopRun stop -> stop(stop.assignment());
        case WorkerEffect.StorageEffect task -> carryOut(task);
        case WorkerEffect.Report(var report) ->
            listeners.notifyEach(each -> each.workerReport(report));
      }
    }
  }

  private void carryOut(WorkerEffect.StorageEffect task) {
    switch (task) {
      case WorkerEffect.StoreResult(StoredResult about, Content result) -> {
        Assignment assignment = about.assignment();
        var _ =
            results
                .store(about.shifted(clock.offset()), result)
                .whenComplete((stored, fault) -> stored(assignment, fault));
      }
      case WorkerEffect.LoadResult(Assignment assignment) -> {
        var _ =
            results
                .load(assignment)
                .exceptionally(fault -> unreadable(assignment, fault))
                .thenAccept(result -> post(loaded(assignment, result)));
      }
      case WorkerEffect.DeleteResult(Assignment assignment) -> results.forget(assignment);
    }
  }

  private void stored(Assignment assignment, @Nullable Throwable fault) {
    if (fault == null) {
      post(new WorkerEvent.ResultStored(assignment));
    } else {
      LOG.warn("Could not write the result of {} to disk yet: {}", assignment, fault.toString());
      post(new WorkerEvent.ResultNotStored(assignment));
    }
  }

  private static Optional<Content> unreadable(Assignment assignment, Throwable fault) {
    LOG.warn("Could not read the result of {}", assignment, fault);
    return Optional.empty();
  }

  private static WorkerEvent loaded(Assignment assignment, Optional<Content> result) {
    return result.isPresent()
        ? new WorkerEvent.ResultLoaded(assignment, result.get())
        : new WorkerEvent.ResultUnreadable(assignment);
  }

  private void post(WorkerEvent event) {
    loop.post(EventPriority.COMMANDS, () -> handle(event));
  }

  private void start(WorkerEffect.StartRun start) {
    runs.put(start.assignment(), start.type());
    Optional.ofNullable(RunningCode.of(config.attributes()).version())
        .ifPresent(it -> network.runs(start.assignment(), it));
    LOG.debug("Starting attempt {} of type {}", start.assignment(), start.type());
    try {
      runner.start(start, this);
    } catch (RuntimeException refused) {
      LOG.error("attempt {} could not be started", start.assignment(), refused);
      failed(start.assignment(), internalFailure());
    }
  }

  private void stop(Assignment assignment) {
    runs.remove(assignment);
    runner.stop(assignment);
  }

  private void replaceWorker(WorkerEvent event, RuntimeException fault) {
    LOG.error(
        "The worker failed while handling {}; stopping its {} running attempts",
        event,
        runs.size(),
        fault);
    listeners.invariantBroken("the worker failed: " + fault);
    worker = new Worker(self, config, random);
    availableDiskSpace = Long.MAX_VALUE;
    List<Assignment> orphans = List.copyOf(runs.keySet());
    for (Assignment orphan : orphans) {
      stop(orphan);
      network.send(new WorkerEffect.SendFailure(orphan, internalFailure(), true, Duration.ZERO));
    }
    if (draining) {
      worker.handle(new WorkerEvent.DrainRequested(), clock.instant());
    }
    var _ =
        readStoredResults()
            .whenComplete(
                (_, unreadable) -> {
                  if (unreadable != null) {
                    LOG.warn("Peer {} could not read its stored results", self, unreadable);
                  }
                });
  }

  private static Failure internalFailure() {
    return Failure.transientFailure(
        FailureCode.INTERNAL,
        "The worker failed because of a bug in Grapevine. See the worker's log for the cause.");
  }
}
