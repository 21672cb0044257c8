package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.receipt;
import static io.grapevine.testing.JobSamples.reservation;
import static io.grapevine.testing.JobSamples.spec;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Declaration;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Kind;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.Usage;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.Comparables;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.scheduler.core.Scheduler;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.testing.Randomised;
import io.grapevine.testing.Settings;
import io.grapevine.testing.StoredLanes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A scheduler in virtual time, with a store that commits at once, and workers that bid, run jobs
 * and keep each slot for the next one. A claim takes a millisecond, and the lanes are shown once a
 * second while jobs wait in the store.
 */
final class SchedulerFixture {
  static final PeerId SELF = peer(100);
  static final Duration SECOND = Duration.ofSeconds(1);

  private static final Duration LATENCY = Duration.ofMillis(1);
  private static final Duration HELD = Duration.ofSeconds(3);
  private static final long MAX_PAYLOAD_SIZE = 8 << 20;

  final Scheduler scheduler;
  final Map<JobId, List<JobEvent>> store = new LinkedHashMap<>();
  final StoredLanes stored = new StoredLanes(job -> store.getOrDefault(job, List.of()));
  final List<SchedulerEffect> effects = new ArrayList<>();
  final List<Offer> offers = new ArrayList<>();

  /** Each award, such as "7 at 2" for job 7 at worker 2. */
  final List<String> awards = new ArrayList<>();

  /** The attempts that workers have begun. */
  final Set<AttemptId> started = new LinkedHashSet<>();

  /** The work types that a worker announces. */
  final Set<WorkType> announced = new LinkedHashSet<>();

  Instant now = START;
  String client = "client";

  /** So many of the next claims fail. */
  int failingClaims;

  /** How long the store takes to answer a claim. */
  Duration claimTime = LATENCY;

  private boolean isWatching;
  private final Map<PeerId, Machine> machines = new LinkedHashMap<>();
  private final Map<AttemptId, Machine> running = new LinkedHashMap<>();
  private final PriorityQueue<Later> network =
      new PriorityQueue<>(Comparator.comparing(Later::at).thenComparingInt(Later::order));
  private int order;

  private record Later(Instant at, int order, Runnable event) {}

  /** A simulated worker. */
  static final class Machine {
    final int number;
    final int slots;
    final Duration runTime;
    private int used;

    /** The attempts that wait for a slot. */
    private final Queue<AttemptId> held = new ArrayDeque<>();

    private Predicate<Kind> kinds = _ -> true;
    private Duration bidTime = LATENCY;
    private long maxPayloadSize = MAX_PAYLOAD_SIZE;
    private Attributes attributes = Attributes.NONE;
    private @Nullable Declaration declared;
    private boolean isGone;
    private boolean isStalled;
    private boolean isDeclining;
    private boolean reportsUse;
    private Supplier<@Nullable Failure> failure = () -> null;

    private Machine(int number, int slots, Duration runTime) {
      this.number = number;
      this.slots = slots;
      this.runTime = runTime;
    }

    Machine declaring(Declaration options) {
      declared = options;
      return this;
    }

    /** The worker ignores the offers of other types. */
    void only(WorkType type) {
      only(kind -> kind.type().equals(type));
    }

    /** The worker ignores the offers of other kinds. */
    void only(Predicate<Kind> wanted) {
      kinds = wanted;
    }

    Machine withSchema(String version) {
      attributes = new Attributes(new TreeMap<>(Map.of(Failure.SCHEMA_ATTRIBUTE, version)));
      return this;
    }

    /** The worker bids, and declines every award. */
    void declining() {
      isDeclining = true;
    }

    /** The worker counts the slots in use in its bids. All its jobs must be of one kind. */
    void reportingUse() {
      reportsUse = true;
    }

    Machine biddingAfter(Duration time) {
      bidTime = time;
      return this;
    }

    /** The worker accepts payloads of up to so many bytes. */
    void accepting(long bytes) {
      maxPayloadSize = bytes;
    }

    /** The worker fails at once what it gets. */
    Machine failing(@Nullable Failure next) {
      return answering(() -> next);
    }

    /** The worker asks for the failure of each job; without one it does the job. */
    Machine answering(Supplier<@Nullable Failure> next) {
      failure = next;
      return this;
    }
  }

  SchedulerFixture() {
    this(Settings.scheduler(SELF));
  }

