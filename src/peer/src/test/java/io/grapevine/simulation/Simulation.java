package io.grapevine.simulation;

import static io.grapevine.simulation.Safety.require;
import static io.grapevine.testing.JobSamples.ECHO;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Priority;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.libp2p.discovery.Discovery;
import io.grapevine.scheduler.ReconnectPolicy;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.queue.JobQueueLimits;
import io.grapevine.simulation.SimulatedPeer.Defect;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Randomised;
import io.grapevine.testing.Settings;
import io.grapevine.worker.WorkerConfig;
import io.grapevine.worker.WorkerEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One world, drawn from a seed. For a quarter of a minute jobs are submitted while everything goes
 * wrong; then the faults heal, and every job of a requester that lives must be over by its
 * deadline, no slot may be lost, and new jobs must succeed.
 */
final class Simulation {
  private static final WorkType RARE = new WorkType("rare");
  private static final Duration STORM = Duration.ofSeconds(15);
  private static final Duration LONGEST_TIMEOUT = Duration.ofSeconds(50);
  private static final Duration PROBE_TIME = Duration.ofMinutes(2);

  /** Timers are late, and what happens counts when it is written. */
  private static final Duration TIMER_SLACK = Duration.ofMillis(90);

  /** Neither travels with its award, and a worker would keep the second one on its disk. */
  private static final List<Content> LARGE =
      List.of(
          Content.of("text/plain", new byte[70_000]), Content.of("text/plain", new byte[140_000]));

  private static final int POISON_EVERY = 7;
  private static final double LOSS_OF_DISK = 0.1;

  /** Time in which jobs end that are past theirs when a store works again. */
  private static final Duration RECOVERY = Duration.ofSeconds(8);

  /** Time in which all jobs end after the storm. A search for a worker outlasts every timeout. */
  private static final Duration SETTLING = ReconnectPolicy.defaults().search().plus(RECOVERY);

  /**
   * The longest wait beside a free slot. Five seconds allow for a look at the store, a turn to ask
   * and the pause between two offers, or for the run of a faster worker. For ten more, a worker may
   * reserve its slot for one kind after another whose jobs have started elsewhere.
   */
  private static final Duration START_BOUND = Duration.ofSeconds(15);

  private final RandomGenerator random;
  private final World world;
  private final Network network;
  private final Safety safety = new Safety();
  private final List<SimulatedPeer> requesters = new ArrayList<>();
  private final Duration slack;

  /** A limit that leaves room for several payloads. */
  private final int maxBytes;

  /** Whether jobs may end late, because a store failed. */
  private final boolean harmsStores;

  /** Whether jobs differ in client, priority and requirements, as they do for odd seeds. */
  private final boolean isDiverse;

  /**
   * Whether workers become unable to work, and stores run full, as they do for half of the seeds.
   */
  private final boolean hasSickMachines;

  /** Whether the second worker fails every job at once, as it does for a third of the seeds. */
  private final boolean hasBrokenWorker;

  private Simulation(long seed, Transcript transcript) {
    random = Randomised.ofSeed(seed);
    isDiverse = seed % 2 != 0;
    hasSickMachines = Math.floorMod(seed, 4) >= 2;
    hasBrokenWorker = Math.floorMod(seed, 3) == 0;
    world = new World(random, FaultRates.any(random), transcript);
    network = new Network(world);
    boolean hasSlowLinks = Math.floorMod(seed, 5) == 3;
    network.nanosPerByte = hasSlowLinks ? random.nextLong(100, 3_000) : 0;
    maxBytes = hasSlowLinks ? 1 << 20 : 1_000;
    // A job may be on its way to the store at its deadline. It is then claimed, and concluded.
    slack = TIMER_SLACK.plusMillis(3 * world.faults().commitMillis());
    harmsStores = world.faults().harmStores();
  }

  /** Runs the world of this seed. A failure tells how it came about. */
  static Safety run(long seed) {
    return explained(seed, Simulation::runStorm);
  }

