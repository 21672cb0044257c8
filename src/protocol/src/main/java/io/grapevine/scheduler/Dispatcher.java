package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.AwardToken;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Quarantine;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.job.selection.OfferAnswer;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.job.selection.SlotOrigin;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.Comparables;
import io.grapevine.scheduler.Matching.Choice;
import io.grapevine.scheduler.queue.FairQueue;
import io.grapevine.scheduler.queue.JobQueue;
import io.grapevine.scheduler.queue.KindQueue;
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
 * Assigns waiting jobs to free slots, and publishes offers when slots are lacking.
 *
 * <p>There is no auction for each job. An offer asks for capacity for all waiting jobs of one
 * {@link Kind}, which is a work type with its requirements. The slots that workers bid go into the
 * {@link WorkerRegistry} of that kind, and a slot returns there when its job has finished. So a
 * steady stream of jobs needs hardly any gossip.
 *
 * <p>Whenever a job arrives or a slot appears, {@link #dispatch} makes one pass. It takes the next
 * job in the order of the {@link FairQueue} and lets {@link Matching} choose a worker. If there is
 * none, it skips that job's whole {@link KindQueue} for the rest of the pass, which avoids
 * head-of-line blocking and keeps a pass short however many jobs wait. At the end, each kind that
 * still has unserved jobs gets an offer if one is due (see {@link Offers}).
 *
 * <p>A pass looks only at the kinds that have slots, and at the few whose turn it is to ask for
 * some (see {@link OfferRotation}). Kinds take these turns among others that are as likely to get a
 * bid, so thousands of jobs for machines that are off delay no job for a machine that is on.
 *
 * <p>Most waiting jobs are in the store, and a {@link Lane} stands for them in the queue. For a
 * lane, the pass chooses a worker and a count, and at its end one claim carries all these {@link
 * Grant}s to the store.
 *
 * <p>For example, 100 scrapes and one job that needs a GPU are waiting, and two workers have bid
 * four slots each for scrapes. The pass awards eight scrapes and skips the other 92 at once. The
 * GPU job finds no slot and causes an offer of its own. From then on, each result frees a slot for
 * the next scrape.
 */
final class Dispatcher {
  /** Clients can make up any number of kinds, so above this number idle registries are evicted. */
  static final int MAX_KINDS = 1_000;

  /** The most registries that are examined for eviction when a new one is added. */
  private static final int MAX_LOOKS = 16;

  /** The reliability is remembered for so many pairs of a type and a worker. */
  private static final int MAX_RELIABILITIES = 10_000;

  /** Answers are accepted for this many of the latest offers. */
  private static final int MAX_OFFERS = 10_000;

  /**
   * How many ring positions the start of the sample moves per second. It goes round the ring in
   * about three hours, so every worker gets its turn, and few connections are new: among 3 000, one
   * in three seconds.
   */
  private static final int SAMPLE_DRIFT = 100;

  /** Under a rate limit, a job keeps its turn this long while its workers have yet to answer. */
  private static final Duration ANSWER_TIME = Duration.ofMillis(500);

  /** How long a kind may ask for slots while others wait to do so. */
  private static final Duration TURN_LENGTH = Duration.ofSeconds(1);

  /** The most kinds that ask for their first slot at once, if they can expect one. */
  private static final int MAX_ASKING = 32;

  /** After this time, the report that an offer was published counts as lost. */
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

  /** The lanes that have got credit in the current pass. */
  private final Set<Lane> granted = new LinkedHashSet<>();

  private final SequencedMap<Kind, WorkerRegistry> registries = new LinkedHashMap<>();
  private final Map<WorkerOfType, Reliability> reliabilities = new BoundedMap<>(MAX_RELIABILITIES);
  private final Map<Long, Asked> offers = new BoundedMap<>(MAX_OFFERS);
  private long latestOffer;

  /** The times of the offers that gossip has not yet reported as published. */
  private final Map<Long, Instant> unreported = new LinkedHashMap<>();

  private final OfferRotation likely = new OfferRotation(MAX_ASKING, TURN_LENGTH);
  private final OfferRotation possible = new OfferRotation(MAX_ASKING, TURN_LENGTH);
  private final OfferRotation unlikely =
      new OfferRotation(MAX_ASKING / 2, TURN_LENGTH.multipliedBy(4));
  private final List<OfferRotation> rotations = List.of(likely, possible, unlikely);

  /** The kinds that the next pass looks at. */
  private final Set<Kind> watched = new LinkedHashSet<>();

  /** When the next pass is due if no event triggers one; {@code Instant.MAX} if none is needed. */
  private Instant dueAt = Instant.MAX;

  private boolean isDue;

  /** The latest pass that could make offers. A slow store stops them for one turn at most. */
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
      return new SlotOrigin(new OfferAnswer(bid.offer(), now, bid.slots()), at, recipients, false);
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

  /** The workers for a kind of job. */
  WorkerRegistry registry(Kind kind) {
    for (int looks = 0;
        registries.size() >= MAX_KINDS && !registries.containsKey(kind) && looks < MAX_LOOKS;
        looks++) {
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

  /** Asks for a new pass, because a job has begun to wait or a slot may have become free. */
  void changed() {
    isDue = true;
  }

  /** Lets the kinds that wait for a rate limit compete for its new starts. */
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
    Asked known = offers.get(offer);
    if (known != null) {
      registry(known.kind()).offers().answered(worker, isSuitable);
      answer.accept(known, registry(known.kind()));
      watched.add(known.kind());
      changed();
    }
  }

  /** Notes how many peers an offer has reached, and returns the job for which it was made. */
  Optional<JobId> published(long offer, int recipients, int subscribers) {
    unreported.remove(offer);
    changed();
    Optional<Asked> known =
        Optional.ofNullable(offers.computeIfPresent(offer, (_, one) -> one.sentTo(recipients)));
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

  /** Awards all jobs for which there is a good slot, and asks for slots for the others. */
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
      // A kind that can start nothing now needs no place in the order of the others.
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
    // A kind without slots needs no look until it gets a job or an answer, or its offer is due.
    asking().forEach(watched::remove);
    dueAt = min(dueAt, matching.lookAgainAt());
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
   * Whether this peer has yet to catch up with its offers, or with the claims for their slots.
   * Without this back-pressure, a slow peer would read each bid only after it has expired.
   */
  private boolean isBehind(Instant now) {
    unreported.values().removeIf(at -> now.isAfter(at.plus(MAX_REPORT_TIME)));
    return unreported.size() >= MAX_ASKING
        || (now.isBefore(caughtUpAt.plus(TURN_LENGTH)) && backlog.openClaims() >= MAX_ASKING);
  }

  private void chooseWatched(boolean mayAsk, Instant now) {
    watched.addAll(fairQueue.takeTouched());
    if (mayAsk && !now.isBefore(unlikely.nextChange())) {
      // A worker may have come, or a pause may have ended.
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
   * A kind that no announcement fits may still get a bid, because handlers add attributes of their
   * own.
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

  /** While kinds queue for their turns, offers are not repeated quickly. */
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
        && !registry.offers().areInVain(announced, now);
  }

  /** The number of jobs of a kind that the workers could take now. */
  private int free(Kind kind, Instant now) {
    return registry(kind).workers().stream()
        .mapToInt(worker -> worker.free(now) + worker.holds())
        .sum();
  }

  /**
   * Serves some kinds in the order of the queue.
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
      } else if (job instanceof Lane lane && lane.room() == 0) {
        // The lane keeps its turn until the store has answered its claim.
        claiming.add(kind);
      } else if (!isBehind && queue.mayStart(id)) {
        // Held jobs take each slot that becomes free, so they would starve a job that needs one.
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
      // Otherwise all starts of a rate would go to the jobs whose workers or rows come sooner.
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

  /** Gives credit to a job or a lane. Returns false if it has to wait. */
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
   * Free slots are matched one by one. Credit beyond them is divided evenly among lanes and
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
    int room = Math.min(lane.room(), queue.roomForActive(lane.spec()));
    int count = worker.free(now) > 0 ? 1 : Math.clamp(even, 1, room);
    while (count > 1
        && !matching.isHeldInTime(lane, worker, count, registry, fairQueue.size(kind), now)) {
      count /= 2;
    }
    backlog.granted(lane, grant(lane, choice, count, now));
    startBudgets.started(lane.spec(), count);
    granted.add(lane);
    // Only the scheduler can pace the starts at a throttled worker.
    if (registry.throttle().isLimited(worker.id(), now)) {
      claim(lane, false, now);
    }
  }

  private void claim(Lane lane, boolean awards, Instant now) {
    long largest =
        registry(Kind.of(lane.spec()))
            .present(lane.spec(), now)
            .filter(worker -> worker.isAllowed(lane.spec()))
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

  /** Takes back the credit of a claim that the store has given to no job. */
  void release(SchedulerEffect.Claim claim, Grant grant, Instant now) {
    registry(Kind.of(claim.sample())).release(grant, now);
    startBudgets.started(claim.sample(), -1);
  }

  /** Credit for a new job, if a slot is ready and no other job competes for it or for its rate. */
  Optional<Grant> grantIfAlone(JobSpec job, Instant now) {
    boolean isAlone =
        waiting(job) == 0 && !startBudgets.of(job).hasRateLimit() && !backlog.hasJobsAhead(job);
    return isAlone ? grantOutOfTurn(() -> job, now) : Optional.empty();
  }

  /** Credit for a job that need not wait for a turn; empty if no worker should have it now. */
  Optional<Grant> grantOutOfTurn(WaitingJob job, Instant now) {
    JobId id = job.spec().id();
    return isAllowed(job) && queue.mayStart(id)
        ? choose(id, job, true, now).map(choice -> grant(job, choice, 1, now).getFirst())
        : Optional.empty();
  }

  private List<Grant> grant(WaitingJob job, Choice choice, int count, Instant now) {
    KnownWorker worker = choice.worker();
    WorkerRegistry registry = registry(Kind.of(job.spec()));
    boolean isFree = worker.free(now) > 0;
    // Jobs that the worker holds already may take a slot that seems to be free.
    boolean isHeld = !isFree || (mayBeHeld(job) && worker.isCrowded(job.spec()));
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
              isHeld,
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

  /** The workers as the decision saw them: the chosen one, then the others by expected time. */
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
    // The clock may have been set back, but ids never repeat.
    latestOffer = Math.max(latestOffer + 1, now.toEpochMilli() * 1_000);
    offers.put(latestOffer, new Asked(kind, first, now, null));
    unreported.put(latestOffer, now);
    int told = Math.min(count, Offer.MAX_JOBS);
    Offer offer =
        new Offer(
            latestOffer,
            kind.type(),
            self,
            told,
            fairQueue.highestPriority(kind),
            sample,
            kind.requirements(),
            workers);
    effects.add(new SchedulerEffect.PublishOffer(offer));
  }

  /** Each requester has its own part of the ring, and uses it for all kinds of jobs. */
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

  /** The number of jobs of this one's kind that wait for credit. */
  int waiting(JobSpec job) {
    return fairQueue.size(Kind.of(job));
  }

  /** The workers that were in quarantine when they were last asked for jobs. */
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

  /** Whether a kind that can expect a bid has to let other kinds make their offers first. */
  boolean waitsToOffer(Kind kind) {
    return likely.isWaiting(kind) || possible.isWaiting(kind);
  }

  /** Whether peers announce the type of a job, and have not been asked for it lately. */
  boolean hasUnaskedWorkers(JobSpec job, Instant now) {
    Kind kind = Kind.of(job);
    return capable.applyAsInt(job.type()) > 0
        && mayGetBids(kind, now)
        && !registry(kind).offers().isRecent(now);
  }
}
