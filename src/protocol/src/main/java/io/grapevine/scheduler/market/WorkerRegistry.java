package io.grapevine.scheduler.market;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AwardToken;
import io.grapevine.job.JobSpec;
import io.grapevine.job.RunTimes;
import io.grapevine.job.message.Sample;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.scheduler.Grant;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The known workers for one kind of job. */
public final class WorkerRegistry {
  /** The maximum number of known workers. Beyond it, the one that was added first is evicted. */
  static final int MAX_WORKERS = 1_024;

  private final StalledTrees stalledTrees = new StalledTrees();
  private final Map<PeerId, KnownWorker> workers = new BoundedMap<>(MAX_WORKERS);

  /** Recent run times, normalized to a worker of typical speed. */
  private final RunTimes runTimes = new RunTimes();

  private final QuarantinePolicy quarantine = new QuarantinePolicy(this);
  private final Throttle throttle = new Throttle();
  private final Offers offers = new Offers();

  private @Nullable Stopwatch latest;
  private Instant deliveredAt = Instant.EPOCH;

  /**
   * When a job started waiting for a bid from a better worker than those with a free slot; null if
   * no job is waiting for one.
   */
  private @Nullable Instant bidAwaitedSince;

  /** The number of jobs in memory that refer to this registry. */
  private int jobs;

  private final Function<PeerId, Reliability> reliabilities;

  public WorkerRegistry(Function<PeerId, Reliability> reliabilities) {
    this.reliabilities = reliabilities;
  }

  public void countJobs(int change) {
    jobs += change;
  }

  boolean isInUse(Instant now) {
    return jobs > 0 || slots(now) > 0;
  }

  public Collection<KnownWorker> workers() {
    return workers.values();
  }

  /** Returns the workers that have been active recently and that the job's options allow. */
  public Stream<KnownWorker> present(JobSpec job, Instant now) {
    return workers().stream().filter(it -> it.isPresent(now) && it.isAllowed(job));
  }

  public QuarantinePolicy quarantine() {
    return quarantine;
  }

  public Throttle throttle() {
    return throttle;
  }

  public StalledTrees stalledTrees() {
    return stalledTrees;
  }

  public Offers offers() {
    return offers;
  }

  public KnownWorker worker(PeerId id) {
    return workers.computeIfAbsent(id, _ -> new KnownWorker(id, reliabilities.apply(id)));
  }

  /** Marks a worker as absent, because it has refused this kind of job or has disconnected. */
  public void absent(PeerId id, Instant now) {
    offers.forgetRefusal(id);
    KnownWorker worker = workers.get(id);
    if (worker != null) {
      worker.absent(now);
    }
  }

  void disconnected(PeerId id, Instant now) {
    absent(id, now);
    Optional.ofNullable(workers.get(id)).ifPresent(KnownWorker::disconnected);
  }

  /**
   * Stops waiting for bids from workers outside the sample, since they will not respond to the
   * offer. Such workers are removed once they have no job or slot, which keeps the registry size
   * and the matching time independent of the network size.
   */
  public void forgetOutside(Sample sample, Instant now) {
    for (Iterator<KnownWorker> all = workers.values().iterator(); all.hasNext(); ) {
      KnownWorker worker = all.next();
      if (!sample.includes(worker.id())) {
        worker.forgetSpareCapacity();
        if (!worker.isPresent(now)) {
          all.remove();
        }
      }
    }
  }

  /** Returns the number of slots that are reserved for this requester or are running its jobs. */
  public int slots(Instant now) {
    return workers.values().stream().mapToInt(one -> one.free(now) + one.running()).sum();
  }

  /** Returns the expected run time in seconds on a typical worker; 0 if unknown. */
  public double usualSeconds() {
    return runTimes.expected() > 0
        ? runTimes.expected()
        : workers.values().stream()
            .mapToDouble(KnownWorker::reportedSeconds)
            .filter(seconds -> seconds > 0)
            .min()
            .orElse(0);
  }

  /**
   * Returns how many seconds the most overdue worker is behind, by comparing its current runs with
   * its usual run time. Runs that started before the latest successful job of this kind are
   * ignored.
   */
  public double overrun(double usual, Instant now) {
    return workers().stream()
        .mapToDouble(it -> it.overrunSince(deliveredAt, usual, now))
        .max()
        .orElse(0);
  }

  /**
   * Records that a job is waiting for a bid, and returns when the first such wait since the last
   * award started.
   */
  public Instant awaitBid(Instant now) {
    if (bidAwaitedSince == null) {
      bidAwaitedSince = now;
    }
    return bidAwaitedSince;
  }

  /** Records that an attempt started at the given time, and starts its stopwatch. */
  public void started(PeerId id, AwardToken award, Instant at) {
    KnownWorker worker = worker(id);
    Stopwatch stopwatch = new Stopwatch(worker.speed(), at);
    if (latest != null) {
      stopwatch.follows(latest);
    }
    latest = stopwatch;
    bidAwaitedSince = null;
    worker.started(award, stopwatch);
  }

  /** Releases a grant that no job has used. */
  public void release(Grant grant, Instant now) {
    free(grant.worker(), grant.token(), new Slot(grant.reservation(), grant.origin()), now);
    worker(grant.worker()).reliability().allowTrial();
  }

  /**
   * Frees the slot of an attempt whose result is waiting at its worker. Usually such an attempt
   * keeps its slot, so that no more results pile up. But an at-most-once job may wait for an older
   * split job, whose children may need the slot.
   */
  public void releaseSlot(Booking attempt, Instant now) {
    free(attempt.worker(), attempt.token(), attempt.slot(), now);
  }

  private void free(PeerId worker, AwardToken award, Slot slot, Instant now) {
    Optional.ofNullable(worker(worker).ended(award, slot, Duration.ZERO, now))
        .ifPresent(Stopwatch::close);
  }

  /**
   * Records that an attempt has ended, or has been detached from this scheduler.
   *
   * @param end null if it is detached
   * @param slotFor how long its slot is reserved for the next one
   */
  public void ended(Booking attempt, @Nullable AttemptEnd end, Duration slotFor, Instant now) {
    KnownWorker worker = worker(attempt.worker());
    Stopwatch stopwatch = worker.ended(attempt.token(), attempt.slot(), slotFor, now);
    // Only successes update the speed estimate, because failed work often ends early.
    if (end == AttemptEnd.SUCCEEDED) {
      worker.succeeded(stopwatch, now);
      if (stopwatch != null) {
        learn(worker, stopwatch, now);
      }
    } else if (end == AttemptEnd.NOT_BEGUN || end == AttemptEnd.HANDED_BACK) {
      worker.returned();
    }
    if (stopwatch != null) {
      stopwatch.close();
    }
  }

  private void learn(KnownWorker worker, Stopwatch stopwatch, Instant now) {
    deliveredAt = now;
    stopwatch.succeeded(now);
    runTimes.add(stopwatch.seconds(now) / worker.speed().slowness());
    int atOnce = 1 + workers.values().stream().mapToInt(KnownWorker::running).sum();
    for (KnownWorker other : workers.values()) {
      if (other != worker) {
        other.passedOver(stopwatch.seconds(now) / atOnce, worker, runTimes.expected());
      }
    }
  }
}
