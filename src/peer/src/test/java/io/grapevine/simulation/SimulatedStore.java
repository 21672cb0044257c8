package io.grapevine.simulation;

import io.grapevine.coordination.store.InMemoryJobStore;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.limits.Comparables;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.Claimed;
import io.grapevine.scheduler.SchedulerEvent.Recovered;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.StoredLanes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The store of one requester, or of several. It keeps entries in order and in groups. It can
 * freeze, fail, commit a write after it has failed, and give the jobs of a requester that it takes
 * for dead to another one. Jobs without a requester wait in its lanes.
 */
final class SimulatedStore {
  /** After so many looks at an empty store no scheduler knows a lane, so the looks pause. */
  private static final int EMPTY_LOOKS = 4;

  /** The ways in which a claim goes wrong. */
  enum ClaimFault {
    ROLLED_BACK,
    COMMITTED_BUT_FAILED,
    LIMITED,
    REQUESTER_DIED,
    REQUESTER_FENCED
  }

  private final World world;
  private final Safety safety;
  private final List<SimulatedPeer> requesters = new ArrayList<>();
  private final Map<JobId, SimulatedPeer> owners = new LinkedHashMap<>();

  /** Jobs of which an entry was lost: nothing more is kept until their owner reads them. */
  private final Set<JobId> incomplete = new LinkedHashSet<>();

  /** Requesters that were taken for dead. */
  private final Set<SimulatedPeer> fenced = new LinkedHashSet<>();

  private final List<Write> unwritten = new ArrayList<>();

  /** Writes that have failed and are committed all the same, at the latest before a read. */
  private final List<Write> late = new ArrayList<>();

  private JobStore kept = new InMemoryJobStore();
  private StoredLanes lanes = new StoredLanes(kept::history);

  /** Claimed jobs of which their owner has not heard yet. */
  private final Map<JobId, Recovered> undelivered = new LinkedHashMap<>();

  /** New jobs whose claim is not committed yet, so that no client can know of them. */
  private final Map<JobId, SimulatedPeer> admitting = new LinkedHashMap<>();

  /** The answers to committed claims, in their order. */
  private final List<Runnable> claimAnswers = new ArrayList<>();

  /** What may happen to a requester between the commit of its awards and the answer. */
  Consumer<SimulatedPeer> beforeAnswer = _ -> {};

  private int looksLeft;
  private final Duration clockSkew;
  private boolean committing;
  private Instant frozenUntil = Instant.MIN;

  /**
   * How often each requester was taken for dead. What it wrote before that is not kept any more.
   */
  private final Map<SimulatedPeer, Integer> epochs = new LinkedHashMap<>();

  /** An effect that changes one job. */
  private record Write(SimulatedPeer writer, int epoch, SchedulerEffect effect) {
    JobId job() {
      return switch (effect) {
        case SchedulerEffect.Write write -> write.event().job();
        case SchedulerEffect.Enqueue enqueue -> enqueue.entry().job();
        default -> ((SchedulerEffect.GiveBack) effect).job();
      };
    }

    boolean isAward() {
      return effect instanceof SchedulerEffect.Write write
          && write.event() instanceof JobEvent.Awarded;
    }

    boolean isNew() {
      return effect instanceof SchedulerEffect.Enqueue;
    }

    /** What the scheduler hears. Of a job that it has not claimed, it hears only a success. */
    List<SchedulerEvent> answers(Verdict verdict) {
      if (effect instanceof SchedulerEffect.Enqueue(var entry)) {
        return verdict == Verdict.STORED
            ? List.of(new SchedulerEvent.Enqueued(entry.spec()))
            : List.of();
      }
      long number =
          effect instanceof SchedulerEffect.Write write
              ? write.write()
              : ((SchedulerEffect.GiveBack) effect).write();
      return List.of(answer(verdict, number));
    }

    private SchedulerEvent answer(Verdict verdict, long number) {
      return switch (verdict) {
        case STORED -> new SchedulerEvent.Stored(job(), number);
        case REFUSED -> new SchedulerEvent.AwardRefused(job(), number);
        case FAILED, DUPLICATE -> new SchedulerEvent.StoreFailed(job(), number);
      };
    }
  }

