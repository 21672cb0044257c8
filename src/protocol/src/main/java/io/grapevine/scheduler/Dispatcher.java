package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.AwardToken;
import io.grapevine.job.HeapSizes;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Quarantine;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.SlotOrigin;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.job.selection.OfferAnswer;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.Comparables;
import io.grapevine.limits.WeighedMap;
import io.grapevine.scheduler.Matching.Choice;
import io.grapevine.scheduler.queue.FairQueue;
import io.grapevine.scheduler.queue.JobQueue;
import io.grapevine.scheduler.queue.KindQueue;
import io.grapevine.scheduler.queue.Lanes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Assigns waiting jobs to free slots, and publishes offers when more slots are needed.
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
 * that still has unserved jobs gets an offer if one is due (see {@link Offers}).
 *
 * <p>A pass examines only the kinds that have slots, and the few that are currently allowed to
 * publish offers (see {@link OfferRotation}). Kinds are grouped by how likely they are to get a
 * bid, and take turns only within their group. As a result, thousands of jobs for offline machines
 * do not delay a job for a machine that is online.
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
final class Dispatcher {
  /**
   * The number of registries above which idle ones are evicted. Clients can create any number of
   * kinds.
   */
  static final int MAX_KINDS = 1_000;

  /** The maximum number of registries that are examined for eviction when a new one is added. */
  private static final int MAX_EVICTION_CHECKS = 16;

  /** The maximum number of (worker, work type) pairs whose reliability is tracked. */
  private static final int MAX_RELIABILITIES = 10_000;

  /** The number of most recent offers for which responses are accepted. */
  private static final int MAX_OFFERS = 10_000;

  /** The memory for those offers, which only jobs with many long requirements exhaust. */
  private static final long MAX_OFFER_BYTES = 8L << 20;

  /**
   * The number of ring positions by which the start of the sample moves per second. It circles the
   * ring in about three hours, so every worker is eventually sampled while few new connections are
   * needed: about one every three seconds with 3 000 workers.
   */
  private static final int SAMPLE_DRIFT = 100;

  /**
   * How long a job of a rate-limited type keeps its place at the head of the queue while it waits
   * for responses to its offer.
   */
  private static final Duration ANSWER_TIME = Duration.ofMillis(500);

  /** How long a kind may publish offers while other kinds wait for their turn. */
  private static final Duration TURN_LENGTH = Duration.ofSeconds(1);

  /**
   * The maximum number of kinds in one rotation that may publish offers concurrently. Only kinds
   * without any slot are in a rotation.
   */
  private static final int MAX_ASKING = 32;

  /** Timeout for gossip to confirm that an offer was published. */
  private static final Duration MAX_REPORT_TIME = Duration.ofSeconds(10);

  private final PeerId self;
  private final ToIntFunction<WorkType> capable;
  private final Predicate<Kind> isAnnounced;
  private final JobQueue queue;
  private final FairQueue fairQueue;

  private final Backlog backlog;
  private final StartBudgets startBudgets;
  private final Matching matching;
  private final Effects effects;
  private final Function<JobId, WaitingJob> jobs;
  private final BiConsumer<JobId, Grant> awarder;
  private final RandomGenerator random;

  /** The lanes that received grants in the current pass. */
  private final Set<Lane> granted = new LinkedHashSet<>();

  private final SequencedMap<Kind, WorkerRegistry> registries = new LinkedHashMap<>();
  private final Map<WorkerOfType, Reliability> reliabilities = new BoundedMap<>(MAX_RELIABILITIES);
  private final WeighedMap<Long, Asked> offers =
      new WeighedMap<>(MAX_OFFERS, MAX_OFFER_BYTES, it -> HeapSizes.of(it.kind()));
  private long latestOffer;

  /** The creation time of each offer whose publication gossip has not yet confirmed. */
  private final Map<Long, Instant> unreported = new LinkedHashMap<>();

  private final OfferRotation likely = new OfferRotation(MAX_ASKING, TURN_LENGTH);
  private final OfferRotation possible = new OfferRotation(MAX_ASKING, TURN_LENGTH);
  private final OfferRotation unlikely =
      new OfferRotation(MAX_ASKING / 2, TURN_LENGTH.multipliedBy(4));
  private final List<OfferRotation> rotations = List.of(likely, possible, unlikely);

  /** The kinds that the next pass will examine. */
  private final Set<Kind> watched = new LinkedHashSet<>();

