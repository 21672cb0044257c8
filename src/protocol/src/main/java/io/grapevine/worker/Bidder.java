package io.grapevine.worker;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Kind;
import io.grapevine.job.PriorityShares;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.RunTimes;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.worker.Reservation.Purpose;
import io.grapevine.worker.WorkerReport.SkipReason;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Divides a worker's slots among the requesters that want them, and answers their offers.
 *
 * <p>A bid is a reservation: its slots are taken from the {@link Capacity} until an award uses them
 * or the bid expires. So a worker never promises more than it has, and jobs queue at their
 * requesters, except for a few {@link HeldJobs}. For each requester and kind of job, a {@link
 * Demand} tracks how many jobs are waiting at that requester. When a slot becomes free, the worker
 * sends a new bid for it without waiting for another offer.
 *
 * <p>Slots are shared in the spirit of dominant resource fairness (Ghodsi and others, 2011). A
 * job's share of the machine is its largest share of any resource, slots included, and the next
 * free slot goes to the requester whose jobs add up to the least. Requesters with equal shares take
 * turns. A requester's slots are divided among its priorities by {@link PriorityShares}. Within a
 * priority, each kind of job first gets one slot; then kinds with more requirements are preferred,
 * since fewer machines can run them.
 *
 * <p>For example, requester A has a long queue and uses all eight slots. Requester B sends an offer
 * for ten jobs, and is refused with {@code BUSY}. No running job is preempted. But when one of A's
 * jobs ends, its slot is not kept for A's next job as usual: B has the smaller share, and gets a
 * bid. This repeats until both have four.
 *
 * <p>Two rules prevent waste and starvation. A slot that is reserved but not used is released early
 * when another demand needs it. And a large job that does not fit yet blocks new small jobs until
 * enough resources are free, unless it would have to wait for a single job that may run for days.
 */
final class Bidder {
  /** The maximum number of tracked demands, and of job kinds whose run times are tracked. */
  static final int MAX_DEMANDS = 1_000;

  /**
   * How long a demand lasts without an offer or award. A requester that still wants slots repeats
   * its offer sooner.
   */
  private static final Duration DEMAND_LIFE = Duration.ofSeconds(10);

  /**
   * The minimum time for which a slot stays reserved for a waiting job, since an award may be in
   * flight.
   */
  static final Duration AWARD_TIME = Duration.ofMillis(250);

  /**
   * The longest time for which a work type may be starved. If other types fill the machine and have
   * freed no slot for this long, a type without slots gets one extra slot beyond the machine's
   * limit. If the type's own run time is longer than this, the run time is used instead.
   */
  private static final Duration MAX_BLOCKED = Duration.ofSeconds(2);

  /**
   * The cap on the run time of competing jobs when estimating a held job's wait, because the held
   * job's requester does not know about them.
   */
  private static final Duration MAX_RIVAL_RUN = Duration.ofSeconds(2);

  private static final int MAX_DETAIL_LENGTH = 200;

  private final WorkerContext context;
  private final WorkerConfig config;
  private final Capacity capacity;
  private final RandomGenerator random;
  private final OfferRates rates = new OfferRates();

  /**
   * The demands in LRU order, which breaks ties round robin. A demand moves to the end when it is
   * created, or gets or frees a slot.
   */
  private final SequencedMap<Purpose, Demand> demands = new LinkedHashMap<>();

  /**
   * The demands that have slots. This set stays small, no matter how many kinds of jobs requesters
   * create.
   */
  private final Set<Demand> holders = new LinkedHashSet<>();

  private final BoundedMap<Kind, RunTimes> runTimes = new BoundedMap<>(MAX_DEMANDS);

  private final BoundedMap<Pool, PriorityShares> priorityShares = new BoundedMap<>(MAX_DEMANDS);

  private double cpu;
  private double memory;

  /** The slots for which the jobs of one requester compete with each other. */
  private record Pool(PeerId requester, WorkType type) {}

  Bidder(WorkerContext context, RandomGenerator random) {
    this.context = context;
    this.config = context.config;
    this.capacity = context.capacity;
    this.random = random;
  }

  // Load