  private enum Verdict {
    STORED,
    FAILED,
    REFUSED,
    DUPLICATE
  }

  SimulatedStore(World world, Safety safety) {
    this.world = world;
    this.safety = safety;
    this.clockSkew = world.between(-100_000, 100_000);
  }

  /** Requesters that share a store have to agree on the time. */
  Duration clockSkew() {
    return clockSkew;
  }

  void share(SimulatedPeer requester) {
    requesters.add(requester);
  }

  boolean isShared() {
    return requesters.size() > 1;
  }

  /** What clients can read. */
  JobStore store() {
    return kept;
  }

  /** Nothing is written or read for a while. */
  void freeze(Duration time) {
    frozenUntil = world.now().plus(time);
    world.transcript().add(world.now(), () -> "the store of " + requesters + " freezes: " + time);
  }

  /** Everything works again. */
  void heal() {
    frozenUntil = Instant.MIN;
  }

  void write(SimulatedPeer writer, SchedulerEffect effect) {
    unwritten.add(new Write(writer, epochs.getOrDefault(writer, 0), effect));
    if (!committing) {
      committing = true;
      afterFreeze(world.upTo(world.faults().commitMillis()), this::commit);
    }
  }

  /** A requester dies: some of what it was writing is kept all the same. */
  void crash(SimulatedPeer writer) {
    admitting.values().removeIf(it -> it == writer);
    List<Write> pending = unwritten.stream().filter(write -> write.writer() == writer).toList();
    unwritten.removeAll(pending);
    int survivors = world.random().nextInt(pending.size() + 1);
    pending.subList(0, survivors).forEach(this::keep);
    if (isShared()) {
      int life = writer.life();
      world.after(
          world.between(1_000, 3_000),
          () -> {
            if (!writer.isAlive() && writer.life() == life) {
              takeOver(writer);
            }
          });
    }
  }

  /** Everything is lost. */
  void wipe() {
    late.clear();
    kept = new InMemoryJobStore();
    lanes = new StoredLanes(kept::history);
    owners.clear();
    undelivered.clear();
  }

  /** Takes a requester for dead, which may be wrong: another one gets its jobs. */
  void takeOver(SimulatedPeer from) {
    List<SimulatedPeer> heirs =
        requesters.stream()
            .filter(peer -> peer != from && peer.isAlive() && !fenced.contains(peer))
            .toList();
    if (heirs.isEmpty() || !fenced.add(from)) {
      return;
    }
    epochs.merge(from, 1, Integer::sum);
    SimulatedPeer heir = heirs.get(world.random().nextInt(heirs.size()));
    world.transcript().add(world.now(), () -> heir + " takes the jobs of " + from + " over");
    List<List<JobEvent>> histories = unfinished(from, _ -> true);
    histories.forEach(history -> owners.put(history.getFirst().job(), heir));
    if (world.random().nextBoolean()) {
      // A comparison with the store may find the loss before the lease does.
      from.requester()
          .handle(
              new SchedulerEvent.Disowned(
                  histories.stream()
                      .map(history -> history.getFirst().job())
                      .collect(Collectors.toSet())));
    }
    from.requester().handle(new SchedulerEvent.OwnershipLost());
    histories.forEach(history -> heir.requester().handle(new SchedulerEvent.Recovered(history)));
    world.after(world.between(500, 3_000), () -> readmit(from));
  }

  private void readmit(SimulatedPeer requester) {
    if (fenced.remove(requester)) {
      requester.requester().handle(new SchedulerEvent.OwnershipRegained());
    }
  }

  /** The unfinished jobs of a requester, which may continue them. */
  List<List<JobEvent>> unfinished(SimulatedPeer requester, Predicate<JobId> wanted) {
    commitLate();
    List<List<JobEvent>> found = new ArrayList<>();
    owners.forEach(
        (job, owner) -> {
          if (owner == requester && wanted.test(job) && !isOver(kept.history(job))) {
            incomplete.remove(job);
            undelivered.remove(job);
            found.add(kept.history(job));
          }
        });
    return found;
  }