  /** Runs a world, and again with a transcript if it fails. */
  private static Safety explained(long seed, Function<Simulation, Safety> story) {
    try {
      return story.apply(new Simulation(seed, Transcript.none()));
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError(
          "the world of seed %d: %s%n%s"
              .formatted(seed, failure.getMessage(), replay(seed, story).tail(150)),
          failure);
    }
  }

  /** Runs the world of this seed, without a word on how a failure came about. */
  static Safety runOnce(long seed) {
    return new Simulation(seed, Transcript.none()).runStorm();
  }

  /** Runs a world whose peers are sound and answer late for a minute. Every job must succeed. */
  static Safety runOverloaded(long seed) {
    return new Simulation(seed, Transcript.none()).overload();
  }

  /** Runs a world in which only requesters fail. Every job must succeed, and run exactly once. */
  static Safety runWithFailingRequesters(long seed) {
    return explained(seed, Simulation::failRequesters);
  }

  /**
   * Runs a world whose requester is off for a while, and whose workers then take long to dial it
   * again. Every job that was running must succeed in that run.
   */
  static Safety runWithLateWorkers(long seed) {
    return explained(seed, Simulation::reconnectLate);
  }

  /** Runs a single peer on a busy machine. Every job must succeed, and run exactly once. */
  static Safety runOnBusyMachine(long seed) {
    return explained(seed, Simulation::delayOwnWorker);
  }

  /** Runs a world whose only faults are full disks. Every job must succeed in its first attempt. */
  static Safety runWithSickMachines(long seed) {
    return explained(seed, Simulation::sickenMachines);
  }

  /** Runs a world without faults, in which many kinds, priorities and clients compete for slots. */
  static Safety runContended(long seed) {
    return explained(seed, Simulation::contend);
  }

  /** Runs the world of this seed, as far as it goes, and writes down what happens. */
  static Transcript replay(long seed) {
    return replay(seed, Simulation::runStorm);
  }

  private static Transcript replay(long seed, Function<Simulation, Safety> story) {
    Transcript transcript = Transcript.recording();
    try {
      var _ = story.apply(new Simulation(seed, transcript));
    } catch (AssertionError | RuntimeException failure) {
      transcript.add(JobSamples.START, failure::toString);
    }
    return transcript;
  }

  /** What comes out of a job. */
  static Content resultOf(JobId job) {
    return JobSamples.content("result of " + job);
  }

  /** Whether every handler finds fault with the input of this job. */
  static boolean isPoison(JobId job) {
    return job.value().getLeastSignificantBits() % POISON_EVERY == 0;
  }

  private Safety runStorm() {
    populate();
    SimulatedPeer second = network.peers().get(1);
    if (hasBrokenWorker) {
      second.defect = random.nextBoolean() ? Defect.NO_ENCODER : Defect.NO_DECODER;
    }
    for (int count = 3 + random.nextInt(10); count > 0; count--) {
      world.after(world.upTo(10_000), this::submitAny);
    }
    if (random.nextInt(3) == 0) {
      network.hasShortJobs = true;
      for (int count = 0; count < 3; count++) {
        world.after(world.upTo(10_000), this::submitBurst);
      }
    }
    if (isDiverse && random.nextInt(5) == 0) {
      world.after(world.upTo(10_000), this::submitManyKinds);
    }
    if (hasSickMachines) {
      network.peers().forEach(peer -> sicken(peer, 8_000, 7_000));
    }
    world.after(Duration.ofMillis(100), this::misfortune);
    world.runFor(STORM);
    heal();
    world.runFor(SETTLING.plus(slack));
    requireEverythingIsOver();
    if (second.defect == Defect.NO_DECODER) {
      // The probe could be its trial job.
      second.defect = null;
    }
    probe();
    safety.recovered(network.peers().stream().mapToLong(SimulatedPeer::recovered).sum());
    return safety;
  }