  /** See {@link Worker#load}. */
  Load load(double cpuShare, double memoryShare, Predicate<WorkType> isNominal) {
    List<WorkType> pools =
        config.concurrency().keySet().stream().map(capacity::poolOf).distinct().toList();
    int real =
        pools.stream()
            .mapToInt(pool -> isNominal.test(pool) ? reportedSlots(pool) : slotsOf(pool))
            .sum();
    int slots = real > 0 ? real : pools.stream().mapToInt(capacity::limit).max().orElse(1);
    int running = sum(_ -> true, each -> each.running);
    int reserved = sum(_ -> true, each -> each.reserved);
    return new Load(
        running, reserved, Math.max(slots, running), rounded(cpuShare), rounded(memoryShare));
  }

  /**
   * Returns a pool's effective number of slots, which is lower if the running jobs need many
   * resources or their handler sets its own limit.
   */
  private int slotsOf(WorkType pool) {
    return demands.values().stream()
        .filter(each -> each.running > 0 && capacity.areShared(each.type(), pool))
        .mapToInt(each -> each.readiness.slots() > 0 ? each.readiness.slots() : limit(each))
        .max()
        .orElse(capacity.limit(pool));
  }

  private int reportedSlots(WorkType type) {
    return demands.values().stream()
        .filter(each -> each.type().equals(type))
        .mapToInt(each -> each.readiness.slots())
        .max()
        .orElse(0);
  }

  /** Returns how many of the demand's jobs an idle machine can run concurrently. */
  private int limit(Demand demand) {
    return Math.min(capacity.limit(demand.type()), demand.needs.jobsThatFit(List.of()));
  }

  /** Returns the load of the slots for which the demand's jobs compete. */
  private Load load(Demand demand) {
    int running = sum(rivalsOf(demand), each -> each.running);
    int reserved = sum(rivalsOf(demand), each -> each.reserved);
    return new Load(
        running, reserved, running + reserved + freeSlots(demand), rounded(cpu), rounded(memory));
  }

  /** Rounds to two digits, which is enough to compare workers and keeps stored bids short. */
  private static double rounded(double share) {
    return share >= 0 ? Math.round(Math.min(share, 1) * 100) / 100.0 : 0;
  }

  private int sum(Predicate<Demand> which, ToIntFunction<Demand> count) {
    int sum = 0;
    for (Demand each : demands.values()) {
      sum += which.test(each) ? count.applyAsInt(each) : 0;
    }
    return sum;
  }

  /** The demands that compete with this one for slots or resources, including itself. */
  private Predicate<Demand> rivalsOf(Demand demand) {
    Readiness own = demand.readiness;
    return other ->
        demand.needs.overlaps(other.needs)
            || (capacity.areShared(demand.type(), other.type())
                && (own.slots() == 0 || own.sharesSlotsWith(other.readiness)));
  }

  /** Returns the number of additional slots available for the demand's jobs. */
  private int freeSlots(Demand demand) {
    int available = capacity.freeSlots(demand.type());
    int fitting = demand.needs.jobsThatFit(holders);
    if (available == 0
        && capacity.isAdaptive()
        && capacity.used(demand.type()) == 0
        && isBlocked(demand)) {
      return Math.min(1, fitting);
    }
    available = Math.min(available, fitting);
    if (available > 0 && demand.readiness.slots() > 0) {
      int used = holders.stream().filter(rivalsOf(demand)).mapToInt(Demand::slots).sum();
      available = Math.min(available, demand.readiness.slots() - used);
    }
    return Math.clamp(Bid.MAX_SLOTS - (long) demand.slots(), 0, Math.max(0, available));
  }

  private boolean isBlocked(Demand demand) {
    Duration longest = max(MAX_BLOCKED, Objects.requireNonNullElse(runTime(demand), Duration.ZERO));
    return holders.stream()
        .filter(other -> other.slots() > 0 && capacity.areShared(demand.type(), other.type()))
        .allMatch(other -> context.isPast(other.reservedSince.plus(longest)));
  }

  // Offers

  /** Answers an offer: with a bid if slots are free, else with a refusal. */
  void offerReceived(WorkerEvent.OfferReceived event) {
    Offer offer = event.offer();
    cpu = event.cpu();
    memory = event.memory();
    if (!config.concurrency().containsKey(offer.type())) {
      return;
    }
    boolean isMeant = offer.workers().isEmpty() || offer.workers().contains(context.self);
    if (!isMeant || !offer.sample().includes(context.self)) {
      skip(offer, SkipReason.NOT_SAMPLED);
    } else if (!rates.admits(offer.requester(), context.now())) {
      skip(offer, SkipReason.TOO_OFTEN);
    } else {
      answer(offer, event.readiness());
    }
  }