  /** Answers a requester after a while; not at all if it is dead by then. */
  void read(SimulatedPeer requester, SchedulerEffect.ReadHistories effect) {
    boolean works = world.now().isAfter(frozenUntil) && !fenced.contains(requester);
    world.after(
        world.upTo(20),
        () ->
            requester
                .requester()
                .handle(
                    works
                        ? new SchedulerEvent.HistoriesRead(
                            effect.jobs(), histories(requester, effect.jobs()))
                        : new SchedulerEvent.ReadFailed(effect)));
  }

  private Map<JobId, List<JobEvent>> histories(SimulatedPeer requester, Set<JobId> jobs) {
    // What was written before is kept or lost by now, and cannot appear after this.
    answerClaims();
    commit();
    Map<JobId, List<JobEvent>> found = new LinkedHashMap<>();
    unfinished(requester, jobs::contains)
        .forEach(history -> found.put(history.getFirst().job(), history));
    for (JobId job : jobs) {
      List<JobEvent> history = kept.history(job);
      if (!history.isEmpty() && isOver(history)) {
        found.put(job, history);
      }
    }
    return found;
  }

  private void afterFreeze(Duration wait, Runnable action) {
    world.after(
        wait,
        () -> {
          if (world.now().isBefore(frozenUntil)) {
            afterFreeze(Duration.between(world.now(), frozenUntil), action);
          } else {
            action.run();
          }
        });
  }

  private void commit() {
    committing = false;
    List<Write> group = List.copyOf(unwritten);
    unwritten.clear();
    List<Verdict> verdicts = group.stream().map(this::carryOut).toList();
    for (int i = 0; i < group.size(); i++) {
      Write write = group.get(i);
      write.answers(verdicts.get(i)).forEach(write.writer().requester()::handle);
    }
  }

  private Verdict carryOut(Write write) {
    // Another submission had the same idempotency key.
    if (write.isNew() && world.chance(world.faults().duplicate() / 10)) {
      return Verdict.DUPLICATE;
    }
    // The type was paused for a moment, and the requester had not heard of it.
    if (write.isAward() && mayKeep(write) && world.chance(world.faults().storeFailure())) {
      incomplete.add(write.job());
      liftLimitSoon(write.writer());
      return Verdict.REFUSED;
    }
    if (mayKeep(write) && world.chance(world.faults().storeFailure() / 2)) {
      incomplete.add(write.job());
      late.add(write);
      world.after(world.upTo(3_000), this::commitLate);
      return Verdict.FAILED;
    }
    boolean keeps = mayKeep(write) && !world.chance(world.faults().storeFailure());
    if (keeps) {
      keep(write);
    } else {
      incomplete.add(write.job());
    }
    // A failure may be all that a client hears of an entry that was kept.
    boolean heard = keeps && !world.chance(world.faults().storeFailure());
    if (keeps && !heard) {
      incomplete.add(write.job());
    }
    return heard ? Verdict.STORED : Verdict.FAILED;
  }

  private void liftLimitSoon(SimulatedPeer requester) {
    world.after(
        world.between(1, 200),
        () -> requester.requester().handle(new SchedulerEvent.QueuesSeen(Map.of())));
  }

  private void commitLate() {
    late.forEach(this::store);
    late.clear();
  }

  private boolean mayKeep(Write write) {
    return !fenced.contains(write.writer())
        && write.epoch() == epochs.getOrDefault(write.writer(), 0)
        && !incomplete.contains(write.job())
        && (write.isNew() || owners.get(write.job()) == write.writer());
  }

  private void keep(Write write) {
    if (mayKeep(write)) {
      store(write);
    }
  }

  private void store(Write write) {
    switch (write.effect()) {
      case SchedulerEffect.Enqueue(var entry) -> {
        Intakes.admit(kept, entry, null, null).join();
        safety.written(write.writer(), entry);
        addToLane(write.job(), Duration.ZERO);
      }
      case SchedulerEffect.GiveBack back -> addToLane(back.job(), back.backoff());
      default -> append(write.writer(), (SchedulerEffect.Write) write.effect());
    }
  }