  /** When the next pass is due if no event triggers one; {@code Instant.MAX} if none is needed. */
  private Instant dueAt = Instant.MAX;

  private boolean isDue;

  /**
   * The time of the latest pass that was allowed to publish offers. A slow store suspends offers
   * for at most {@link #TURN_LENGTH}.
   */
  private Instant caughtUpAt = Instant.EPOCH;

  /**
   * An offer that was published.
   *
   * @param first the job at the head of the queue for which it was made
   * @param recipients the number of peers that the offer was sent to, or null until gossip has
   *     reported it
   */
  private record Asked(Kind kind, JobId first, Instant at, @Nullable Integer recipients) {
    Asked sentTo(int peers) {
      return new Asked(kind, first, at, peers);
    }

    SlotOrigin wonBy(Bid bid, Instant now) {
      return new SlotOrigin(
          new OfferAnswer(bid.offer(), now, bid.slots()), at, recipients, false, bid.declared());
    }
  }

  private record WorkerOfType(PeerId worker, WorkType type) {}

  Dispatcher(
      PeerId self,
      ToIntFunction<WorkType> capable,
      Predicate<Kind> isAnnounced,
      JobQueue queue,
      Backlog backlog,
      StartBudgets startBudgets,
      Matching matching,
      Effects effects,
      Function<JobId, WaitingJob> jobs,
      BiConsumer<JobId, Grant> awarder,
      RandomGenerator random) {
    this.random = random;
    this.queue = queue;
    this.backlog = backlog;
    this.startBudgets = startBudgets;
    this.fairQueue = queue.fairQueue();
    this.self = self;
    this.capable = capable;
    this.isAnnounced = isAnnounced;
    this.matching = matching;
    this.effects = effects;
    this.jobs = jobs;
    this.awarder = awarder;
  }

  StartBudgets startBudgets() {
    return startBudgets;
  }

  private boolean isAllowed(WaitingJob job) {
    return startBudgets.of(job.spec()).allowsStart();
  }

  /** Returns the worker registry for a kind of job, creating it if necessary. */
  WorkerRegistry registry(Kind kind) {
    for (int checks = 0;
        registries.size() >= MAX_KINDS
            && !registries.containsKey(kind)
            && checks < MAX_EVICTION_CHECKS;
        checks++) {
      Map.Entry<Kind, WorkerRegistry> oldest = registries.pollFirstEntry();
      if (fairQueue.size(oldest.getKey()) > 0 || oldest.getValue().isInUse(effects.now())) {
        registries.putLast(oldest.getKey(), oldest.getValue());
      }
    }
    return registries.computeIfAbsent(
        kind, _ -> new WorkerRegistry(worker -> reliability(worker, kind.type())));
  }

  private Reliability reliability(PeerId worker, WorkType type) {
    return reliabilities.computeIfAbsent(new WorkerOfType(worker, type), _ -> new Reliability());
  }

  // Events

  /** Requests a new pass, because a job has started waiting or a slot may have become free. */
  void changed() {
    isDue = true;
  }

  /**
   * Makes the next pass examine the rate-limited kinds, because their start budgets may have been
   * refilled.
   */
  void startBudgetsChanged() {
    unlikely.kinds().stream()
        .filter(kind -> startBudgets.hasRateLimit(kind.type()))
        .forEach(watched::add);
    changed();
  }

  void bidReceived(Bid bid, Instant now) {
    answered(
        bid.offer(),
        bid.worker(),
        true,
        (offer, registry) ->
            registry.worker(bid.worker()).received(bid, offer.wonBy(bid, now), now));
  }

  void refusalReceived(Refusal refusal, Instant now) {
    answered(
        refusal.offer(),
        refusal.worker(),
        refusal.reason() == RefusalReason.BUSY,
        (_, registry) -> {
          if (refusal.reason() == RefusalReason.BUSY) {
            registry.worker(refusal.worker()).busy(refusal.offer(), now);
          } else {
            registry.absent(refusal.worker(), now);
            registry.offers().refused(refusal);
          }
        });
  }

  private void answered(
      long offer, PeerId worker, boolean isSuitable, BiConsumer<Asked, WorkerRegistry> answer) {
    Asked known = offers.get(offer).orElse(null);
    if (known != null) {
      registry(known.kind()).offers().answered(worker, isSuitable);
      answer.accept(known, registry(known.kind()));
      watched.add(known.kind());
      changed();
    }
  }

