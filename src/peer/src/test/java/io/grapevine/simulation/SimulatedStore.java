package io.grapevine.simulation;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.journal.InMemoryJobJournal;
import io.grapevine.coordination.journal.ShareResultReader;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The store of one requester, or of several. It keeps entries in order and in groups. It can
 * freeze, fail, commit a write after it has failed, and give the jobs of a requester that it takes
 * for dead to another one.
 */
final class SimulatedStore {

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

  private JobJournal kept = new InMemoryJobJournal();
  private final Duration clockSkew;
  private boolean committing;
  private Instant frozenUntil = Instant.MIN;

  /**
   * How often each requester was taken for dead. What it wrote before that is not kept any more.
   */
  private final Map<SimulatedPeer, Integer> epochs = new LinkedHashMap<>();

  /** An entry, and the award that is stored atomically with it if it is a submission. */
  private record Write(
      SimulatedPeer writer,
      int epoch,
      SchedulerEffect.Write entry,
      SchedulerEffect.@Nullable Write award) {
    JobId job() {
      return entry.event().job();
    }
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
  JobJournal journal() {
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

  void write(
      SimulatedPeer writer, SchedulerEffect.Write entry, SchedulerEffect.@Nullable Write award) {
    unwritten.add(new Write(writer, epochs.getOrDefault(writer, 0), entry, award));
    if (!committing) {
      committing = true;
      afterFreeze(world.upTo(world.faults().commitMillis()), this::commit);
    }
  }

  /** A requester dies: some of what it was writing is kept all the same. */
  void crash(SimulatedPeer writer) {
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
    kept = new InMemoryJobJournal();
    owners.clear();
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
          List<JobEvent> history = kept.history(job);
          if (owner == requester && !isOver(history) && wanted.test(job)) {
            incomplete.remove(job);
            found.add(history);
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

  void readShare(SimulatedPeer requester, SchedulerEffect.ReadShares request) {
    afterFreeze(
        world.upTo(20),
        () -> requester.requester().handle(new ShareResultReader(kept).answer(request)));
  }

  void readShares(SimulatedPeer requester, SchedulerEffect.ReadShares request) {
    boolean works = world.now().isAfter(frozenUntil);
    world.after(
        world.upTo(20),
        () ->
            requester
                .requester()
                .handle(
                    works
                        ? new ShareResultReader(kept).answer(request)
                        : new SchedulerEvent.ReadFailed(request)));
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
    List<SchedulerEvent> answers = group.stream().map(this::answered).toList();
    for (int i = 0; i < group.size(); i++) {
      Write write = group.get(i);
      write.writer().requester().handle(answers.get(i));
      SchedulerEffect.Write award = write.award();
      if (award != null) {
        write
            .writer()
            .requester()
            .handle(
                answers.get(i) instanceof SchedulerEvent.Stored
                    ? new SchedulerEvent.Stored(write.job(), award.write())
                    : new SchedulerEvent.StoreFailed(write.job(), award.write()));
      }
    }
  }

  private SchedulerEvent answered(Write write) {
    boolean isNew = write.entry().event() instanceof JobEvent.Submitted;
    // Another submission had the same idempotency key.
    if (isNew && world.chance(world.faults().duplicate() / 10)) {
      return new SchedulerEvent.Duplicate(write.job());
    }
    if (mayKeep(write) && world.chance(world.faults().storeFailure() / 2)) {
      incomplete.add(write.job());
      late.add(write);
      world.after(world.upTo(3_000), this::commitLate);
      return new SchedulerEvent.StoreFailed(write.job(), write.entry().write());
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
    return heard
        ? new SchedulerEvent.Stored(write.job(), write.entry().write())
        : new SchedulerEvent.StoreFailed(write.job(), write.entry().write());
  }

  private void commitLate() {
    late.forEach(this::store);
    late.clear();
  }

  private boolean mayKeep(Write write) {
    boolean isNew = write.entry().event() instanceof JobEvent.Submitted;
    return !fenced.contains(write.writer())
        && write.epoch() == epochs.getOrDefault(write.writer(), 0)
        && !incomplete.contains(write.job())
        && (isNew || owners.get(write.job()) == write.writer());
  }

  private void keep(Write write) {
    if (mayKeep(write)) {
      store(write);
    }
  }

  private void store(Write write) {
    JobEvent event = write.entry().event();
    if (event instanceof JobEvent.Submitted submitted) {
      kept.admit(submitted, null, null).join();
      owners.put(write.job(), write.writer());
    } else {
      kept.append(event, write.entry().result()).join();
    }
    safety.written(write.writer(), event);
    if (write.award() != null) {
      store(new Write(write.writer(), write.epoch(), write.award(), null));
    }
  }

  private static boolean isOver(List<JobEvent> history) {
    return history.getLast() instanceof JobEvent.Concluded;
  }
}
