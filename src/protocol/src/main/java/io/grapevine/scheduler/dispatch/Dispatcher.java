package io.grapevine.scheduler.dispatch;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.AwardToken;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.Grant;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.dispatch.Matching.Choice;
import io.grapevine.scheduler.market.KnownWorker;
import io.grapevine.scheduler.market.Market;
import io.grapevine.scheduler.market.Slot;
import io.grapevine.scheduler.market.WaitingJob;
import io.grapevine.scheduler.market.WorkerRegistry;
import io.grapevine.scheduler.queue.FairQueue;
import io.grapevine.scheduler.queue.JobQueue;
import io.grapevine.scheduler.queue.KindQueue;
import io.grapevine.scheduler.queue.Lanes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Assigns waiting jobs to free slots.
 *
 * <p>There is no auction for each job. An offer requests capacity for all waiting jobs of one
 * {@link Kind}, which is a work type with its requirements. The slots that workers bid are added to
 * the {@link WorkerRegistry} of that kind, and a slot returns there when its job has finished. So a
 * steady stream of jobs needs hardly any gossip.
 *
 * <p>Whenever a job arrives or a slot appears, {@link #dispatch} makes one pass. It takes the next
 * job in the order of the {@link FairQueue} and lets {@link Matching} choose a worker. If there is
 * none, it skips that job's whole {@link KindQueue} for the rest of the pass, which avoids
 * head-of-line blocking and keeps a pass short however many jobs are waiting. At the end, each kind
 * that still has unserved jobs gets an offer if one is due (see {@link OfferPlanner}).
 *
 * <p>Most waiting jobs are in the store, and a {@link Lane} represents them in the queue. For a
 * lane, the pass chooses a worker and a count, and at its end one claim carries all these {@link
 * Grant}s to the store.
 *
 * <p>For example, 100 scrapes and one job that needs a GPU are waiting, and two workers have bid
 * four slots each for scrapes. The pass awards eight scrapes and skips the other 92 at once. The
 * GPU job finds no slot and triggers a separate offer. From then on, each result frees a slot for
 * the next scrape.
 */
public final class Dispatcher {

  private final PeerId self;
  private final Market market;
  private final OfferPlanner offers;
  private final JobQueue queue;
  private final FairQueue fairQueue;

  private final Backlog backlog;
  private final Matching matching;
  private final Function<JobId, WaitingJob> jobs;
  private final BiConsumer<JobId, Grant> awarder;
  private final RandomGenerator random;

  /** The lanes that received grants in the current pass. */
  private final Set<Lane> granted = new LinkedHashSet<>();

  /** When the next pass is due if no event triggers one; {@code Instant.MAX} if none is needed. */
  private Instant dueAt = Instant.MAX;

  private boolean isDue;

  public Dispatcher(
      PeerId self,
      Market market,
      OfferPlanner offers,
      JobQueue queue,
      Backlog backlog,
      Matching matching,
      Function<JobId, WaitingJob> jobs,
      BiConsumer<JobId, Grant> awarder,
      RandomGenerator random) {
    this.self = self;
    this.market = market;
    this.offers = offers;
    this.queue = queue;
    this.fairQueue = queue.fairQueue();
    this.backlog = backlog;
    this.matching = matching;
    this.jobs = jobs;
    this.awarder = awarder;
    this.random = random;
  }

  /** Requests a new pass, because a job has started waiting or a slot may have become free. */
  public void changed() {
    isDue = true;
  }

  public Optional<Instant> nextDeadline() {
    return Optional.of(dueAt).filter(Instant.MAX::isAfter);
  }

  /**
   * Awards every job for which there is a suitable slot, and publishes offers for the remaining
   * jobs.
   */
  public void dispatch(Instant now) {
    if (!isDue && now.isBefore(dueAt)) {
      return;
    }
    isDue = false;
    matching.begin();
    Map<Kind, JobId> unserved = new LinkedHashMap<>();
    Set<Kind> rivals = new LinkedHashSet<>();
    for (Kind kind : offers.beginPass(backlog.openClaims(), now)) {
      // A kind that cannot start any job now does not compete with the others, so it is served
      // separately.
      if (market.free(kind, now) > 0 || market.startBudgets().hasRateLimit(kind.type())) {
        rivals.add(kind);
      } else {
        serve(new LinkedHashSet<>(Set.of(kind)), unserved, now);
      }
    }
    serve(rivals, unserved, now);
    fairQueue.release();
    List.copyOf(granted).forEach(lane -> claim(lane, true, now));
    dueAt = min(matching.recheckAt(), offers.endPass(unserved, now));
  }

  /**
   * Dispatches the jobs of the given kinds in queue order.
   *
   * @param unserved the map that receives the first job of each kind that found no slot
   */
  private void serve(Set<Kind> kinds, Map<Kind, JobId> unserved, Instant now) {
    Set<Kind> claiming = new LinkedHashSet<>();
    Set<WorkType> stopped = new LinkedHashSet<>();
    for (var next = fairQueue.next(kinds); next.isPresent(); next = fairQueue.next(kinds)) {
      JobId id = next.get();
      WaitingJob job = jobs.apply(id);
      Kind kind = fairQueue.queueOf(id).orElseThrow().kind();
      boolean hasRateLimit = market.startBudgets().of(job.spec()).hasRateLimit();
      boolean isBehind = claiming.contains(kind) || stopped.contains(kind.type());
      if (!market.isAllowed(job)) {

        stopped.add(kind.type());
      } else if (job instanceof Lane lane && lane.remainingClaimSize() == 0) {
        // Jobs behind this lane must wait until the store has answered the lane's claim.
        claiming.add(kind);
      } else if (!isBehind && queue.mayStart(id, job.spec())) {
        // If an earlier job found no slot, do not let workers hold later jobs. Those would take
        // every slot that becomes free, and starve the earlier job.
        if (start(id, job, !unserved.containsKey(kind), now)) {
          continue;
        }
        unserved.putIfAbsent(kind, id);
      }
      if (job instanceof Lane) {
        fairQueue.passOver(id);
      } else {
        fairQueue.queueOf(id).ifPresent(fairQueue::skip);
      }
      boolean isUnserved = id.equals(unserved.get(kind));
      // Hold back the remaining jobs of this work type. Otherwise whichever jobs get their bids or
      // claims first would use up the rate limit, regardless of queue order.
      if (hasRateLimit
          && (claiming.contains(kind) || (isUnserved && offers.awaitsAnswers(kind, now)))) {
        stopped.add(kind.type());
      }
      if (isUnserved && market.free(kind, now) == 0) {
        kinds.remove(kind);
      }
    }
  }

  /**
   * Assigns a worker to a job, or to the first jobs of a lane. Returns false if the job or lane has
   * to wait.
   */
  private boolean start(JobId id, WaitingJob job, boolean mayBeHeld, Instant now) {
    Choice choice =
        job instanceof Lane lane && !backlog.mayClaim(lane)
            ? null
            : choose(id, job, mayBeHeld, now).orElse(null);
    if (choice != null && job instanceof Lane lane) {
      grantTo(lane, choice, now);
    } else if (choice != null) {
      awarder.accept(id, grant(job, choice, 1, now).getFirst());
    }
    return choice != null;
  }

  /**
   * Grants a lane one free slot at a time. Credit for held jobs is divided evenly among lanes and
   * workers.
   */
  private void grantTo(Lane lane, Choice choice, Instant now) {
    KnownWorker worker = choice.worker();
    Kind kind = Kind.of(lane.spec());
    WorkerRegistry registry = market.registry(kind);
    int even =
        Math.min(
            fairQueue.partOf(kind, worker.holds(lane.spec())),
            lane.waiting() / registry.workers().size());
    int maxCount = Math.min(lane.remainingClaimSize(), queue.remainingActiveCapacity(lane.spec()));
    int count = worker.free(now) > 0 ? 1 : Math.clamp(even, 1, maxCount);
    while (count > 1
        && !matching.isHeldInTime(lane, worker, count, registry, fairQueue.size(kind), now)) {
      count /= 2;
    }
    backlog.granted(lane, grant(lane, choice, count, now));
    market.startBudgets().started(lane.spec(), count);
    granted.add(lane);
    // The worker is throttled, so claim the jobs without awarding them. Unlike the store, the
    // scheduler can space out their starts.
    if (registry.throttle().isLimited(worker.id(), now)) {
      claim(lane, false, now);
    }
  }

  private void claim(Lane lane, boolean awards, Instant now) {
    long largest =
        market
            .registry(Kind.of(lane.spec()))
            .present(lane.spec(), now)
            .mapToLong(KnownWorker::maxPayloadSize)
            .max()
            .orElse(Long.MAX_VALUE);
    long limit = lane.isSplitBy(largest) ? largest : Long.MAX_VALUE;
    granted.remove(lane);
    backlog.claim(
        lane,
        new SchedulerEffect.Claim(
            lane.number, self, lane.spec(), List.copyOf(lane.grants), awards, limit));
  }

  /** Releases a grant that the store did not use for any job in the claim. */
  public void release(SchedulerEffect.Claim claim, Grant grant, Instant now) {
    market.registry(Kind.of(claim.sample())).release(grant, now);
    market.startBudgets().started(claim.sample(), -1);
  }

  /**
   * Returns the claim for a new job, if a slot is available and no other job competes for that slot
   * or for a rate limit. Otherwise returns null.
   */
  public SchedulerEffect.@Nullable Claim claimIfAlone(JobSpec job, Instant now) {
    boolean isAlone =
        market.waiting(job) == 0
            && !market.startBudgets().of(job).hasRateLimit()
            && !backlog.hasJobsAhead(job)
            && !market.registry(Kind.of(job)).throttle().isAnyLimited(now);
    Grant grant = isAlone ? grantOutOfTurn(() -> job, now).orElse(null) : null;
    if (grant == null) {
      return null;
    }
    market.startBudgets().started(job, 1);
    return new SchedulerEffect.Claim(
        Lanes.of(job), self, job, List.of(grant), true, Long.MAX_VALUE);
  }

  /**
   * Returns a grant for a job that bypasses the queue order; empty if no worker should get it now.
   */
  public Optional<Grant> grantOutOfTurn(WaitingJob job, Instant now) {
    JobId id = job.spec().id();
    return market.isAllowed(job) && queue.mayStart(id, job.spec())
        ? choose(id, job, true, now).map(choice -> grant(job, choice, 1, now).getFirst())
        : Optional.empty();
  }

  private List<Grant> grant(WaitingJob job, Choice choice, int count, Instant now) {
    KnownWorker worker = choice.worker();
    WorkerRegistry registry = market.registry(Kind.of(job.spec()));
    boolean isFree = worker.free(now) > 0;
    // Jobs that the worker already holds may take a slot that appears to be free.
    boolean mayWait = mayBeHeld(job) && worker.isCrowded(job.spec());
    List<ScoredBid> bids =
        isFree
            ? bids(job, registry, worker, now)
            : List.of(worker.scored(true, registry.usualSeconds(), now));
    if (registry.quarantine().isInQuarantine(worker, job, now)) {
      worker.reliability().beginTrial(now);
    }
    List<Grant> grants = new ArrayList<>();
    while (grants.size() < count) {
      AwardToken token = AwardToken.draw(random);
      Slot slot = worker.take(token);
      registry.started(worker.id(), token, now);
      grants.add(
          new Grant(
              now,
              worker.id(),
              slot.reservation(),
              token,
              slot.origin(),
              bids,
              !isFree || (mayWait && slot.mayHold(job.spec())),
              worker.maxPayloadSize(),
              choice.reason()));
    }
    return grants;
  }

  private boolean mayBeHeld(WaitingJob job) {
    return job.mayBeHeld() && !market.startBudgets().of(job.spec()).hasRateLimit();
  }

  private Optional<Choice> choose(JobId id, WaitingJob job, boolean mayHold, Instant now) {
    Kind kind = Kind.of(job.spec());
    WorkerRegistry registry = market.registry(kind);
    int waiting = Math.max(1, fairQueue.size(kind));
    if (registry.offers().isRefreshDue(now) && market.free(kind, now) > 0) {
      offers.publish(job.spec(), waiting, id, now);
    }
    return matching
        .choose(job, registry, waiting, registry.offers().openSince(), now)
        .or(
            () ->
                mayHold && mayBeHeld(job)
                    ? matching.chooseHolder(job, registry, waiting, now)
                    : Optional.empty());
  }

  /**
   * Returns a snapshot of the workers considered for an award: the chosen one first, then the
   * others by expected completion time.
   */
  private List<ScoredBid> bids(
      WaitingJob job, WorkerRegistry registry, KnownWorker chosen, Instant now) {
    Set<KnownWorker> eligible = new LinkedHashSet<>(matching.eligible(job, registry, now));
    double usual = registry.usualSeconds();
    List<ScoredBid> bids = new ArrayList<>();
    bids.add(chosen.scored(true, usual, now));
    registry.workers().stream()
        .filter(worker -> worker != chosen && worker.isPresent(now))
        .map(worker -> worker.scored(eligible.contains(worker), usual, now))
        .sorted(
            Comparator.comparing(
                ScoredBid::expectedIn, Comparator.nullsLast(Comparator.naturalOrder())))
        .limit(Job.MAX_BIDS - 1)
        .forEach(bids::add);
    return bids;
  }
}
