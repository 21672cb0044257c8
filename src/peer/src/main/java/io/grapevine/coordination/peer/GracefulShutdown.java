package io.grapevine.coordination.peer;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.loop.EventLoop;
import io.grapevine.coordination.loop.EventPriority;
import io.grapevine.coordination.store.JobPage;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.worker.WorkerEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drains a peer before it stops, in two phases that share the drain limit. First, the local worker
 * finishes its running jobs. The requester keeps operating during this phase, because those
 * handlers may submit jobs and wait for other workers. Then the requester stops awarding jobs, and
 * waits for the running ones to finish.
 *
 * <p>When the limit is reached, unfinished jobs stay in the store for the next start or for another
 * requester, and their remote workers keep running. Jobs running on the local worker are handed
 * back to their requesters. If the store is not durable, unfinished jobs are cancelled.
 */
final class GracefulShutdown {
  private static final Logger LOG = LoggerFactory.getLogger(GracefulShutdown.class);

  /** Maximum time to wait for the final history entries to be written and messages to be sent. */
  private static final Duration SENDING_LIMIT = Duration.ofSeconds(2);

  /**
   * Maximum number of recent jobs to scan for waiting jobs to cancel. Older jobs are simply
   * discarded with the temporary store.
   */
  private static final int MAX_CANCELLED = 1_000;

  private static final String STOPPED =
      "The peer that accepted this job was stopped, and its store was temporary.";

  private final PeerComponents components;
  private final EventLoop loop;
  private final SchedulerDriver scheduler;
  private final WorkerDriver worker;
  private final JobWatches watches;
  private final AtomicBoolean started = new AtomicBoolean();
  private final CountDownLatch idle = new CountDownLatch(1);
  private final CountDownLatch idleOrHurried = new CountDownLatch(1);
  private final CountDownLatch finished = new CountDownLatch(1);
  private final Set<CountDownLatch> waits = ConcurrentHashMap.newKeySet();

  GracefulShutdown(
      PeerComponents components,
      EventLoop loop,
      SchedulerDriver scheduler,
      WorkerDriver worker,
      JobWatches watches) {
    this.components = components;
    this.loop = loop;
    this.scheduler = scheduler;
    this.worker = worker;
    this.watches = watches;
  }

  /** Drains the peer. Only the first call does the work, and later calls wait for it to finish. */
  void drain() throws InterruptedException {
    if (!started.compareAndSet(false, true)) {
      finished.await(limit().plus(SENDING_LIMIT.multipliedBy(3)).toNanos(), TimeUnit.NANOSECONDS);
      return;
    }
    try {
      loop.post(EventPriority.COMMANDS, () -> worker.handle(new WorkerEvent.DrainRequested()));
      if (!idleOrHurried.await(limit().toNanos(), TimeUnit.NANOSECONDS) || idle.getCount() > 0) {
        stopWork();
      }
    } finally {
      finished.countDown();
      waits.forEach(CountDownLatch::countDown);
    }
  }

  /** Whether the drain has ended. */
  boolean isOver() {
    return finished.getCount() == 0;
  }

  /** Waits for the latch, but returns early if the timeout elapses or the drain completes. */
  void awaitUnlessOver(CountDownLatch latch, Duration limit) throws InterruptedException {
    waits.add(latch);
    try {
      var _ = isOver() || latch.await(limit.toNanos(), TimeUnit.NANOSECONDS);
    } finally {
      waits.remove(latch);
    }
  }

  /**
   * Starts the second drain phase once the worker is idle, and completes the drain once the
   * requester is idle too. Called on the loop thread after each iteration.
   */
  void checkIdle() {
    if (worker.isDrained()) {
      scheduler.drain();
      if (scheduler.load().unfinished() == 0 && scheduler.load().unwritten() == 0) {
        idle.countDown();
        idleOrHurried.countDown();
      }
    }
  }

  /** Stops waiting for running jobs, as if the drain limit had been reached. */
  void hurry() {
    idleOrHurried.countDown();
  }

  private void stopWork() throws InterruptedException {
    boolean hasRuns = worker.load().running() > 0;
    LOG.warn(
        "Peer {} is stopping with {} unfinished jobs and {} running attempts",
        components.network().self(),
        scheduler.load().unfinished(),
        worker.load().running());
    if (!components.store().isDurable()) {
      cancelWaitingJobs();
    }
    loop.post(
        EventPriority.COMMANDS,
        () -> {
          scheduler.drain();
          worker.handle(new WorkerEvent.StopRequested());
          if (!components.store().isDurable()) {
            scheduler.handle(new SchedulerEvent.CancelAll(STOPPED));
          }
        });
    // Wait for the local scheduler to record that its jobs were handed back. Otherwise those
    // attempts would count as lost.
    CountDownLatch sent = hasRuns ? idle : new CountDownLatch(1);
    if (!hasRuns) {
      loop.post(EventPriority.COMMANDS, sent::countDown);
    }
    sent.await(SENDING_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
  }

  private static List<Job> newestJobs(JobStore store) {
    List<Job> jobs = new ArrayList<>();
    JobId cursor = null;
    do {
      JobPage page =
          store.list(JobQuery.builder(MAX_CANCELLED - jobs.size()).before(cursor).build());
      jobs.addAll(page.jobs());
      cursor = page.next();
    } while (cursor != null && jobs.size() < MAX_CANCELLED);
    return jobs;
  }

  /** Cancels the unclaimed jobs in the store, which the scheduler does not track individually. */
  private void cancelWaitingJobs() throws InterruptedException {
    JobStore store = components.store();
    try {
      Set<JobId> waiting =
          newestJobs(store).stream()
              .filter(job -> job.status() != JobStatus.SCHEDULED && !job.status().isFinal())
              .map(Job::id)
              .filter(id -> !store.isClaimed(id))
              .collect(Collectors.toSet());
      CountDownLatch ended = new CountDownLatch(waiting.size());
      try (var _ =
          watches.addForAll(
              event -> {
                if (event instanceof JobEvent.Concluded && waiting.contains(event.job())) {
                  ended.countDown();
                }
              })) {
        store.requestCancellations(
            waiting.stream().map(id -> new SchedulerEvent.CancelRequested(id, STOPPED)).toList());
        ended.await(SENDING_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
      }
    } catch (StoreAccessException failed) {
      LOG.warn("Could not cancel the waiting jobs: {}", failed.getMessage());
    }
  }

  private Duration limit() {
    return components.bounds().drainLimit();
  }
}