  private void append(SimulatedPeer writer, SchedulerEffect.Write entry) {
    kept.append(entry.event(), entry.result()).join();
    safety.written(writer, entry.event());
  }

  // The jobs that no requester has claimed

  private void addToLane(JobId job, Duration pause) {
    owners.remove(job);
    if (looksLeft == 0) {
      look();
    }
    looksLeft = EMPTY_LOOKS;
    Instant expiresAt = lanes.add(job, clock().plus(pause));
    world.after(
        Comparables.max(Duration.ZERO, Duration.between(clock(), expiresAt)), this::claimToEnd);
  }

  private void look() {
    afterFreeze(
        StoredLanes.LOOK_INTERVAL,
        () -> {
          SchedulerEvent seen = lanes.look(clock());
          requesters.forEach(peer -> peer.requester().handle(seen));
          claimToEnd();
          if (lanes.size() > 0 || --looksLeft > 0) {
            look();
          }
        });
  }

  /** Stores the cancellation of a job that waits here, or is on its way here. */
  void cancel(SchedulerEvent.CancelRequested request) {
    boolean isComing =
        Stream.concat(unwritten.stream(), late.stream())
            .filter(write -> !(write.effect() instanceof SchedulerEffect.Write))
            .anyMatch(write -> write.job().equals(request.job()));
    if (isComing || lanes.has(request.job())) {
      lanes.cancel(request);
      safety.observed(request.job()).isCancelledInStore = true;
      claimToEnd();
    }
  }

  boolean isUndelivered(JobId job) {
    return admitting.containsKey(job) || undelivered.containsKey(job);
  }

  /** Commits a claim and answers it a little later. Its requester may fail at any point. */
  void claim(SimulatedPeer requester, SchedulerEffect.Claim claim) {
    claim(requester, () -> commitClaim(requester, claim, null), answer -> answer);
  }

  /** Like {@link #claim}, with the faults of a claim and those of a submission. */
  void admit(SimulatedPeer requester, JobEvent.Submitted entry, SchedulerEffect.Claim claim) {
    admitting.put(entry.job(), requester);
    claim(
        requester,
        () -> {
          admitting.remove(entry.job());
          return commitClaim(requester, claim, entry);
        },
        answer -> new SchedulerEvent.Admitted(claim, answer));
  }

  private void claim(
      SimulatedPeer requester, Supplier<Claimed> commit, Function<Claimed, SchedulerEvent> event) {
    int life = requester.life();
    afterFreeze(
        world.upTo(world.faults().commitMillis() / 2),
        () -> {
          if (requester.life() != life) {
            return;
          }
          Claimed answer = commit.get();
          claimAnswers.add(() -> deliver(requester, life, answer, event.apply(answer)));
          world.after(world.upTo(world.faults().commitMillis() / 2), this::answerClaims);
          if (!answer.jobs().isEmpty()) {
            beforeAnswer.accept(requester);
          }
        });
  }

  private Claimed insert(
      SimulatedPeer requester,
      JobEvent.Submitted entry,
      SchedulerEffect.Claim claim,
      boolean isLimited) {
    Intakes.admit(kept, entry, null, null).join();
    safety.written(requester, entry);
    if (isLimited) {
      addToLane(entry.job(), Duration.ZERO);
      return new Claimed(claim.lane(), List.of(), Claimed.Rest.LIMITED);
    }
    for (JobEvent award : claim.historyOf(entry).stream().skip(1).toList()) {
      safety.writtenAtAdmission(requester, entry, award);
      kept.append(award, null).join();
    }
    return StoredLanes.admitted(claim, kept.history(entry.job())).answer();
  }