  /** Records how many peers an offer reached, and returns the job that triggered the offer. */
  Optional<JobId> published(long offer, int recipients, int subscribers) {
    unreported.remove(offer);
    changed();
    Optional<Asked> known = offers.get(offer).map(one -> one.sentTo(recipients));
    known.ifPresent(one -> offers.put(offer, one));
    known.ifPresent(one -> registry(one.kind()).offers().published(recipients, subscribers));
    return known.map(Asked::first);
  }

  /** Forgets the slots of a peer whose last connection has closed. */
  void disconnected(PeerId peer) {
    registries.values().forEach(registry -> registry.disconnected(peer, effects.now()));

    changed();
  }

  // Awards

  Optional<Instant> nextDeadline() {
    return Optional.of(dueAt).filter(Instant.MAX::isAfter);
  }

  /**
   * Awards every job for which there is a suitable slot, and publishes offers for the remaining
   * jobs.
   */
  void dispatch(Instant now) {
    if (!isDue && now.isBefore(dueAt)) {
      return;
    }
    isDue = false;
    dueAt = Instant.MAX;
    matching.begin();
    boolean mayAsk = !isBehind(now);
    chooseWatched(mayAsk, now);
    Map<Kind, JobId> unserved = new LinkedHashMap<>();
    Set<Kind> rivals = new LinkedHashSet<>();
    for (Kind kind : watched) {
      // A kind that cannot start any job now does not compete with the others, so it is served
      // separately.
      if (free(kind, now) > 0 || startBudgets.hasRateLimit(kind.type())) {
        rivals.add(kind);
      } else {
        serve(new LinkedHashSet<>(Set.of(kind)), unserved, now);
      }
    }
    serve(rivals, unserved, now);
    fairQueue.release();
    List.copyOf(granted).forEach(lane -> claim(lane, true, now));
    watched.stream().filter(kind -> fairQueue.size(kind) == 0).forEach(this::satisfied);
    // A kind without slots need not be examined again until it gets a job or a response, or its
    // next offer is due.
    asking().forEach(watched::remove);
    dueAt = min(dueAt, matching.recheckAt());
    if (mayAsk) {
      caughtUpAt = now;
      unserved.forEach((kind, job) -> ask(kind, Math.max(1, fairQueue.size(kind)), job, now));
      dueAt = asking().map(this::nextOffer).filter(now::isBefore).reduce(dueAt, Comparables::min);
      dueAt = rotations.stream().map(OfferRotation::nextChange).reduce(dueAt, Comparables::min);
    } else {
      dueAt = min(dueAt, now.plus(TURN_LENGTH));
    }
  }

  /**
   * Whether too many offers or claims are still in flight. Without this back-pressure, a slow peer
   * would read each bid only after it has expired.
   */
  private boolean isBehind(Instant now) {
    unreported.values().removeIf(at -> now.isAfter(at.plus(MAX_REPORT_TIME)));
    return unreported.size() >= MAX_ASKING
        || (now.isBefore(caughtUpAt.plus(TURN_LENGTH)) && backlog.openClaims() >= MAX_ASKING);
  }

  private void chooseWatched(boolean mayAsk, Instant now) {
    watched.addAll(fairQueue.takeTouched());
    if (mayAsk && !now.isBefore(unlikely.nextChange())) {
      // Re-examine these kinds, because a worker may have joined or a queue may have been resumed.
      watched.addAll(unlikely.kinds());
    }
    asking()
        .filter(
            kind ->
                (mayAsk && !now.isBefore(nextOffer(kind)))
                    || startBudgets.hasRateLimit(kind.type()))
        .forEach(watched::add);
    for (Kind kind : List.copyOf(watched)) {
      WaitingJob first = first(kind);
      OfferRotation own =
          first != null && registry(kind).slots(now) == 0 ? rotationFor(kind, first, now) : null;
      for (OfferRotation rotation : rotations) {
        if (first != null && rotation == own) {
          rotation.add(kind, first.spec());
        } else {
          rotation.remove(kind);
        }
      }
      if (first == null) {
        satisfied(kind);
        watched.remove(kind);
      }
    }
    if (mayAsk) {
      rotations.forEach(rotation -> watched.addAll(rotation.advance(now)));
    }
    rotations.forEach(rotation -> watched.removeIf(rotation::isWaiting));
  }