  private Safety overload() {
    world.turn(FaultRates.overload());
    for (int number = 1; number <= 3; number++) {
      SchedulerConfig usual = Settings.scheduler(JobSamples.peer(number));
      SchedulerConfig patient =
          new SchedulerConfig(
              usual.self(),
              usual.policy(),
              usual.dialTimeout(),
              PROBE_TIME,
              usual.reconnect(),
              usual.queue(),
              true,
              usual.maxWrites());
      WorkerConfig worker = Settings.worker(types(2)).reservation(Duration.ofSeconds(20)).config();
      SimulatedStore store = new SimulatedStore(world, safety);
      SimulatedPeer peer =
          new SimulatedPeer(
              number, Behaviour.HONEST, worker, patient, store, world, network, safety);
      store.share(peer);
      network.add(peer);
    }
    for (int count = 0; count < 10; count++) {
      Delivery delivery = random.nextBoolean() ? Delivery.AT_MOST_ONCE : Delivery.AT_LEAST_ONCE;
      JobSpec spec = spec(ECHO, Duration.ofMinutes(10), 1 + random.nextInt(2), delivery);
      if (!isPoison(spec.id())) {
        network.peers().get(random.nextInt(3)).requester().submit(spec);
      }
    }
    world.runFor(Duration.ofMinutes(1));
    heal();
    world.runFor(Duration.ofMinutes(10));
    for (ObservedJob watched : safety.jobs().values()) {
      require(
          watched.outcome != null && watched.outcome.status() == JobStatus.SUCCEEDED,
          "overload delays jobs and fails none",
          watched.outcome);
    }
    return safety;
  }

  private Safety failRequesters() {
    world.turn(FaultRates.calm());
    if (random.nextBoolean()) {
      network.hasShortJobs = true;
    }
    SimulatedStore shared = new SimulatedStore(world, safety);
    for (int number = 1; number <= 5; number++) {
      boolean isRequester = number > 2;
      if (isRequester) {
        requesters.add(addPeer(number, RARE, shared));
      } else {
        addPeer(number, ECHO, ownStore());
      }
    }
    for (int count = 0; count < 30; count++) {
      Delivery delivery = random.nextBoolean() ? Delivery.AT_MOST_ONCE : Delivery.AT_LEAST_ONCE;
      JobSpec spec = spec(ECHO, PROBE_TIME, 3, delivery);
      if (!isPoison(spec.id())) {
        world.after(world.upTo(5_000), () -> anyRequester().requester().submit(spec));
      }
    }
    for (int count = 0; count < 8; count++) {
      world.after(world.upTo(10_000), () -> failRequester(anyRequester()));
    }
    world.runFor(PROBE_TIME);
    safety.jobs().values().stream()
        .filter(it -> it.stored)
        .forEach(it -> requireOneRun(it, "a fault of a requester alone repeats no attempt"));
    return safety;
  }

  private Safety reconnectLate() {
    world.turn(FaultRates.calm());
    SimulatedStore shared = new SimulatedStore(world, safety);
    List<SimulatedPeer> workers =
        List.of(addPeer(1, ECHO, ownStore()), addPeer(2, ECHO, ownStore()));
    SimulatedPeer first = addPeer(3, RARE, shared);
    requesters.add(first);
    boolean hasSuccessor = random.nextBoolean();
    if (hasSuccessor) {
      requesters.add(addPeer(4, RARE, shared));
    }
    for (int count = 0; count < 8; count++) {
      Duration timeout = random.nextBoolean() ? STORM : Duration.ofHours(1);
      submitValid(first, timeout, random.nextBoolean() ? STORM : null);
    }
    world.runFor(world.between(100, 1_500));
    Duration away = world.upTo(120_000);
    Duration apart =
        (hasSuccessor ? Duration.ZERO : away)
            .plus(world.upTo(Discovery.MAX_DIAL_INTERVAL.toMillis()));
    requesters.forEach(peer -> workers.forEach(worker -> network.part(peer, worker, apart)));
    die(first, away, true);
    world.runFor(Duration.ofMillis(100));
    List<ObservedJob> running =
        safety.jobs().values().stream().filter(it -> it.runs > 0 && it.requester == first).toList();
    world.runFor(Duration.ofMinutes(10));
    running.forEach(it -> requireOneRun(it, "a requester waits until its workers dial it again"));
    for (ObservedJob watched : safety.jobs().values()) {
      require(
          watched.latestPayloadAt.isBefore(watched.deadline.plus(slack)),
          "no job starts after its timeout",
          watched.job);
    }
    return safety;
  }