  SchedulerFixture(SchedulerConfig config) {
    scheduler =
        new Scheduler(
            config,
            Randomised.ofSeed(1),
            _ -> 0,
            type -> announced.contains(type) ? 1 : 0,
            _ -> true);
  }

  static Bid bid(long offer, int worker, int slots) {
    return bid(offer, worker, slots, new Load(0, slots, slots, 0, 0));
  }

  static Bid bid(long offer, int worker, int slots, Load load) {
    return bid(offer, worker, slots, null, load, MAX_PAYLOAD_SIZE, Attributes.NONE, null);
  }

  private static Bid bid(
      long offer,
      int worker,
      int slots,
      @Nullable Integer inUse,
      Load load,
      long maxPayloadSize,
      Attributes attributes,
      @Nullable Declaration declared) {
    return new Bid(
        offer,
        peer(worker),
        reservation(worker),
        slots,
        inUse,
        HELD,
        maxPayloadSize,
        load,
        null,
        attributes,
        declared);
  }

  static int number(PeerId worker) {
    return IntStream.range(0, 1_000)
        .filter(number -> peer(number).equals(worker))
        .findFirst()
        .orElseThrow();
  }

  // What happens

  Machine worker(int number, int slots, Duration runTime) {
    Machine machine = new Machine(number, slots, runTime);
    machines.put(peer(number), machine);
    return machine;
  }

  /** The worker is gone, and its connections break. */
  void lose(Machine machine) {
    machine.isGone = true;
    machines.remove(peer(machine.number));
    List<AttemptId> lost =
        running.entrySet().stream()
            .filter(each -> each.getValue() == machine)
            .map(Map.Entry::getKey)
            .toList();
    lost.forEach(running::remove);
    lost.forEach(attempt -> news(new AttemptEvent.ConnectionLost(attempt, "reset")));
    handle(new SchedulerEvent.Disconnected(peer(machine.number)));
  }

  /** The worker is out of reach, and goes on with its jobs. */
  void disconnect(Machine machine) {
    machines.remove(peer(machine.number));
    List.copyOf(running.keySet()).stream()
        .filter(attempt -> running.get(attempt) == machine)
        .forEach(attempt -> news(new AttemptEvent.ConnectionLost(attempt, "reset")));
    handle(new SchedulerEvent.Disconnected(peer(machine.number)));
  }

  void reconnect(Machine machine) {
    machines.put(peer(machine.number), machine);
  }

  /** The worker lives, and its jobs do not end. */
  void stall(int number) {
    Objects.requireNonNull(machines.get(peer(number))).isStalled = true;
  }

  void submit(int... numbers) {
    for (int number : numbers) {
      submit(spec(number, 3, Delivery.AT_LEAST_ONCE));
    }
  }

  void submit(JobSpec spec) {
    handle(new SchedulerEvent.Submitted(new JobEvent.Submitted(spec.id(), now, spec, SELF)));
  }

  /** Puts a new job into the store, without a word to the scheduler. */
  void store(JobSpec spec) {
    JobEvent entry = new JobEvent.Submitted(spec.id(), now, spec, SELF);
    store.put(spec.id(), new ArrayList<>(List.of(entry)));
    addToLane(spec.id(), Duration.ZERO);
  }

  /** Gives the scheduler a job that waits in its memory, as after a take-over. */
  void resume(int number) {
    store(spec(number, 3, Delivery.AT_LEAST_ONCE));
    handle(stored.claim(job(number), now));
  }

  /** Cancels a job, wherever it waits. */
  void cancel(int number) {
    var request = new SchedulerEvent.CancelRequested(job(number), "changed my mind");
    if (stored.has(job(number))) {
      stored.cancel(request);
      handle(stored.claim(job(number), now));
    } else {
      handle(request);
    }
  }

  void news(AttemptEvent event) {
    handle(event);
  }

  /** Lets this time pass, with everything that happens meanwhile. */
  void run(Duration time) {
    Instant end = now.plus(time);
    int steps = 0;
    while (true) {
      assertThat(steps++).as("events until %s", now).isLessThan(1_000_000);
      Instant timer = scheduler.nextDeadline().orElse(Instant.MAX);
      Instant message = network.isEmpty() ? Instant.MAX : network.element().at();
      Instant next = Comparables.min(timer, message);
      if (next.isAfter(end)) {
        now = end;
        return;
      }
      now = Comparables.max(now, next);
      if (message.isAfter(timer)) {
        handle(new SchedulerEvent.DeadlineReached());
      } else {
        network.remove().event().run();
      }
    }
  }