  private void answer(Offer offer, Readiness readiness) {
    Purpose purpose = new Purpose(offer.requester(), new Kind(offer.type(), offer.requirements()));
    Demand demand = demands.get(purpose);
    Optional<Refusal> refusal = refusalOf(offer, readiness);
    if (refusal.isPresent()) {
      if (demand != null) {
        demand.isRefused = true;
        release(demand);
      }
      // An offer that few machines qualify for reaches thousands of workers, so only a sample of
      // them sends refusals.
      if (demand != null || offer.sample().wantsRefusalOf(context.self)) {
        refuse(offer, refusal.get());
      } else {
        skip(offer, SkipReason.NOT_SAMPLED);
      }
      return;
    }
    if (demand == null) {
      demand = add(purpose, offer, readiness);
    }
    demand.offer = offer;
    demand.readiness = readiness;
    demand.needs = ResourceShares.of(offer.requirements(), attributes(readiness));
    demand.isRefused = false;
    heard(demand, offer.jobs());
    boolean isAnswered = reserveFreeSlots().contains(demand);
    if (demand.reserved == 0) {
      refuse(offer, refusal(offer, RefusalReason.BUSY, "every slot is taken"));
    } else if (!isAnswered) {
      bid(demand);
    }
  }

  /**
   * Adds a demand. At the size limit, evicts the demand without slots that has been inactive the
   * longest.
   */
  private Demand add(Purpose purpose, Offer offer, Readiness readiness) {
    if (demands.size() >= MAX_DEMANDS) {
      demands.values().stream()
          .filter(each -> !each.isInUse())
          .min(Comparator.comparing(each -> each.heardAt))
          .ifPresent(oldest -> demands.remove(oldest.purpose));
    }
    Demand demand = new Demand(purpose, offer, readiness, context.now());
    demands.put(purpose, demand);
    return demand;
  }

  private void heard(Demand demand, int waiting) {
    demand.waiting = Math.min(waiting, Offer.MAX_JOBS);
    demand.heardAt = context.now();
    capacity.adapt(
        demand.type(),
        limit ->
            limit.waiting(
                sum(each -> each.type().equals(demand.type()), each -> each.waiting),
                context.now()));
  }

  private void skip(Offer offer, SkipReason why) {
    context.report(new WorkerReport.Skipped(offer.id(), why));
  }

  private void refuse(Offer offer, Refusal refusal) {
    context.emit(new WorkerEffect.SendRefusal(offer.requester(), refusal));
    context.report(new WorkerReport.Refused(offer.id(), refusal.reason()));
  }

  /** Returns the reason to refuse the offer regardless of the current load, if there is one. */
  private Optional<Refusal> refusalOf(Offer offer, Readiness readiness) {
    if (context.isDraining) {
      return Optional.of(
          refusal(offer, RefusalReason.SHUTTING_DOWN, "this worker is shutting down"));
    }
    if (readiness.obstacle() != null) {
      return Optional.of(refusal(offer, RefusalReason.UNAVAILABLE, readiness.obstacle()));
    }
    Attributes attributes = attributes(readiness);
    return offer.requirements().stream()
        .filter(requirement -> !requirement.isMetBy(attributes))
        .findFirst()
        .map(missed -> refusal(offer, RefusalReason.UNSUITABLE, describe(missed, attributes)));
  }

  private static String describe(Requirement missed, Attributes attributes) {
    return attributes
        .find(missed.attribute())
        .map(value -> "%s is %s here".formatted(missed.attribute(), value))
        .orElse("this worker does not have %s %s".formatted(missed.attribute(), missed.value()));
  }

  private Refusal refusal(Offer offer, RefusalReason reason, String detail) {
    String text = WellFormedText.shortened(detail, MAX_DETAIL_LENGTH);
    return new Refusal(offer.id(), context.self, reason, text);
  }

  /** The attributes of the worker merged with those of the handler, which take precedence. */
  private Attributes attributes(Readiness readiness) {
    if (readiness.attributes().values().isEmpty()) {
      return config.attributes();
    }
    SortedMap<String, String> all = new TreeMap<>(readiness.attributes().values());
    config
        .attributes()
        .values()
        .forEach(
            (name, value) -> {
              if (all.size() < Attributes.MAX_COUNT) {
                all.putIfAbsent(name, value);
              }
            });
    return new Attributes(all);
  }

  // Slots