  private Claimed commitClaim(
      SimulatedPeer requester, SchedulerEffect.Claim claim, JobEvent.@Nullable Submitted added) {
    Claimed failure = new Claimed(claim.lane(), List.of(), Claimed.Rest.UNKNOWN);
    if (fenced.contains(requester) || world.chance(world.faults().storeFailure())) {
      safety.claimFaults().add(ClaimFault.ROLLED_BACK);
      return failure;
    }
    if (added != null && world.chance(world.faults().duplicate() / 10)) {
      return failure; // Another submission had the same idempotency key.
    }
    boolean isLimited = claim.awards() && world.chance(world.faults().storeFailure());
    Claimed answer =
        added != null
            ? insert(requester, added, claim, isLimited)
            : lanes.claim(
                isLimited ? shortened(claim) : claim,
                clock(),
                entry -> {
                  safety.writtenInClaim(requester, kept.history(entry.job()), entry);
                  kept.append(entry, null).join();
                });
    for (Recovered job : answer.jobs()) {
      own(requester, idOf(job));
      undelivered.put(idOf(job), job);
    }
    if (!answer.jobs().isEmpty() && world.chance(world.faults().storeFailure())) {
      afterFreeze(
          world.between(1_000, 2_000),
          () -> answer.jobs().forEach(job -> findLostClaim(requester, job)));
      return failure;
    }
    return isLimited && answer.rest() == Claimed.Rest.MORE
        ? new Claimed(claim.lane(), answer.jobs(), Claimed.Rest.LIMITED)
        : answer;
  }

  /** The part of a claim that a pause or a rate limit lets through. */
  private SchedulerEffect.Claim shortened(SchedulerEffect.Claim claim) {
    var allowed = claim.grants().subList(0, world.random().nextInt(claim.grants().size()));
    return new SchedulerEffect.Claim(
        claim.lane(),
        claim.requester(),
        claim.sample(),
        allowed,
        claim.awards(),
        claim.maxPayloadSize());
  }

  /** A comparison with the store finds a job whose claim was reported as failed. */
  private void findLostClaim(SimulatedPeer requester, Recovered job) {
    if (undelivered.remove(idOf(job), job)) {
      safety.claimFaults().add(ClaimFault.COMMITTED_BUT_FAILED);
      requester.requester().handle(new Recovered(job.history(), job.cancellation(), null));
    }
  }

  private void answerClaims() {
    while (!claimAnswers.isEmpty()) {
      claimAnswers.removeFirst().run();
    }
  }

  private void deliver(SimulatedPeer requester, int life, Claimed answer, SchedulerEvent event) {
    answer.jobs().forEach(job -> undelivered.remove(idOf(job), job));
    boolean hasDied = requester.life() != life;
    if (!answer.jobs().isEmpty() && (hasDied || fenced.contains(requester))) {
      safety.claimFaults().add(hasDied ? ClaimFault.REQUESTER_DIED : ClaimFault.REQUESTER_FENCED);
    }
    if (answer.rest() == Claimed.Rest.LIMITED) {
      safety.claimFaults().add(ClaimFault.LIMITED);
      liftLimitSoon(requester);
    }
    if (!hasDied) {
      requester.requester().handle(event);
    }
  }

  private static JobId idOf(Recovered job) {
    return job.history().getFirst().job();
  }

  /** Gives the jobs that have expired or were cancelled to a requester, which ends them. */
  private void claimToEnd() {
    if (lanes.toEnd(clock()).isEmpty()) {
      return;
    }
    afterFreeze(
        world.upTo(world.faults().commitMillis()),
        () -> {
          Optional<SimulatedPeer> claimant =
              requesters.stream()
                  .filter(peer -> peer.isAlive() && !fenced.contains(peer))
                  .findFirst();
          for (JobId job : lanes.toEnd(clock())) {
            if (claimant.isPresent()) {
              own(claimant.get(), job);
              claimant.get().requester().handle(lanes.claim(job, clock()));
            }
          }
        });
  }

  /** A requester lives again. Jobs that expired while none was alive could not end earlier. */
  void restarted() {
    lanes
        .toEnd(clock())
        .forEach(
            job ->
                safety.observed(job).resumedAt = clock().plusMillis(world.faults().commitMillis()));
    claimToEnd();
  }

  private void own(SimulatedPeer requester, JobId job) {
    owners.put(job, requester);
    incomplete.remove(job);
  }

  private Instant clock() {
    return world.now().plus(clockSkew);
  }

  private static boolean isOver(List<JobEvent> history) {
    return history.getLast() instanceof JobEvent.Concluded;
  }
}