  private Safety delayOwnWorker() {
    world.turn(FaultRates.calm());
    network.ownDelayMillis = random.nextLong(1_000, 20_000);
    SimulatedPeer peer = addPeer(1, ECHO, ownStore());
    for (int count = 0; count < 8; count++) {
      submitValid(peer, Duration.ofHours(1), random.nextBoolean() ? Duration.ofMinutes(10) : null);
    }
    world.runFor(Duration.ofHours(1));
    safety.jobs().values().forEach(it -> requireOneRun(it, "a peer waits for its own worker"));
    require(
        Set.of(AttemptEnd.SUCCEEDED, AttemptEnd.DECLINED, AttemptEnd.NOT_BEGUN)
            .containsAll(safety.ends().keySet()),
        "a peer never gives up on its own worker",
        safety.ends());
    return safety;
  }

  private SimulatedStore ownStore() {
    return new SimulatedStore(world, safety);
  }

  /** Adds an honest peer with two slots and the usual settings. */
  private SimulatedPeer addPeer(int number, WorkType type, SimulatedStore store) {
    WorkerConfig worker =
        Settings.worker(Map.of(type, 2))
            .resultRetention(Duration.ofHours(1))
            .maxResults(100)
            .config();
    SchedulerConfig config = Settings.scheduler(JobSamples.peer(number));
    SimulatedPeer peer =
        new SimulatedPeer(number, Behaviour.HONEST, worker, config, store, world, network, safety);
    store.share(peer);
    network.add(peer);
    return peer;
  }

  /** Submits a job with any delivery and few attempts, unless its input would be bad. */
  private void submitValid(
      SimulatedPeer requester, Duration timeout, @Nullable Duration attemptTimeout) {
    Delivery delivery = random.nextInt(4) == 0 ? Delivery.AT_MOST_ONCE : Delivery.AT_LEAST_ONCE;
    JobSpec plain = spec(ECHO, timeout, 1 + random.nextInt(3), delivery);
    JobOptions options = plain.options().toBuilder().attemptTimeout(attemptTimeout).build();
    if (!isPoison(plain.id())) {
      requester
          .requester()
          .submit(new JobSpec(plain.id(), ECHO, plain.payload(), options, null, "ada"));
    }
  }

  private static void requireOneRun(ObservedJob watched, String rule) {
    require(
        watched.runs == 1
            && watched.outcome != null
            && watched.outcome.status() == JobStatus.SUCCEEDED,
        rule,
        watched.runs,
        watched.job);
  }

  private Safety sickenMachines() {
    world.turn(FaultRates.calm());
    network.hasShortJobs = random.nextBoolean();
    Duration timeout = Duration.ofHours(1);
    for (int number = 1 + random.nextInt(3); number > 0; number--) {
      SimulatedPeer peer = addPeer(number, ECHO, ownStore());
      requesters.add(peer);
      sicken(peer, 3_000, 600_000);
    }
    for (int count = 0; count < 12; count++) {
      Delivery delivery = random.nextBoolean() ? Delivery.AT_MOST_ONCE : Delivery.AT_LEAST_ONCE;
      JobSpec plain = spec(ECHO, timeout, 1 + random.nextInt(2), delivery);
      JobOptions options =
          plain.options().toBuilder().attemptTimeout(Duration.ofSeconds(10)).build();
      JobSpec spec = new JobSpec(plain.id(), ECHO, plain.payload(), options, null, "ada");
      if (!isPoison(spec.id())) {
        world.after(world.upTo(5_000), () -> anyRequester().requester().submit(spec));
      }
    }
    world.runFor(Duration.ofMinutes(15));
    for (ObservedJob watched : safety.jobs().values()) {
      require(
          watched.runs == 1
              && watched.outcome != null
              && watched.outcome.status() == JobStatus.SUCCEEDED
              && watched.job.attempts().getLast().number() == 1,
          "a sick machine makes a job wait, and costs it no attempt",
          watched.runs,
          watched.outcome,
          watched.job);
    }
    return safety;
  }

