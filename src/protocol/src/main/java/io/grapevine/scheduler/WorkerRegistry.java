package io.grapevine.scheduler;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AwardToken;
import io.grapevine.job.JobSpec;
import io.grapevine.job.RunTimes;
import io.grapevine.job.message.Sample;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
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
final class WorkerRegistry {
  /** The maximum number of known workers. Beyond it, the one that was added first is evicted. */
  static final int MAX_WORKERS = 1_024;

  private final StalledTrees stalledTrees = new StalledTrees();
  private final Map<PeerId, KnownWorker> workers = new BoundedMap<>(MAX_WORKERS);

  /** The run times as they would have been at a worker of usual speed. */
  private final RunTimes runTimes = new RunTimes();

  private final QuarantinePolicy quarantine = new QuarantinePolicy(this);
  private final Throttle throttle = new Throttle();
  private final Offers offers = new Offers();

  private @Nullable Stopwatch latest;
  private Instant deliveredAt = Instant.EPOCH;

  /** Since when a job has waited for the bid of a better worker than those with a slot. */
  private @Nullable Instant bidAwaitedSince;

  /** The number of jobs in memory that refer to this registry. */
  private int jobs;

  private final Function<PeerId, Reliability> reliabilities;

  WorkerRegistry(Function<PeerId, Reliability> reliabilities) {
    this.reliabilities = reliabilities;
  }

  void countJobs(int change) {
    jobs += change;
  }

  boolean isInUse(Instant now) {
    return jobs > 0 || slots(now) > 0;
  }

  Collection<KnownWorker> workers() {
    return workers.values();
  }

  /** The workers that have been heard lately, and that the job's options allow. */
  Stream<KnownWorker> present(JobSpec job, Instant now) {
    return workers().stream().filter(it -> it.isPresent(now) && job.options().accepts(it.id()));
  }

  QuarantinePolicy quarantine() {
    return quarantine;
  }

  Throttle throttle() {
    return throttle;
  }

  StalledTrees stalledTrees() {
    return stalledTrees;
  }

  Offers offers() {
    return offers;
  }

  KnownWorker worker(PeerId id) {
    return workers.computeIfAbsent(id, _ -> new KnownWorker(id, reliabilities.apply(id)));
  }

  /** Marks a worker as absent, because it has refused this kind of job or has disconnected. */
  void absent(PeerId id, Instant now) {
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
   * An offer asks only this sample, so no job must wait for the bid of another worker. The others
   * are removed once they have no job or slot, which keeps the registry and the time of a decision
   * independent of the size of the network.
   */
  void forgetOutside(Sample sample, Instant now) {
    for (Iterator<KnownWorker> all = workers.values().iterator(); all.hasNext(); ) {
      KnownWorker worker = all.next();
      if (!sample.includes(worker.id())) {
        worker.forgetRoom();
        if (!worker.isPresent(now)) {
          all.remove();
        }
      }
    }
  }

  /** The number of slots that workers hold for this requester or that run its jobs. */
  int slots(Instant now) {
    return workers.values().stream().mapToInt(one -> one.free(now) + one.running()).sum();
  }

  /** Expected seconds of such a job at a usual worker; 0 if nothing is known. */
  double usualSeconds() {
    return runTimes.expected() > 0
        ? runTimes.expected()
        : workers.values().stream()
            .mapToDouble(KnownWorker::saidSeconds)
            .filter(seconds -> seconds > 0)
            .min()
            .orElse(0);
  }

  /** The largest overrun among the runs that have begun since the latest success of this kind. */
  double overrun(double usual, Instant now) {
    return workers().stream()
        .mapToDouble(it -> it.overrunSince(deliveredAt, usual, now))
        .max()
        .orElse(0);
  }

  /**
   * Notes that a job waits for a bid, and returns when the first such wait since the last award
   * began.
   */
  Instant awaitBid(Instant now) {
    if (bidAwaitedSince == null) {
      bidAwaitedSince = now;
    }
    return bidAwaitedSince;
  }

  /** Records that an attempt started at the given time, and starts its stopwatch. */
  void started(PeerId id, AwardToken award, Instant at) {
    KnownWorker worker = worker(id);
    Stopwatch stopwatch = new Stopwatch(worker.speed(), at);
    if (latest != null) {
      stopwatch.follows(latest);
    }
    latest = stopwatch;
    bidAwaitedSince = null;
    worker.started(award, stopwatch);
  }

  /** Takes back credit that no job has used. */
  void release(Grant grant, Instant now) {
    Slot slot = new Slot(grant.reservation(), grant.slot());
    Optional.ofNullable(worker(grant.worker()).ended(grant.token(), slot, Duration.ZERO, now))
        .ifPresent(Stopwatch::close);
    worker(grant.worker()).reliability().allowTrial();
  }

  /**
   * Frees the slot of an attempt whose result waits at its worker. Usually such an attempt keeps
   * its slot, so that no more results pile up. But if it waits for an older tree, that tree may
   * need the slot, and the two would deadlock.
   */
  void releaseSlot(Attempt attempt, Instant now) {
    Optional.ofNullable(
            worker(attempt.worker).ended(attempt.token, attempt.slot, Duration.ZERO, now))
        .ifPresent(Stopwatch::close);
  }

  /** An attempt is over, or has left this scheduler. */
  void ended(Attempt attempt, Instant now) {
    KnownWorker worker = worker(attempt.worker);
    Stopwatch stopwatch = worker.ended(attempt.token, attempt.slot, attempt.slotFor, now);
    // Work that fails often ends early, so its time says nothing of the worker.
    if (attempt.end == AttemptEnd.SUCCEEDED) {
      worker.succeeded(stopwatch, now);
      if (stopwatch != null) {
        learn(worker, stopwatch, now);
      }
    } else if (attempt.end == AttemptEnd.NOT_BEGUN || attempt.end == AttemptEnd.HANDED_BACK) {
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