  /** Reserves the free slots for waiting jobs, and returns the demands that got a bid. */
  Set<Demand> reserveFreeSlots() {
    holders.removeIf(each -> each.slots() == 0);
    forgetSilent();
    releaseUnused(
        waiting ->
            waiting.wantsSlot()
                && freeSlots(waiting) < waiting.waiting + waiting.held - waiting.reserved);
    Map<Demand, Integer> reserved = new LinkedHashMap<>();
    for (Demand next = nextInTurn(); next != null; next = nextInTurn()) {
      reserve(next);
      reserved.merge(next, 1, Integer::sum);
    }
    reserved.forEach(
        (demand, slots) -> {
          context.report(new WorkerReport.Reserved(demand.offer.id(), slots));
          bid(demand);
        });
    return reserved.keySet();
  }

  private void forgetSilent() {
    Instant limit = context.now().minus(DEMAND_LIFE);
    for (Iterator<Demand> all = demands.values().iterator(); all.hasNext(); ) {
      Demand demand = all.next();
      if (!demand.heardAt.isAfter(limit)) {
        demand.waiting = 0;
        if (!demand.isInUse()) {
          all.remove();
        }
      }
    }
  }

  /**
   * Returns the demand that gets the next slot, or null if none can. A demand whose jobs need more
   * resources than are free keeps its turn, because smaller jobs would otherwise starve it.
   */
  private @Nullable Demand nextInTurn() {
    // Demands of one type without resource needs or a handler's slot limit have the same
    // competitors, so checking one is enough.
    Set<WorkType> seen = new LinkedHashSet<>();
    for (Demand demand : demands.values()) {
      if (demand.wantsSlot()
          && freeSlots(demand) > 0
          && (demand.readiness.slots() > 0 || !demand.needs.isEmpty() || seen.add(demand.type()))) {
        Demand first = firstRival(demand);
        if (freeSlots(first) > 0) {
          return first;
        }
      }
    }
    return null;
  }

  /**
   * Returns the waiting demand that is next among those that compete with the given one, or the
   * given demand if none is waiting.
   */
  private Demand firstRival(Demand demand) {
    List<Demand> rivals = demands.values().stream().filter(rivalsOf(demand)).toList();
    Map<PeerId, Double> shares = new LinkedHashMap<>();
    rivals.forEach(each -> shares.merge(each.requester(), share(each), Double::sum));
    Map<PeerId, Instant> turns = new LinkedHashMap<>();
    rivals.forEach(each -> turns.merge(each.requester(), each.reservedSince, (a, b) -> max(a, b)));
    return rivals.stream()
        .filter(Demand::wantsSlot)
        .filter(each -> each.readiness.slots() == 0 || freeSlots(each) > 0)
        .filter(each -> each.needs.jobsThatFit(holders) > 0 || keepsTurn(each, demand))
        .min(
            Comparator.comparingDouble((Demand each) -> shares.getOrDefault(each.requester(), 0.0))
                .thenComparing(each -> turns.getOrDefault(each.requester(), Instant.EPOCH))
                .thenComparing(
                    (one, other) ->
                        one.requester().equals(other.requester())
                            ? sharesOf(one).compare(one.offer.priority(), other.offer.priority())
                            : 0)
                .thenComparingInt(
                    each ->
                        each.slots() == 0 ? Integer.MIN_VALUE : -each.offer.requirements().size())
                .thenComparingDouble(this::share))
        .orElse(demand);
  }

  /**
   * Whether a large job that does not fit yet blocks smaller ones, so that enough resources become
   * free for it. It does if the smaller jobs need a resource that it is short of, and it would fit
   * once the demands with waiting jobs have finished their current jobs. It blocks nothing if it
   * would have to wait for a one-off job, because that job may run for days while the rest of the
   * machine stands idle.
   */
  private boolean keepsTurn(Demand large, Demand small) {
    List<Demand> lasting = holders.stream().filter(each -> each.waiting == 0).toList();
    return large.needs.lacksAnyOf(small.needs, holders) && large.needs.jobsThatFit(lasting) > 0;
  }

  private double share(Demand demand) {
    return demand.slots()
        * Math.max(1.0 / capacity.limit(demand.type()), demand.needs.dominantShare());
  }

  private PriorityShares sharesOf(Demand demand) {
    return priorityShares.computeIfAbsent(
        new Pool(demand.requester(), capacity.poolOf(demand.type())), _ -> new PriorityShares());
  }

