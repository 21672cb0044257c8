package io.grapevine.coordination.peer;

import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.CoordinationService.Cancellation;
import io.grapevine.coordination.CoordinationService.Watch;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.loop.EventLoop;
import io.grapevine.coordination.loop.EventPriority;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Gatherers;

/** Lets clients wait until a job's outcome is durable, including after a cancellation. */
final class OutcomeWaits implements AutoCloseable {
  /**
   * Interval for polling all awaited jobs. Polling is needed because the notification may be lost
   * when another requester on the same database finishes the job.
   */
  private static final Duration RECHECK_INTERVAL = Duration.ofMillis(500);

  /** Maximum time that a client waits for a cancelled job's outcome to be written. */
  private static final Duration CANCEL_LIMIT = Duration.ofSeconds(8);

  private static final Duration OTHER_REQUESTER_LIMIT = Duration.ofSeconds(2);

  private final JobStore store;
  private final SchedulerDriver scheduler;
  private final EventLoop loop;
  private final JobWatches watches;
  private final GracefulShutdown shutdown;

  /** Cancellations already queued for the loop thread, tracked to avoid queuing duplicates. */
  private final Set<CancelRequested> cancelling = ConcurrentHashMap.newKeySet();

  private final Set<Waiter> waiters = ConcurrentHashMap.newKeySet();
  private final PeriodicTask poll =
      PeriodicTask.every(RECHECK_INTERVAL, "grapevine-waiters", this::poll);

  private record Waiter(JobId job, Runnable action) {}

  OutcomeWaits(
      JobStore store,
      SchedulerDriver scheduler,
      EventLoop loop,
      JobWatches watches,
      GracefulShutdown shutdown) {
    this.store = store;
    this.scheduler = scheduler;
    this.loop = loop;
    this.watches = watches;
    this.shutdown = shutdown;
  }

  /** See {@link CoordinationService#cancel}. */
  Optional<Cancellation> cancel(JobId id, String reason) {
    CancelRequested request = new CancelRequested(id, reason);
    Optional<Job> job = store.find(id);
    boolean isOpen = job.isPresent() && !job.get().status().isFinal();
    if (isOpen && !(store.isClaimed(id) && cancelHere(request))) {
      cancelElsewhere(request);
    }
    return job.map(found -> new Cancellation(found, found.status().isFinal()));
  }

  /**
   * Cancels a job that the local scheduler does not own. Storing the request is enough to guarantee
   * the cancellation. The brief wait only lets the client see the outcome, which usually follows
   * immediately.
   */
  private void cancelElsewhere(CancelRequested request) {
    store.requestCancellations(List.of(request));
    try {
      var _ = await(request.job(), OTHER_REQUESTER_LIMIT, () -> false);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Cancels a job that the local scheduler owns, and waits until the outcome is durable, because a
   * restart would otherwise run the job again. The request is resent while waiting, because after a
   * takeover the store assigns a job to this peer before the scheduler knows about it.
   *
   * @return false if the job was returned to the store before the request arrived
   */
  private boolean cancelHere(CancelRequested request) {
    // Read the store's health first, so that a fault that clears during the wait is still reported.
    StoreFault fault = store.health().fault();
    try {
      for (long left = fault == null ? CANCEL_LIMIT.dividedBy(RECHECK_INTERVAL) : 1;
          left > 0;
          left--) {
        notifyScheduler(request);
        if (await(request.job(), RECHECK_INTERVAL, () -> false)
            .filter(job -> !isOver(job))
            .isEmpty()) {
          return true;
        }
        if (!store.isClaimed(request.job())) {
          return false;
        }
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
    throw new StoreAccessException(
        fault == null ? scheduler.fault() : fault,
        "the cancellation of job " + request.job() + " is not stored yet",
        null);
  }

  private void notifyScheduler(CancelRequested request) {
    if (cancelling.add(request)) {
      loop.post(
          EventPriority.COMMANDS,
          () -> {
            cancelling.remove(request);
            scheduler.handle(request);
          });
    }
  }

  private static boolean isOver(Job job) {
    return job.status().isFinal();
  }

  /** See {@link CoordinationService#await}. */
  Optional<Job> await(JobId id, Duration limit, BooleanSupplier isAbandoned)
      throws InterruptedException {
    return await(
        List.of(id),
        () -> store.find(id),
        job -> job.isEmpty() || isOver(job.get()),
        limit,
        isAbandoned);
  }

  /** See {@link CoordinationService#awaitAny}. */
  void awaitAny(List<JobId> ids, Duration limit, BooleanSupplier isAbandoned)
      throws InterruptedException {
    var _ =
        await(
            ids,
            () -> store.unfinishedAmong(ids),
            left -> left.size() < ids.size(),
            limit,
            isAbandoned);
  }

  /** Reads a state whenever one of the jobs may have finished, and returns the last one. */
  private <T> T await(
      List<JobId> ids,
      Supplier<T> read,
      Predicate<T> isDone,
      Duration limit,
      BooleanSupplier isAbandoned)
      throws InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    BooleanSupplier mayContinue =
        () -> System.nanoTime() - deadline < 0 && !shutdown.isOver() && !isAbandoned.getAsBoolean();
    while (true) {
      CountDownLatch ended = new CountDownLatch(1);
      // Subscribe before reading, so that an outcome stored between the two steps is not missed.
      List<Watch> ends = ids.stream().map(id -> watchEnd(id, ended::countDown)).toList();
      try {
        T state = read.get();
        if (isDone.test(state) || !mayContinue.getAsBoolean()) {
          return state;
        }
        do {
          long left = Math.min(deadline - System.nanoTime(), RECHECK_INTERVAL.toNanos());
          shutdown.awaitUnlessOver(ended, Duration.ofNanos(left));
        } while (ended.getCount() > 0 && mayContinue.getAsBoolean());
      } finally {
        ends.forEach(Watch::close);
      }
    }
  }

  /** See {@link PeerCoordination#watchEnd}. */
  Watch watchEnd(JobId id, Runnable action) {
    Watch watch =
        watches.add(
            id,
            event -> {
              if (event instanceof JobEvent.Concluded) {
                action.run();
              }
            });
    Waiter waiter = new Waiter(id, action);
    waiters.add(waiter);
    return () -> {
      waiters.remove(waiter);
      watch.close();
    };
  }

  private void poll() {
    for (List<Waiter> page :
        waiters.stream().gather(Gatherers.windowFixed(BulkSubmission.MAX_JOBS)).toList()) {
      Set<JobId> unfinished = store.unfinishedAmong(page.stream().map(Waiter::job).toList());
      page.stream().filter(it -> !unfinished.contains(it.job())).forEach(it -> it.action().run());
    }
  }

  void start() {
    poll.start();
  }

  @Override
  public void close() {
    poll.close();
  }
}
