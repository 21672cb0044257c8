package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Bid;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Offer;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.Requirements;
import io.grapevine.job.ScoredBid;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WaitReason.AwaitedWorker;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Brings waiting jobs and free slots together. It goes through the queue, lets {@link Matching}
 * decide for the first job of each line, and asks for more slots if jobs are left.
 */
final class Dispatcher {
  private final JobQueue queue;
  private final FairQueue lines;
  private final Offers offers;
  private final Matching matching;
  private final Effects effects;
  private final Function<JobId, WaitingJob> jobs;
  private final Awarder awarder;
  private final KindMap<WorkerPool> pools;

  /** Kinds for which an offer was made, and whose jobs have not all got a slot since. */
  private final Set<Kind> asked = new LinkedHashSet<>();

  /** Running jobs that want a second worker. They get slots that no waiting job needs. */
  private final Set<JobId> hedged = new LinkedHashSet<>();

  /** When to look at the queue again if nothing happens; the far future if it is not needed. */
  private Instant dueAt = Instant.MAX;

  private boolean isDue;

  /** Starts a job at the worker that was chosen. */
  @FunctionalInterface
  interface Awarder {

    /**
     * Awards a job, or a share of a batch.
     *
     * @param bids the workers that were considered, this one first
     * @param waiting other jobs for which this worker could hold more slots
     */
    void award(JobId id, KnownWorker worker, List<ScoredBid> bids, int waiting);
  }

  Dispatcher(
      JobQueue queue,
      Offers offers,
      Matching matching,
      Effects effects,
      Function<JobId, WaitingJob> jobs,
      Awarder awarder) {
    this.queue = queue;
    this.lines = queue.lines();
    this.offers = offers;
    this.matching = matching;
    this.effects = effects;
    this.jobs = jobs;
    this.awarder = awarder;
    this.pools = new KindMap<>(kind -> lines.size(kind) > 0);
  }

  /** The workers for a kind of job. */
  WorkerPool pool(Kind kind) {
    return pools.get(kind, WorkerPool::new);
  }

  // What changes

  /** A job waits, or a slot may be free. */
  void changed() {
    isDue = true;
  }

  /** A running job wants a second worker, or does not any more. */
  void hedge(JobId job, boolean isWanted) {
    if (isWanted ? hedged.add(job) : hedged.remove(job)) {
      changed();
    }
  }

  void bidReceived(Bid bid, Instant now) {
    offers
        .answered(bid.offer(), bid.worker())
        .ifPresent(kind -> pool(kind).worker(bid.worker()).received(bid, now));
    changed();
  }

  void refusalReceived(Refusal refusal, Instant now) {
    Optional<Kind> kind = offers.answered(refusal.offer(), refusal.worker());
    if (kind.isPresent() && refusal.reason() == RefusalReason.BUSY) {
      pool(kind.get()).worker(refusal.worker()).busy(now);
    } else if (kind.isPresent()) {
      offers.refused(kind.get(), refusal);
      pool(kind.get()).absent(refusal.worker());
    }
    changed();
  }

  /** Returns the job for which the offer was made. */
  Optional<JobId> published(long offer, int recipients, int subscribers) {
    changed();
    return offers.published(offer, recipients, subscribers);
  }

  /** The last connection with a peer has ended. */
  void disconnected(PeerId peer) {
    pools.values().forEach(pool -> pool.absent(peer));
    offers.forgetRefusals(peer);
    changed();
  }

  // Awards

  Optional<Instant> nextDeadline() {
    return Optional.of(dueAt).filter(Instant.MAX::isAfter);
  }

  /** Awards all jobs for which there is a good slot, and asks for slots for the others. */
  void dispatch(Instant now) {
    if (!isDue && now.isBefore(dueAt)) {
      return;
    }
    isDue = false;
    dueAt = Instant.MAX;
    matching.begin();
    Map<Kind, JobId> unserved = new LinkedHashMap<>();
    lines.release();
    Optional<JobId> next = lines.next();
    while (next.isPresent()) {
      JobId job = next.get();
      Line line = lines.lineOf(job).orElseThrow();
      boolean mayStart = queue.mayStart(job);
      if (!mayStart || !award(job, line.kind(), lines.size(line.kind()), now)) {
        lines.hold(line);
        if (mayStart) {
          unserved.putIfAbsent(line.kind(), job);
        }
      }
      next = lines.next();
    }
    for (JobId job : List.copyOf(hedged)) {
      Kind kind = Kind.of(jobs.apply(job).spec());
      if (lines.size(kind) == 0 && !award(job, kind, 1, now)) {
        unserved.putIfAbsent(kind, job);
      }
    }
    asked.stream()
        .filter(kind -> lines.size(kind) == 0 && !unserved.containsKey(kind))
        .toList()
        .forEach(this::satisfied);
    unserved.forEach((kind, job) -> ask(kind, Math.max(1, lines.size(kind)), job, now));
    dueAt = min(dueAt, matching.lookAgainAt());
  }

  private void satisfied(Kind kind) {
    asked.remove(kind);
    offers.satisfied(kind);
  }

  private boolean award(JobId id, Kind kind, int waiting, Instant now) {
    WorkerPool pool = pool(kind);
    if (offers.isRefreshDue(kind, now)) {
      publish(kind, waiting, id, now);
    }
    Optional<KnownWorker> chosen =
        matching.choose(jobs.apply(id), pool, waiting, offers.openSince(kind), now);
    chosen.ifPresent(worker -> awarder.award(id, worker, bids(pool, worker, now), waiting - 1));
    return chosen.isPresent();
  }