  private void reserve(Demand demand) {
    sharesOf(demand).started(demand.offer.priority());
    capacity.take(demand.type());
    holders.add(demand);
    demand.reserved++;
    demand.reservedSince = context.now();
    demands.putLast(demand.purpose, demand);
  }

  /**
   * Sends a bid for all slots that are reserved, not only new ones, so a restarted requester learns
   * of them.
   */
  private void bid(Demand demand) {
    Reservation reservation = new Reservation(ReservationId.draw(random), demand.purpose);
    context.bids.used(reservation, context.now());
    Bid bid =
        new Bid(
            demand.offer.id(),
            context.self,
            reservation.id(),
            demand.reserved,
            demand.running,
            Duration.between(context.now(), demand.reservedSince.plus(config.reservation())),
            context.maxPayloadSize(demand.requester()),
            load(demand),
            runTime(demand),
            attributes(demand.readiness),
            config.declarations().get(demand.offer.type()));
    context.emit(new WorkerEffect.SendBid(demand.requester(), bid));
  }

  private boolean isUnused(Demand demand) {
    return demand.reserved > 0
        && (demand.waiting + demand.held == 0
            || context.isPast(demand.reservedSince.plus(demand.awardTime)));
  }

  /** Releases reserved but unused slots if a competing demand needs them. */
  private void releaseUnused(Predicate<Demand> isInNeed) {
    List<Demand> unused = demands.values().stream().filter(this::isUnused).toList();
    List<Demand> needy =
        unused.isEmpty() ? List.of() : demands.values().stream().filter(isInNeed).toList();
    for (Demand holder : unused) {
      if (needy.stream().anyMatch(other -> other != holder && rivalsOf(other).test(holder))) {
        release(holder);
        needy = needy.stream().filter(isInNeed).toList();
      }
    }
  }

  /** Frees the demand's reserved slots. The requester must send a new offer to get more. */
  private void release(Demand demand) {
    if (demand.reserved > 0) {
      context.report(new WorkerReport.Unused(demand.reserved));
    }
    for (; demand.reserved > 0; demand.reserved--) {
      capacity.free(demand.type());
    }
    demand.waiting = 0;
  }

  // Attempts

  /**
   * Assigns a slot to an award on this bid, using a reserved slot if there is one and otherwise a
   * free slot.
   *
   * @param waiting the number of jobs still waiting at the requester
   * @return false if no slot is free
   */
  boolean award(Reservation bid, int waiting) {
    Demand demand = demands.get(bid.purpose());
    if (demand == null || demand.isRefused) {
      return false;
    }
    if (demand.reserved == 0) {
      releaseUnused(other -> other == demand && freeSlots(demand) == 0);
      if (freeSlots(demand) == 0) {
        heard(demand, waiting);
        return false;
      }
      reserve(demand);
    }
    Duration taken = Duration.between(demand.reservedSince, context.now());
    demand.awardTime = max(AWARD_TIME, min(demand.awardTime, taken.multipliedBy(2)));
    demand.reserved--;
    demand.running++;
    heard(demand, waiting);
    context.bids.used(bid, context.now());
    return true;
  }

  /**
   * Records that an award was declined because its slot was reassigned, so that its job waits at
   * the requester again. Doubles the time allowed for the requester's next award.
   */
  void cameLate(Reservation bid) {
    Demand demand = demands.get(bid.purpose());
    if (demand != null) {
      heard(demand, demand.waiting + 1);
      demand.awardTime = min(demand.awardTime.multipliedBy(2), config.reservation());
    }
  }

  /** Whether the worker has become unable to do the jobs of this bid. */
  boolean isWithdrawn(Reservation bid) {
    Demand demand = demands.get(bid.purpose());
    return demand != null && demand.isRefused;
  }

  /**
   * Whether the bid's demand is still tracked. If not, its jobs must not be held, because an
   * untracked demand never gets a slot.
   */
  boolean isServing(Reservation bid) {
    return demands.containsKey(bid.purpose());
  }

  void countHeld(Reservation bid, int change) {
    demandOf(bid).held += change;
  }

  /**
   * Estimates how long the bid's last held job will wait, assuming that slots rotate among all
   * competing demands.
   */
  Duration expectedWait(Reservation bid) {
    Demand own = demandOf(bid);
    long round = 0;
    int slots = 0;
    for (Demand each : demands.values()) {
      if ((each.isInUse() || each.wantsSlot()) && rivalsOf(own).test(each)) {
        Duration run = Objects.requireNonNullElse(runTime(each), Duration.ZERO);
        round += (each == own ? run : min(run, MAX_RIVAL_RUN)).toMillis();
        slots += each.slots();
      }
    }
    return Duration.ofMillis(round * Math.ceilDiv(own.held, Math.max(1, slots)));
  }