  /** Handles an event, with everything that follows at once. */
  void handle(SchedulerEvent event) {
    Queue<SchedulerEvent> events = new ArrayDeque<>(List.of(event));
    while (!events.isEmpty()) {
      for (SchedulerEffect effect : scheduler.handle(events.remove(), now)) {
        effects.add(effect);
        carryOut(effect, events);
      }
    }
  }

  private void later(Duration delay, Runnable event) {
    network.add(new Later(now.plus(delay), order++, event));
  }

  private void carryOut(SchedulerEffect effect, Queue<SchedulerEvent> events) {
    switch (effect) {
      case SchedulerEffect.Write(long write, JobEvent entry, Content _) -> {
        store.computeIfAbsent(entry.job(), _ -> new ArrayList<>()).add(entry);
        events.add(new SchedulerEvent.Stored(entry.job(), write));
      }
      case SchedulerEffect.Enqueue(JobEvent.Submitted entry) -> {
        store(entry.spec());
        events.add(new SchedulerEvent.Enqueued(entry.spec()));
      }
      case SchedulerEffect.Admit(JobId job, SchedulerEffect.Claim claim) -> {
        var entry = new JobEvent.Submitted(job, now, claim.sample(), SELF);
        store.put(job, claim.historyOf(entry));
        events.add(StoredLanes.admitted(claim, claim.historyOf(entry)));
      }
      case SchedulerEffect.GiveBack(long write, JobId job, Duration pause) -> {
        addToLane(job, pause);
        events.add(new SchedulerEvent.Stored(job, write));
      }
      case SchedulerEffect.Claim claim -> later(claimTime, () -> handle(answer(claim)));
      case SchedulerEffect.PublishOffer(Offer offer) -> {
        offers.add(offer);
        int count = machines.size();
        events.add(new SchedulerEvent.OfferPublished(offer.id(), count, count));
        machines.values().forEach(each -> later(each.bidTime, () -> answer(each, offer)));
      }
      case SchedulerEffect.Dial dial -> dialled(dial);
      case SchedulerEffect.SendPayload payload -> later(LATENCY, () -> work(payload.attempt()));
      case SchedulerEffect.AbandonAttempt(AttemptId attempt, AttemptEnd _) -> free(attempt);
      default -> {}
    }
  }

  private void addToLane(JobId job, Duration pause) {
    Instant expiresAt = stored.add(job, now.plus(pause));
    later(
        Duration.between(now, expiresAt),
        () -> {
          if (stored.has(job)) {
            handle(stored.claim(job, now));
          }
        });
    if (!isWatching) {
      isWatching = true;
      later(StoredLanes.LOOK_INTERVAL, () -> look(false));
    }
  }

  /** The looks end when two in a row have found the store empty. */
  private void look(boolean wasEmpty) {
    handle(stored.look(now));
    boolean isEmpty = stored.size() == 0;
    isWatching = !(wasEmpty && isEmpty);
    if (isWatching) {
      later(StoredLanes.LOOK_INTERVAL, () -> look(isEmpty));
    }
  }

  private SchedulerEvent answer(SchedulerEffect.Claim claim) {
    if (failingClaims == 0) {
      return stored.claim(
          claim, now, entry -> Objects.requireNonNull(store.get(entry.job())).add(entry));
    }
    failingClaims--;
    return new SchedulerEvent.Claimed(claim.lane(), List.of(), SchedulerEvent.Claimed.Rest.UNKNOWN);
  }

  private void answer(Machine machine, Offer offer) {
    boolean isMeant = offer.workers().isEmpty() || offer.workers().contains(peer(machine.number));
    boolean isAble = machine.kinds.test(new Kind(offer.type(), offer.requirements()));
    if (machine.isGone || !isMeant || !isAble) {
      return;
    }
    int free = machine.slots - machine.used;
    if (free > 0) {
      Load load = new Load(machine.used, free, machine.slots, 0, 0);
      handle(
          new SchedulerEvent.BidReceived(
              bid(
                  offer.id(),
                  machine.number,
                  free,
                  machine.reportsUse ? machine.used : null,
                  load,
                  machine.maxPayloadSize,
                  machine.attributes,
                  machine.declared)));
    } else {
      Refusal busy = new Refusal(offer.id(), peer(machine.number), RefusalReason.BUSY, "");
      handle(new SchedulerEvent.RefusalReceived(busy));
    }
  }