  /** The peer's worker will be unable to work for a while, and its store may run full. */
  private void sicken(SimulatedPeer peer, long latestStartMillis, long longestMillis) {
    SimulatedPeer.Detection[] steps = SimulatedPeer.Detection.values();
    world.after(
        world.upTo(latestStartMillis),
        () -> peer.disableWorker(world.upTo(longestMillis), steps[random.nextInt(steps.length)]));
    if (random.nextBoolean()) {
      world.after(world.upTo(latestStartMillis), () -> peer.fillStore(world.upTo(longestMillis)));
    }
  }

  /** No fault, pause, limit or key can explain a wait here, and the workers are equally fast. */
  private Safety contend() {
    world.turn(FaultRates.calm());
    network.hasShortJobs = random.nextInt(3) == 0;
    SimulatedStore shared = new SimulatedStore(world, safety);
    for (int number = 2 + random.nextInt(3); number > 0; number--) {
      SimulatedStore store = random.nextBoolean() ? shared : new SimulatedStore(world, safety);
      WorkerConfig worker =
          Settings.worker(Map.of(number == 3 ? RARE : ECHO, 1 + random.nextInt(4)))
              .attributes(Attributes.of(Map.of("zone", "zone-" + 9 * random.nextInt(2))))
              .config();
      SchedulerConfig config = Settings.scheduler(JobSamples.peer(number));
      SimulatedPeer peer =
          new SimulatedPeer(
              number, Behaviour.HONEST, worker, config, store, world, network, safety);
      store.share(peer);
      network.add(peer);
      requesters.add(peer);
    }
    int kinds = 1 << random.nextInt(8);
    for (int burst = 0; burst < 3; burst++) {
      SimulatedPeer requester = anyRequester();
      Duration wait = world.upTo(10_000);
      for (int count = random.nextInt(burst == 0 ? 70 : 15); count >= 0; count--) {
        Delivery delivery = random.nextInt(5) == 0 ? Delivery.AT_MOST_ONCE : Delivery.AT_LEAST_ONCE;
        JobSpec plain =
            spec(random.nextInt(8) == 0 ? RARE : ECHO, Duration.ofMinutes(10), 3, delivery);
        JobSpec spec = varied(plain, random.nextInt(kinds));
        world.after(wait, () -> requester.requester().submit(spec));
      }
    }
    Instant submitted = world.now().plusSeconds(10);
    while (world.now().isBefore(submitted)
        || safety.jobs().values().stream().anyMatch(this::awaitsStart)) {
      world.runFor(Duration.ofMillis(100));
      network.peers().forEach(worker -> safety.requireBoundedStart(worker, START_BOUND));
    }
    return safety;
  }

  private boolean awaitsStart(ObservedJob watched) {
    boolean awaits =
        watched.runs == 0
            && network.peers().stream().anyMatch(peer -> peer.suits(watched.job.spec()));
    require(
        !awaits || watched.outcome == null,
        "without faults, a job that suits a worker runs",
        watched.outcome);
    return awaits;
  }

  private SimulatedPeer anyRequester() {
    return requesters.get(random.nextInt(requesters.size()));
  }

  /** The requester is taken for dead, is killed, or stops for an upgrade. */
  private void failRequester(SimulatedPeer peer) {
    if (!peer.isAlive()) {
      return;
    }
    switch (random.nextInt(3)) {
      case 0 -> peer.requester().store().takeOver(peer);
      case 1 -> die(peer, world.upTo(5_000), true);
      default -> drain(peer);
    }
  }