  /**
   * Takes a reserved slot that a held job is waiting for, and returns the slot's purpose; null if
   * there is no such slot.
   */
  @Nullable Purpose takeForHeld() {
    for (Demand demand : holders) {
      if (demand.reserved > 0 && demand.held > 0) {
        demand.reserved--;
        demand.running++;
        return demand.purpose;
      }
    }
    return null;
  }

  /** Frees the attempt's slot, and returns the demand that had it. */
  Demand freed(OpenAttempt attempt) {
    forgetSilent();
    Demand demand = demandOf(attempt.bid);
    demand.running--;
    demands.putLast(demand.purpose, demand);
    capacity.free(demand.type());
    return demand;
  }

  /**
   * Reserves a slot that was just freed for the same requester's next job, unless other jobs are
   * next in line.
   *
   * @return how long the slot is reserved; zero if it is not
   */
  Duration keep(Demand demand, Reservation bid) {
    if (demand.isRefused
        || freeSlots(demand) == 0
        || firstRival(demand) != demand
        || !context.bids.has(bid)) {
      return Duration.ZERO;
    }
    reserve(demand);
    context.bids.used(bid, context.now());
    return config.reservation();
  }

  private Demand demandOf(Reservation attempt) {
    return Objects.requireNonNull(
        demands.get(attempt.purpose()), "a demand with slots must not be evicted");
  }

  // Run times

  /** Records the run time of a successful attempt. Must be called before its slot is freed. */
  void succeeded(Reservation bid, Instant startedAt) {
    Demand demand = demandOf(bid);
    double seconds = Duration.between(startedAt, context.now()).toNanos() / 1e9;
    learn(bid.purpose().kind(), seconds);
    // A reserved slot whose next job is in transit also counts as busy.
    ToIntFunction<Demand> busy = each -> isUnused(each) ? each.running : each.slots();
    WorkType type = demand.type();
    boolean isFull = capacity.freeSlots(type) == 0;
    capacity.adapt(
        type,
        limit -> {
          if (capacity.used(type) > limit.limit()) {
            limit.exceeded(context.now());
          } else {
            limit.succeeded(startedAt, seconds, sum(rivalsOf(demand), busy), isFull, context.now());
          }
        });
  }

  /** Adds the run times of earlier jobs, the oldest first. */
  void remember(WorkType type, List<Duration> took) {
    took.forEach(each -> learn(new Kind(type, List.of()), each.toNanos() / 1e9));
  }

  private void learn(Kind kind, double seconds) {
    RunTimes known = runTimes.computeIfAbsent(kind, _ -> new RunTimes());
    runTimes.putLast(kind, known);
    known.add(seconds);
  }

  private @Nullable Duration runTime(Demand demand) {
    RunTimes known = runTimes.get(demand.purpose.kind());
    return known == null ? null : Duration.ofMillis(Math.round(known.expected() * 1e3));
  }

  // Time

  /** Frees slots that were not used in time. */
  void expire() {
    for (Demand demand : demands.values()) {
      if (demand.reserved > 0 && context.isPast(demand.reservedSince.plus(config.reservation()))) {
        release(demand);
      }
    }
  }

  /** Frees all reserved slots, because the worker accepts no more awards. */
  void drain() {
    context.isDraining = true;
    config.concurrency().keySet().forEach(this::withdraw);
  }

  /** Frees the reserved slots of this type. A requester must send a new offer to get more. */
  void withdraw(WorkType type) {
    for (Demand demand : demands.values()) {
      if (demand.type().equals(type)) {
        demand.isRefused = true;
        release(demand);
      }
    }
  }

  Optional<Instant> nextDeadline() {
    boolean isContested = demands.size() > 1 && sum(Demand::wantsSlot, _ -> 1) > 0;
    return demands.values().stream()
        .filter(each -> each.reserved > 0)
        .map(
            each ->
                each.reservedSince.plus(
                    isContested && !isUnused(each)
                        ? min(each.awardTime, config.reservation())
                        : config.reservation()))
        .min(Instant::compareTo);
  }

  /** The number of a type's slots that are reserved and waiting for an award. */
  int reserved(WorkType type) {
    return sum(each -> each.type().equals(type), each -> each.reserved);
  }
}