  /**
   * Chooses the rotation by how likely the kind is to get a bid. A kind that matches no
   * announcement may still get one, because handlers can add attributes.
   */
  private OfferRotation rotationFor(Kind kind, WaitingJob first, Instant now) {
    if (!isAllowed(first) || !mayGetBids(kind, now)) {
      return unlikely;
    }
    return !registry(kind).workers().isEmpty() || isAnnounced.test(kind) ? likely : possible;
  }

  private Stream<Kind> asking() {
    return rotations.stream().flatMap(rotation -> rotation.asking().stream());
  }

  /**
   * Returns when the kind's next offer is due. While other kinds are waiting for their turn, this
   * kind publishes at most one offer per turn.
   */
  private Instant nextOffer(Kind kind) {
    Offers own = registry(kind).offers();
    Instant due = own.due(Math.max(1, fairQueue.size(kind)));
    return rotations.stream().anyMatch(rotation -> rotation.isCrowded(kind))
        ? max(due, own.askedAt().plus(TURN_LENGTH))
        : due;
  }

  private @Nullable WaitingJob first(Kind kind) {
    return fairQueue.next(List.of(kind)).map(jobs).orElse(null);
  }

  private boolean mayGetBids(Kind kind, Instant now) {
    int announced = capable.applyAsInt(kind.type());
    WorkerRegistry registry = registry(kind);
    return (announced > 0 || !registry.workers().isEmpty())
        && !registry.offers().haveGoneUnanswered(announced, now);
  }

  /** The number of jobs of a kind that the workers could take now. */
  private int free(Kind kind, Instant now) {
    return registry(kind).workers().stream()
        .mapToInt(worker -> worker.free(now) + worker.holds())
        .sum();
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
      boolean hasRateLimit = startBudgets.of(job.spec()).hasRateLimit();
      boolean isBehind = claiming.contains(kind) || stopped.contains(kind.type());
      if (!isAllowed(job)) {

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
      if (hasRateLimit && (claiming.contains(kind) || (isUnserved && awaitsAnswers(kind, now)))) {
        stopped.add(kind.type());
      }
      if (isUnserved && free(kind, now) == 0) {
        kinds.remove(kind);
      }
    }
  }

  private boolean awaitsAnswers(Kind kind, Instant now) {
    Offers own = registry(kind).offers();
    boolean isAboutToAsk = !now.isBefore(own.due(fairQueue.size(kind)));
    Instant until = (isAboutToAsk ? now : own.openSince()).plus(ANSWER_TIME);
    if (!now.isBefore(until) || !mayGetBids(kind, now)) {
      return false;
    }
    dueAt = min(dueAt, until);
    return true;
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
    WorkerRegistry registry = registry(kind);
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
    startBudgets.started(lane.spec(), count);
    granted.add(lane);
    // The worker is throttled, so claim the jobs without awarding them. Unlike the store, the
    // scheduler can space out their starts.
    if (registry.throttle().isLimited(worker.id(), now)) {
      claim(lane, false, now);
    }
  }

