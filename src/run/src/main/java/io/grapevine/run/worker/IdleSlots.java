package io.grapevine.run.worker;

import io.grapevine.job.Client;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.sandbox.SandboxLevel;
import io.grapevine.work.JobContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

/**
 * The slots that wait for the next item of their sweep, be it in the same share or in the next one.
 * Safe for use by many threads.
 *
 * <p>An idle slot holds a workspace, processors and GPUs that the matching counts as free. So a run
 * that finds no slot of its kind {@linkplain #clear clears} all before it takes its own.
 */
final class IdleSlots implements AutoCloseable {
  /** A slot waits at least this long, and at most twice as long. */
  private static final Duration IDLE_MAX = Duration.ofSeconds(1);

  /** All that a slot, its sandbox and its trees depend on. Items of one kind can share a slot. */
  record Kind(
      PeerId requester,
      Optional<Client> submitter,
      Optional<String> project,
      Optional<String> path,
      Optional<BlobId> files,
      List<BlobId> with,
      Optional<BlobId> caches,
      Requirements requirements,
      OptionalInt cpus,
      OptionalInt items,
      Lending.Terms terms,
      Optional<SandboxLevel> level) {
    /** Empty for a job that needs a slot for itself. */
    static Optional<Kind> of(JobContext job, RunPayload payload, Lending lending) {
      if (!CommandSlot.isForItemShell(job, payload)) {
        return Optional.empty();
      }
      return Optional.of(
          new Kind(
              job.requester(),
              job.submitter(),
              payload.project(),
              payload.path(),
              payload.files(),
              payload.with(),
              payload.caches(),
              payload.requirements(),
              payload.cpus(),
              payload.items(),
              lending.terms(),
              lending.level()));
    }
  }

  /** A slot with the trees that its items have. */
  record Idle(Kind kind, CommandSlot slot, ProjectTrees trees, long sinceNanos) {}

  private final ScheduledExecutorService timer;

  /** Held while slots close, so that {@link #clear} returns only when their workspaces are free. */
  private final ReentrantLock closing = new ReentrantLock();

  // Guarded by this.
  private final List<Idle> idle = new ArrayList<>();
  private boolean isExpiryDue;
  private boolean isClosed;

  /**
   * @param timer must run until this is closed
   */
  IdleSlots(ScheduledExecutorService timer) {
    this.timer = timer;
  }

  /** The slot of this kind that was used last, so that those which are too many expire. */
  synchronized Optional<Idle> take(Kind kind) {
    for (int i = idle.size() - 1; i >= 0; i--) {
      if (idle.get(i).kind().equals(kind)) {
        return Optional.of(idle.remove(i));
      }
    }
    return Optional.empty();
  }

  /** Keeps a slot and its trees. If it returns false, the caller has to close them. */
  synchronized boolean offer(Kind kind, CommandSlot slot, ProjectTrees trees) {
    if (!isClosed) {
      idle.add(new Idle(kind, slot, trees, System.nanoTime()));
      scheduleExpiry();
    }
    return !isClosed;
  }

  private synchronized void scheduleExpiry() {
    if (!isExpiryDue && !isClosed && !idle.isEmpty()) {
      isExpiryDue = true;
      Future<?> _ = timer.schedule(this::expire, IDLE_MAX.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private void expire() {
    try {
      closeAll(it -> System.nanoTime() - it.sinceNanos() >= IDLE_MAX.toNanos());
    } finally {
      synchronized (this) {
        isExpiryDue = false;
        scheduleExpiry();
      }
    }
  }

  /** Closes all idle slots, which takes some milliseconds for each. */
  void clear() {
    closeAll(_ -> true);
  }

  private void closeAll(Predicate<Idle> condition) {
    // An interrupt would keep the folders from being deleted.
    boolean isInterrupted = Thread.interrupted();
    closing.lock();
    try {
      for (Idle chosen : remove(condition)) {
        chosen.slot().close();
        chosen.trees().close();
      }
    } finally {
      closing.unlock();
      if (isInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private synchronized List<Idle> remove(Predicate<Idle> condition) {
    List<Idle> chosen = idle.stream().filter(condition).toList();
    idle.removeAll(chosen);
    return chosen;
  }

  /** Closes the idle slots, and takes no more. */
  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
    }
    clear();
  }
}