  /** The first peer is an honest worker; whatever else there is, is left to chance. */
  private void populate() {
    Behaviour[] behaviours = Behaviour.values();
    int count = 2 + random.nextInt(7);
    boolean sharesStore = random.nextInt(3) == 0;
    SimulatedStore store = new SimulatedStore(world, safety);
    for (int number = 1; number <= count; number++) {
      boolean isFirst = number == 1;
      Behaviour behaviour =
          isFirst || random.nextBoolean()
              ? Behaviour.HONEST
              : behaviours[random.nextInt(behaviours.length)];
      WorkerConfig config = isFirst ? reliable() : anyWorker();
      if (!sharesStore) {
        store = new SimulatedStore(world, safety);
      }
      SimulatedPeer peer =
          new SimulatedPeer(
              number, behaviour, config, anyScheduler(number), store, world, network, safety);
      store.share(peer);
      store.beforeAnswer = this::harmClaimant;
      network.add(peer);
      if (number == count || random.nextInt(3) == 0) {
        requesters.add(peer);
      }
    }
  }

  private WorkerConfig reliable() {
    return Settings.worker(types(1 + random.nextInt(3))).maxResultsDisk(1_000).config();
  }

  private WorkerConfig anyWorker() {
    return Settings.worker(types(1 + random.nextInt(4)))
        .reservation(world.between(300, 4_000))
        .maxPayloadSize(random.nextInt(8) == 0 ? 1 : maxBytes)
        .resultRetention(world.between(500, 10_000))
        .maxResults(1 + random.nextInt(5))
        .maxResultsDisk(random.nextBoolean() ? 0 : 150)
        .config();
  }

  private SortedMap<WorkType, Integer> types(int most) {
    SortedMap<WorkType, Integer> types = new TreeMap<>();
    types.put(ECHO, 1 + random.nextInt(most));
    if (random.nextInt(3) == 0) {
      types.put(RARE, 1);
    }
    return types;
  }

  /** In some worlds, a requester has room for very few jobs. */
  private SchedulerConfig anyScheduler(int number) {
    boolean small = random.nextInt(4) == 0;
    return new SchedulerConfig(
        JobSamples.peer(number),
        random.nextInt(4) == 0 ? SelectionPolicy.FAIR : SelectionPolicy.SOONEST,
        world.between(100, 2_000),
        world.between(300, 3_000),
        random.nextBoolean() ? ReconnectPolicy.defaults() : anyReattachment(),
        small
            ? new JobQueueLimits(
                1 + random.nextInt(3), maxBytes, 1 + random.nextInt(3), maxBytes / 2)
            : Settings.queue(),
        true,
        random.nextInt(8) == 0 ? 5 : 10_000);
  }

  private ReconnectPolicy anyReattachment() {
    Duration pause = world.between(10, 500);
    return new ReconnectPolicy(
        world.between(100, 30_000),
        world.between(100, 5_000),
        world.between(50, 2_000),
        pause,
        pause.plus(world.upTo(1_000)),
        world.between(100, 3_000));
  }

  private void submitAny() {
    submit(anySpec(), anyRequester(), 5_000);
  }

  /** Submits more short jobs than there are slots, so that workers hold some. */
  private void submitBurst() {
    SimulatedPeer requester = anyRequester();
    for (int count = 0; count < 15; count++) {
      Delivery delivery = random.nextInt(10) == 0 ? Delivery.AT_MOST_ONCE : Delivery.AT_LEAST_ONCE;
      submit(spec(ECHO, STORM, 2 + random.nextInt(2), delivery), requester, 1_000);
    }
  }

  /** Submits more kinds than may ask for slots at once. */
  private void submitManyKinds() {
    SimulatedPeer requester = anyRequester();
    for (int kind = 0; kind < 40; kind++) {
      requester.requester().submit(varied(spec(ECHO, STORM, 2, Delivery.AT_LEAST_ONCE), kind));
    }
  }

  /**
   * Gives a job any client and priority, and a requirement. Few workers, if any, meet every tenth
   * kind.
   */
  private JobSpec varied(JobSpec job, int kind) {
    Comparison is = kind % 10 == 9 ? Comparison.EQUALS : Comparison.DIFFERS;
    List<Requirement> hard = List.of(new Requirement("zone", is, "zone-" + kind));
    Priority[] priorities = Priority.values();
    JobOptions options =
        job.options().toBuilder()
            .priority(priorities[random.nextInt(priorities.length)])
            .requirements(new Requirements(hard, List.of()))
            .build();
    return new JobSpec(
        job.id(), job.type(), job.payload(), options, job.parent(), "client-" + random.nextInt(3));
  }