  private void claim(Lane lane, boolean awards, Instant now) {
    long largest =
        registry(Kind.of(lane.spec()))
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
  void release(SchedulerEffect.Claim claim, Grant grant, Instant now) {
    registry(Kind.of(claim.sample())).release(grant, now);
    startBudgets.started(claim.sample(), -1);
  }

  /**
   * Returns the claim for a new job, if a slot is available and no other job competes for that slot
   * or for a rate limit. Otherwise returns null.
   */
  SchedulerEffect.@Nullable Claim claimIfAlone(JobSpec job, Instant now) {
    boolean isAlone =
        waiting(job) == 0
            && !startBudgets.of(job).hasRateLimit()
            && !backlog.hasJobsAhead(job)
            && !registry(Kind.of(job)).throttle().isAnyLimited(now);
    Grant grant = isAlone ? grantOutOfTurn(() -> job, now).orElse(null) : null;
    if (grant == null) {
      return null;
    }
    startBudgets.started(job, 1);
    return new SchedulerEffect.Claim(
        Lanes.of(job), self, job, List.of(grant), true, Long.MAX_VALUE);
  }

  /**
   * Returns a grant for a job that bypasses the queue order; empty if no worker should get it now.
   */
  Optional<Grant> grantOutOfTurn(WaitingJob job, Instant now) {
    JobId id = job.spec().id();
    return isAllowed(job) && queue.mayStart(id, job.spec())
        ? choose(id, job, true, now).map(choice -> grant(job, choice, 1, now).getFirst())
        : Optional.empty();
  }

  private List<Grant> grant(WaitingJob job, Choice choice, int count, Instant now) {
    KnownWorker worker = choice.worker();
    WorkerRegistry registry = registry(Kind.of(job.spec()));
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
    return job.mayBeHeld() && !startBudgets.of(job.spec()).hasRateLimit();
  }

  private void satisfied(Kind kind) {
    registry(kind).offers().satisfied();
  }

  private Optional<Choice> choose(JobId id, WaitingJob job, boolean mayHold, Instant now) {
    Kind kind = Kind.of(job.spec());
    WorkerRegistry registry = registry(kind);
    int waiting = Math.max(1, fairQueue.size(kind));
    if (registry.offers().isRefreshDue(now) && free(kind, now) > 0) {
      publish(job.spec(), waiting, id, now);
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

  private void ask(Kind kind, int count, JobId first, Instant now) {
    if (!now.isBefore(nextOffer(kind))) {
      publish(jobs.apply(first).spec(), count, first, now);
    }
    dueAt = min(dueAt, nextOffer(kind));
  }

  private void publish(JobSpec job, int count, JobId first, Instant now) {
    Kind kind = Kind.of(job);
    Set<PeerId> workers = workers(kind, job);
    OptionalInt start = workers.isEmpty() ? OptionalInt.of(sampleStart(now)) : OptionalInt.empty();
    Sample sample = registry(kind).offers().ask(count, capable.applyAsInt(kind.type()), start, now);
    registry(kind).forgetOutside(sample, now);
    // Offer ids must stay unique even if the clock is set back.
    latestOffer = Math.max(latestOffer + 1, now.toEpochMilli() * 1_000);
    offers.put(latestOffer, new Asked(kind, first, now, null));
    unreported.put(latestOffer, now);
    int jobCount = Math.min(count, Offer.MAX_JOBS);
    Offer offer =
        new Offer(
            latestOffer,
            kind.type(),
            self,
            jobCount,
            fairQueue.highestPriority(kind),
            sample,
            kind.requirements(),
            workers);
    effects.add(new SchedulerEffect.PublishOffer(offer));
  }

  /**
   * Returns the start of this requester's sample. Each requester has its own arc of the ring, and
   * uses it for all kinds of jobs.
   */
  private int sampleStart(Instant now) {
    return Math.floorMod(Sample.position(self) + now.getEpochSecond() * SAMPLE_DRIFT, Sample.RING);
  }

  /**
   * The union of the workers that the waiting jobs of this kind are restricted to. It is empty,
   * meaning any worker, if a job is unrestricted or the union is too large for an offer.
   */
  private Set<PeerId> workers(Kind kind, JobSpec first) {
    Set<PeerId> named = new LinkedHashSet<>(first.options().workers());
    for (KindQueue kindQueue : fairQueue.queuesOf(kind)) {
      if (kindQueue.workers().isEmpty()) {
        return Set.of();
      }
      named.addAll(kindQueue.workers());
    }
    return named.size() > JobOptions.MAX_WORKERS ? Set.of() : named;
  }

  // Queries

  /** Returns the number of waiting jobs that have the same kind as the given job. */
  int waiting(JobSpec job) {
    return fairQueue.size(Kind.of(job));
  }

  /** Returns the workers that were in quarantine when they were last available. */
  Set<Quarantine> quarantines() {
    Set<Quarantine> found = new LinkedHashSet<>();
    registries.forEach(
        (kind, registry) ->
            registry
                .quarantine()
                .quarantined()
                .forEach(it -> found.add(it.reliability().describe(it.id(), kind.type()))));
    return found;
  }

  /** Whether a kind that may get a bid is waiting for its turn to publish offers. */
  boolean waitsToOffer(Kind kind) {
    return likely.isWaiting(kind) || possible.isWaiting(kind);
  }

  /**
   * Whether peers announce the job's work type, but no offer for its kind has been published
   * recently.
   */
  boolean hasUnaskedWorkers(JobSpec job, Instant now) {
    Kind kind = Kind.of(job);
    return capable.applyAsInt(job.type()) > 0
        && mayGetBids(kind, now)
        && !registry(kind).offers().isRecent(now);
  }
}