  /** The workers as the decision saw them: the chosen one, then the others by expected time. */
  private static List<ScoredBid> bids(WorkerPool pool, KnownWorker chosen, Instant now) {
    double usual = pool.usualSeconds();
    List<ScoredBid> bids = new ArrayList<>();
    bids.add(chosen.scored(usual, now));
    pool.workers().stream()
        .filter(worker -> worker != chosen && worker.isPresent(now))
        .map(worker -> worker.scored(usual, now))
        .sorted(
            Comparator.comparing(
                ScoredBid::expectedIn, Comparator.nullsLast(Comparator.naturalOrder())))
        .limit(Job.BIDS_MAX - 1)
        .forEach(bids::add);
    return bids;
  }

  private void ask(Kind kind, int count, JobId first, Instant now) {
    if (!now.isBefore(offers.due(kind, count))) {
      publish(kind, count, first, now);
    }
    dueAt = min(dueAt, offers.due(kind, count));
  }

  private void publish(Kind kind, int count, JobId first, Instant now) {
    asked.add(kind);
    Offer offer = offers.ask(kind, count, first, workers(kind, first), now);
    effects.add(new SchedulerEffect.PublishOffer(offer));
  }

  /** The only workers that may have any waiting job of this kind; empty for any. */
  private Set<PeerId> workers(Kind kind, JobId first) {
    Set<PeerId> named = new LinkedHashSet<>(jobs.apply(first).spec().options().workers());
    for (Line line : lines.linesOf(kind)) {
      if (line.workers().isEmpty()) {
        return Set.of();
      }
      named.addAll(line.workers());
    }
    return named.size() > JobOptions.WORKERS_MAX ? Set.of() : named;
  }

  // Questions

  /** Why workers cannot do a job. A bid for smaller payloads or other clients is a refusal, too. */
  List<Refusal> refusals(JobSpec job, Instant now) {
    return Stream.concat(
            present(job, now).filter(one -> !one.accepts(job)).map(one -> refusal(job, one)),
            offers.refusals(Kind.of(job)).stream()
                .filter(one -> job.options().accepts(one.worker())))
        .limit(Job.BIDS_MAX)
        .toList();
  }

  private static Refusal refusal(JobSpec job, KnownWorker worker) {
    if (!worker.isAllowed(job)) {
      return new Refusal(
          0,
          worker.id(),
          RefusalReason.NOT_ALLOWED,
          "this client is not allowed to send work here");
    }
    String detail =
        "the payload has %d bytes, and grapevine.worker.payload-size-max allows %d"
            .formatted(job.payload().size(), worker.payloadSizeMax());
    return new Refusal(0, worker.id(), RefusalReason.UNSUITABLE, detail);
  }

  private Stream<KnownWorker> present(JobSpec job, Instant now) {
    return pool(Kind.of(job)).workers().stream()
        .filter(worker -> worker.isPresent(now) && job.options().accepts(worker.id()));
  }

  /** What the workers for a job said of their limits; empty if one of them has none. */
  List<Refusal> limits(JobSpec job, Instant now) {
    Throttle throttle = pool(Kind.of(job)).throttle();
    List<KnownWorker> able = present(job, now).filter(one -> one.accepts(job)).toList();
    List<Refusal> limits =
        able.stream().flatMap(one -> throttle.reason(one.id(), now).stream()).toList();
    return limits.size() == able.size() ? limits : List.of();
  }

  int recipients(Kind kind) {
    return offers.recipients(kind);
  }

  /** What a job waits for that has no worker. */
  WaitReason waitReason(JobSpec job, Instant now) {
    Kind kind = Kind.of(job);
    double usual = pool(kind).usualSeconds();
    WaitingJob waiting = jobs.apply(job.id());
    List<KnownWorker> able = present(job, now).filter(one -> one.accepts(job)).toList();
    List<KnownWorker> allowed = able.stream().filter(one -> waiting.mayStartAt(one, now)).toList();
    List<KnownWorker> free =
        allowed.stream().filter(one -> !one.isResting(now) && !isBusy(one, now)).toList();
    List<KnownWorker> busy =
        allowed.stream()
            .filter(one -> isBusy(one, now))
            .filter(one -> free.stream().allMatch(other -> isBetter(job, one, other, usual, now)))
            .toList();
    Cause cause;
    if (!lines.has(job.id()) || (allowed.isEmpty() && !able.isEmpty())) {
      cause = Cause.RETRY;
    } else if (!queue.mayStart(job.id())) {
      cause = Cause.REQUESTER_FULL;
    } else if (able.isEmpty()) {
      cause =
          present(job, now).anyMatch(one -> one.isAllowed(job)) ? Cause.TOO_LARGE : Cause.NO_WORKER;
    } else if (busy.isEmpty()) {
      cause = Cause.TURN;
    } else {
      cause = free.isEmpty() ? Cause.BUSY : Cause.BETTER_WORKER;
    }
    List<AwaitedWorker> awaited =
        (busy.isEmpty() ? free : busy)
            .stream()
                .map(one -> new AwaitedWorker(one.id(), one.freeIn(usual, now)))
                .sorted(
                    Comparator.comparing(
                        AwaitedWorker::freeIn, Comparator.nullsLast(Comparator.naturalOrder())))
                .toList();
    return new WaitReason(cause, awaited, refusals(job, now), lines.size(kind));
  }

  private static boolean isBusy(KnownWorker worker, Instant now) {
    return worker.free(now) == 0 && !worker.hasRoom();
  }

  private static boolean isBetter(
      JobSpec job, KnownWorker one, KnownWorker other, double usual, Instant now) {
    Requirements wanted = job.options().requirements();
    return one.expectedSeconds(usual, now) < other.expectedSeconds(usual, now)
        || wanted.score(one.attributes()) > wanted.score(other.attributes());
  }
}