  /** Submits a job, and sometimes cancels it within so many milliseconds. */
  private void submit(JobSpec spec, SimulatedPeer requester, int cancelMillis) {
    requester.requester().submit(isDiverse ? varied(spec, random.nextInt(2)) : spec);
    if (random.nextInt(6) == 0) {
      var cancel = new SchedulerEvent.CancelRequested(spec.id(), "");
      world.after(world.upTo(cancelMillis), () -> requester.requester().cancel(cancel));
    }
  }

  private JobSpec spec(WorkType type, Duration timeout, int maxAttempts, Delivery delivery) {
    JobId id = world.nextJob();
    Content payload =
        network.nanosPerByte > 0 && random.nextBoolean()
            ? LARGE.get(random.nextInt(LARGE.size()))
            : JobSamples.content("payload of " + id);
    return new JobSpec(
        id,
        type,
        payload,
        JobOptions.builder().timeout(timeout).maxAttempts(maxAttempts).delivery(delivery).build(),
        null,
        "ada");
  }

  private JobSpec anySpec() {
    JobSpec plain =
        spec(
            random.nextInt(5) == 0 ? RARE : ECHO,
            world.between(500, LONGEST_TIMEOUT.toMillis() - 100),
            1 + random.nextInt(4),
            random.nextInt(3) == 0 ? Delivery.AT_MOST_ONCE : Delivery.AT_LEAST_ONCE);
    JobOptions options =
        JobOptions.builder()
            .attemptTimeout(random.nextInt(4) == 0 ? world.between(200, 3_000) : null)
            .workers(
                random.nextInt(8) == 0 ? Set.of(JobSamples.peer(1), JobSamples.peer(2)) : Set.of())
            .build();

    return new JobSpec(
        plain.id(),
        plain.type(),
        plain.payload(),
        options.toBuilder()
            .timeout(plain.timeout())
            .labels(plain.options().labels())
            .maxAttempts(plain.maxAttempts())
            .delivery(plain.options().delivery())
            .build(),
        null,
        "ada");
  }

  /** Ten times a second, everybody may have bad luck. */
  private void misfortune() {
    if (world.faults().equals(FaultRates.calm())) {
      return;
    }
    for (SimulatedPeer peer : network.peers()) {
      if (world.chance(world.faults().partition() / 10)) {
        SimulatedPeer other = network.peers().get(random.nextInt(network.peers().size()));
        network.part(peer, other, world.upTo(4_000));
      }
      harm(peer);
      if (peer.isAlive() && world.chance(world.faults().crash() / 10)) {
        if (world.chance(0.5)) {
          die(peer, world.upTo(4_000));
        } else {
          // While it is away, those that finish what it asked for die and live again.
          die(peer, world.between(2_000, 5_000));
          network.peers().forEach(this::dieSoon);
        }
      }
      if (peer.number() > 1 && world.chance(0.004)) {
        peer.tellWorker(new WorkerEvent.DrainRequested());
        world.after(world.upTo(2_000), () -> stopOrKill(peer));
      }
      if (world.chance(0.05)) {
        peer.tellWorker(new WorkerEvent.DeadlineReached());
      }
    }
    world.after(Duration.ofMillis(100), this::misfortune);
  }

  /** A rented machine may be killed before its worker has handed anything back. */
  private void stopOrKill(SimulatedPeer peer) {
    boolean isStormy = !world.faults().equals(FaultRates.calm());
    if (isStormy && peer.isAlive() && world.chance(0.5)) {
      die(peer, world.upTo(4_000));
    } else {
      peer.tellWorker(new WorkerEvent.StopRequested());
    }
  }