  private void dialled(SchedulerEffect.Dial dial) {
    int job = (int) dial.attempt().job().value().getLeastSignificantBits();
    awards.add(job + " at " + number(dial.worker()));
    Machine machine = machines.get(dial.worker());
    if (machine == null) {
      later(LATENCY, () -> news(new AttemptEvent.DialFailed(dial.attempt(), "refused")));
    } else if (running.containsKey(dial.attempt())) {
      later(LATENCY, () -> news(new AttemptEvent.AwardConfirmed(dial.attempt())));
    } else if (machine.isDeclining || (machine.used >= machine.slots && !dial.mayWait())) {
      later(
          LATENCY,
          () ->
              news(new AttemptEvent.AwardDeclined(dial.attempt(), DeclineReason.NO_CAPACITY, "")));
    } else {
      if (machine.used < machine.slots) {
        machine.used++;
      } else {
        machine.held.add(dial.attempt());
      }
      running.put(dial.attempt(), machine);
      later(LATENCY, () -> news(new AttemptEvent.AwardConfirmed(dial.attempt())));
    }
  }

  private void work(AttemptId attempt) {
    Machine machine = running.get(attempt);
    if (machine == null || machine.held.contains(attempt) || !started.add(attempt)) {
      return;
    }
    Failure failure = machine.failure.get();
    if (failure != null) {
      free(attempt);
      news(new AttemptEvent.WorkFailed(attempt, failure, true, HELD));
      return;
    }

    Instant end = now.plus(machine.runTime);
    beat(attempt);
    later(
        Duration.between(now, end),
        () -> {
          if (running.containsKey(attempt) && !machine.isStalled) {
            Duration slotFor = machine.held.isEmpty() ? HELD : Duration.ZERO;
            free(attempt);
            Content result = content("result");
            Usage usage = new Usage(machine.runTime, 0, result.size());
            Receipt receipt =
                new Receipt(
                    attempt,
                    SELF,
                    peer(machine.number),
                    result.digest(),
                    usage,
                    Bytes.wrap(new byte[0]));
            news(new AttemptEvent.ResultReceived(attempt, result, receipt, slotFor));
          }
        });
  }

  private void beat(AttemptId attempt) {
    if (running.containsKey(attempt)) {
      news(new AttemptEvent.HeartbeatReceived(attempt, null));
      later(SECOND, () -> beat(attempt));
    }
  }

  /** The worker forgets this attempt, without a word to the scheduler. */
  void free(AttemptId attempt) {
    Machine machine = running.remove(attempt);
    if (machine == null || machine.held.remove(attempt)) {
      return;
    }
    AttemptId next = machine.held.poll();
    if (next == null) {
      machine.used--;
    } else {
      later(Duration.ZERO, () -> work(next));
    }
  }

  // Questions

  /** How many awards each worker got. */
  Map<Integer, Long> awardsByWorker() {
    return awards.stream()
        .map(award -> Integer.valueOf(award.substring(award.lastIndexOf(' ') + 1)))
        .collect(Collectors.groupingBy(worker -> worker, TreeMap::new, Collectors.counting()));
  }

  /** What a job waits for, in memory or in the store. */
  Optional<WaitReason> waitReason(int number) {
    if (!stored.has(job(number))) {
      return scheduler.waitReason(job(number), now);
    }
    JobSpec spec = JobEvent.submission(store.getOrDefault(job(number), List.of())).spec();
    return scheduler.waitReason(Lanes.of(spec), now);
  }

  Optional<Outcome> outcome(int job) {
    List<JobEvent> history = store.getOrDefault(job(job), List.of());
    return !history.isEmpty() && history.getLast() instanceof JobEvent.Concluded end
        ? Optional.of(end.outcome())
        : Optional.empty();
  }

  /** The number of jobs that succeeded. */
  long succeeded() {
    return store.values().stream()
        .filter(
            history ->
                history.getLast() instanceof JobEvent.Concluded end
                    && end.outcome().status() == JobStatus.SUCCEEDED)
        .count();
  }
}