  private void harm(SimulatedPeer peer) {
    SimulatedStore store = peer.requester().store();
    if (world.chance(world.faults().storeFreeze() / 10)) {
      store.freeze(world.upTo(4_000));
    }
    if (peer.isAlive() && world.chance(world.faults().leaseLoss() / 10)) {
      store.takeOver(peer);
    }
    if (world.chance(world.faults().crash() / 30)) {
      Duration time = world.between(2_000, 4_000);
      safety.jobs().values().stream()
          .filter(watched -> watched.requester == peer && peer.isAlive())
          .forEach(watched -> watched.requesterStalled(time));
      peer.requester().handle(new SchedulerEvent.ProcessStalled(time));
    }
    if (peer.isAlive() && world.chance(world.faults().crash() / 30)) {
      drain(peer);
    }
  }

  /** The moment between a claim and its answer is too short to leave its faults to chance. */
  private void harmClaimant(SimulatedPeer peer) {
    if (world.chance(world.faults().crash() / 4)) {
      die(peer, world.upTo(4_000));
    } else if (world.chance(world.faults().leaseLoss() / 2)) {
      peer.requester().store().takeOver(peer);
    }
  }

  private void drain(SimulatedPeer peer) {
    peer.requester().handle(new SchedulerEvent.Drain());
    int life = peer.life();
    world.after(
        world.upTo(1_000),
        () -> {
          if (peer.isAlive() && peer.life() == life) {
            die(peer, world.upTo(1_000), true);
          }
        });
  }

  private void dieSoon(SimulatedPeer peer) {
    world.after(
        world.upTo(3_000),
        () -> {
          if (peer.isAlive() && !world.faults().equals(FaultRates.calm())) {
            die(peer, world.upTo(500));
          }
        });
  }

  private void die(SimulatedPeer peer, Duration away) {
    die(peer, away, !world.chance(LOSS_OF_DISK));
  }

  private void die(SimulatedPeer peer, Duration away, boolean keepsDisk) {
    peer.crash(keepsDisk);
    world.after(world.upTo(1_000), () -> othersNotice(peer));
    world.after(away, peer::restart);
  }

  private void othersNotice(SimulatedPeer gone) {
    for (SimulatedPeer peer : network.peers()) {
      if (peer != gone && peer.isAlive()) {
        peer.requester().handle(new SchedulerEvent.Disconnected(gone.id()));
      }
    }
  }

  private void heal() {
    world.turn(FaultRates.calm());
    network.heal();
    network.peers().forEach(peer -> peer.requester().store().heal());
    network.peers().stream().filter(peer -> !peer.isAlive()).forEach(SimulatedPeer::restart);
  }

  private void requireEverythingIsOver() {
    for (ObservedJob watched : safety.jobs().values()) {
      if (watched.isPromised()) {
        Instant endedAt = watched.endedAt;
        Instant latest = watched.latestEnd().plus(slack);
        Instant healed = watched.requester.clock().minus(SETTLING).minus(slack);
        require(
            endedAt != null
                && (!endedAt.isAfter(latest)
                    || (harmsStores && !endedAt.isAfter(healed.plus(RECOVERY)))),
            "every job ends in time",
            watched.job);
      }
    }
    for (SimulatedPeer peer : network.peers()) {
      Load load = peer.worker().load(0, 0, _ -> false);
      require(load.running() + load.reserved() == 0, "no slot is lost", peer, load);
    }
  }

  /** With one honest worker and no faults, a job succeeds, whoever else bids for it. */
  private void probe() {
    for (SimulatedPeer requester : requesters) {
      while (isPoison(world.peekJob())) {
        world.nextJob();
      }
      JobSpec spec = spec(ECHO, PROBE_TIME, 30, Delivery.AT_LEAST_ONCE);
      requester.requester().submit(spec);
      world.runFor(PROBE_TIME);
      ObservedJob watched = safety.observed(spec.id());
      require(
          watched.outcome != null && watched.outcome.status() == JobStatus.SUCCEEDED,
          "with an honest worker and no faults, a job succeeds",
          watched.outcome);
    }
  }
}
