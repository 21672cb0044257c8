package io.grapevine.cli.slots;

import static java.util.Objects.requireNonNull;

import io.grapevine.cli.slots.Slot.Seat;
import io.grapevine.cli.slots.SlotConnection.Frame;
import io.grapevine.cli.slots.SlotJob.Outcome;
import io.grapevine.job.JobId;
import io.grapevine.limits.Backoff;
import io.grapevine.limits.BoundedMap;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The slots of one task, or those that tasks share. It gives jobs to them, and replaces each that
 * exits. Thread-safe.
 *
 * <p>The pool takes only as many jobs as its usable slots are meant for, and returns the others to
 * their requesters. So a job waits here only for calls that are already running, each of which has
 * a timeout, or for a slot that is replaced for its sake. Usually it does not wait at all. It does
 * if its task takes lists, and the next free slot then gets all jobs that are there. It also does
 * if it was in a shared process that crashed or hung: it may have been the cause, so it waits until
 * it can run alone.
 */
final class SlotPool {
  private static final Backoff FIRST_BACKOFF =
      new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

  /** How long a job waits for its new slot. An import may hang, and another worker may be free. */
  private static final Duration MAX_WAIT = Duration.ofMinutes(5);

  private static final int MAX_SUSPECTS = 10_000;

  private final List<Place> places;
  private final Rules rules;
  private final Starter starter;
  private final WorkerOutput output;

  private final Deque<SlotJob> waiting = new ArrayDeque<>();
  private final Map<SlotJob, Call> running = new HashMap<>();
  private final Set<JobId> suspects = Collections.newSetFromMap(new BoundedMap<>(MAX_SUSPECTS));
  private boolean isClosed;
  private volatile String obstacle;

  /**
   * @param jobs how many jobs the pool takes for each usable slot
   * @param calls how many calls a slot runs at once
   * @param maxJobs the number of jobs after which a slot is replaced; 0 for no limit
   * @param importing what to tell requesters while a slot is being replaced
   */
  record Rules(int jobs, int calls, int maxJobs, String importing) {}

  @FunctionalInterface
  interface Starter {
    /** Returns a slot that has loaded the current code. */
    Slot start(Seat seat) throws IOException;
  }

  /**
   * A seat and its latest slot. The counts include the slots before that one, which may be
   * finishing their jobs after a reload. So no two jobs have the same seat unless their task allows
   * it.
   */
  private static final class Place {
    final Seat seat;
    volatile Slot slot;
    int calls;
    int jobs;
    int jobsOfSlot;
    boolean isExclusive;
    boolean isBeingReplaced;

    /**
     * Pending while the slot is replaced for the first waiting job, which would starve if it left.
     */
    volatile CompletableFuture<Boolean> replacement = CompletableFuture.completedFuture(true);

    Place(Seat seat, Slot slot) {
      this.seat = seat;
      this.slot = slot;
    }
  }

  /**
   * @param open the jobs that have not ended
   * @param wanted those of them that are not cancelled
   */
  private record Call(
      Place place, Slot slot, long startNanos, int size, Set<SlotJob> open, Set<SlotJob> wanted) {}

  /**
   * @param slots one for each seat
   */
  SlotPool(
      List<Seat> seats, Supplier<Slot> slots, Rules rules, Starter starter, WorkerOutput output) {
    this.places = seats.stream().map(it -> new Place(it, slots.get())).toList();
    this.rules = rules;
    this.starter = starter;
    this.output = output;
    this.obstacle = rules.importing();
    places.forEach(it -> seat(it, it.slot));
  }

  /** The number of jobs that the pool takes while all its slots are usable. */
  int size() {
    return places.size() * rules.jobs();
  }

  /** The number of jobs that the pool takes now. This never blocks. */
  int usableSize() {
    return rules.jobs() * (int) places.stream().filter(it -> it.slot.isUsable()).count();
  }

  /** Why slots are missing. */
  String obstacle() {
    return obstacle;
  }

  // Jobs

  /** Starts, queues or ends the job. */
  synchronized void submit(SlotJob job) {
    waiting.add(job);
    dispatch();
  }

  private synchronized void dispatch() {
    while (!waiting.isEmpty() && startCall(waiting.getFirst())) {
      waiting.removeIf(running::containsKey);
    }
    if (!waiting.isEmpty()) {
      int spare =
          places.stream()
              .filter(it -> it.slot.isUsable() || !it.replacement.isDone())
              .mapToInt(it -> rules.jobs() - it.jobs)
              .sum();
      while (waiting.size() > Math.max(0, spare)) {
        waiting.removeLast().end(new Outcome.NotStarted(obstacle));
      }
    }
  }

  /** Returns false if the job has to wait. Those behind it then wait too, or it might starve. */
  private boolean startCall(SlotJob first) {
    boolean isAlone = suspects.contains(first.jobId());
    List<SlotJob> jobs =
        first.mayShareCall()
            ? waiting.stream()
                .filter(SlotJob::mayShareCall)
                .limit(first.task.maxBatchSize())
                .toList()
            : List.of(first);
    List<Place> free =
        places.stream()
            .filter(it -> it.slot.isUsable() && !it.isExclusive)
            .filter(it -> it.calls < (isAlone ? 1 : rules.calls()))
            .sorted(Comparator.comparingInt(it -> it.calls))
            .toList();
    // The output of a shared call goes to no job.
    boolean takesAny = isShared() || jobs.size() > 1;
    Place place =
        free.stream()
            .filter(it -> takesAny || !it.slot.worksForOthersThan(first))
            .findFirst()
            .orElse(null);
    if (place == null) {
      if (!free.isEmpty() && places.stream().allMatch(it -> it.replacement.isDone())) {
        replaceFor(first, free.getFirst());
      }
      return false;
    }
    if (place.slot.call(jobs, this::ended)) {
      Call call =
          new Call(
              place,
              place.slot,
              System.nanoTime(),
              jobs.size(),
              new HashSet<>(jobs),
              new HashSet<>(jobs));
      place.calls++;
      place.jobs += jobs.size();
      place.jobsOfSlot += jobs.size();
      place.isExclusive = isAlone;
      for (SlotJob job : jobs) {
        running.put(job, call);
        job.turn.countDown();
      }
    }
    return true;
  }

  private void replaceFor(SlotJob job, Place place) {
    job.log("Waiting for a new slot, because another submitter's job has left work behind.\n");
    place.replacement = new CompletableFuture<>();
    retire(place.slot);
    var _ =
        place
            .replacement
            .orTimeout(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS)
            .whenCompleteAsync((_, _) -> dispatch());
  }

  /**
   * A result's files may lie outside the job's folder, where the slot's next call could overwrite
   * them. So the job keeps its place until they are stored.
   */
  private synchronized void ended(SlotJob job, Outcome outcome) {
    if (outcome instanceof Outcome.Answered(Frame(SlotMessage.Result result, _))
        && !result.value().files().isEmpty()) {
      var _ = job.context.workspace().closed().thenRun(() -> release(job, outcome));
    } else {
      release(job, outcome);
    }
    job.end(outcome);
  }

  private synchronized void release(SlotJob job, Outcome outcome) {
    Call call = requireNonNull(running.remove(job));
    Place place = call.place();
    call.open().remove(job);
    boolean isCancelled = !call.wanted().remove(job);
    place.jobs--;
    if (call.open().isEmpty()) {
      place.calls--;
      place.isExclusive = false;
    }
    boolean mayBeCause =
        switch (outcome) {
          case Outcome.Crashed _ -> true;
          case Outcome.Displaced _ -> isCancelled;
          case Outcome.Answered(Frame(SlotMessage.Failure _, _)) -> call.slot().spoiled.isDone();
          default -> false;
        };
    if (mayBeCause && isShared()) {
      suspects.add(job.jobId());
    } else if (outcome instanceof Outcome.Answered && !isCancelled) {
      suspects.remove(job.jobId());
    }
    boolean isWornOut = rules.maxJobs() > 0 && place.jobsOfSlot >= rules.maxJobs();
    if (!call.slot().isUsable() || isWornOut || hasThrown(call.slot(), job, outcome)) {
      renew(place, call.slot());
    }
    dispatch();
  }

  private synchronized void renew(Place place, Slot slot) {
    if (!retire(slot) && isShared()) {
      replace(place, slot); // Its last job may take long.
    }
  }

  /**
   * Stops the slot unless it has jobs left, since its exit may delete the files of their results.
   *
   * @return whether it was stopped
   */
  private boolean retire(Slot slot) {
    slot.retire();
    boolean isIdle = running.values().stream().noneMatch(it -> it.slot() == slot);
    if (isIdle) {
      slot.stop();
    }
    return isIdle;
  }

  private boolean isShared() {
    return rules.calls() > 1;
  }

  /** An exception may have left threads, locks or a broken connection behind for the next job. */
  private boolean hasThrown(Slot slot, SlotJob job, Outcome outcome) {
    return outcome instanceof Outcome.Answered(var frame)
        && frame.head() instanceof SlotMessage.Failure failure
        && failure.cause() == SlotMessage.Cause.EXCEPTION
        && !isShared()
        && !slot.task(job.task.name()).keepSlot();
  }

  /**
   * Cancels a job. Its call goes on if another job wants that. Signals are sent under the lock, so
   * that they cannot hit the slot's next job.
   *
   * @return whether the job's own code is being interrupted, which then says where it was
   */
  synchronized boolean cancel(SlotJob job) {
    Call call = running.get(job);
    if (call == null) {
      waiting.remove(job);
      job.end(new Outcome.NotStarted("the job was cancelled"));
    } else if (call.wanted().remove(job) && call.wanted().isEmpty() && !job.outcome.isDone()) {
      if (isShared()) {
        job.mayBeBlocked = call.place().calls > 1;
        call.slot().cancel(job);
      } else {
        call.slot().interrupt(job, Duration.ofNanos(System.nanoTime() - call.startNanos()));
      }
    }
    dispatch();
    return call != null && call.size() == 1;
  }

  /** Lets the job run alone when it returns. */
  synchronized void suspect(SlotJob job) {
    suspects.add(job.jobId());
  }

  synchronized void dumpStacks(SlotJob job) {
    Call call = running.get(job);
    if (call != null) {
      call.slot().dumpStacks();
    }
  }

  // Slots

  /** Gives all new jobs to these slots, one for each seat. Running jobs finish where they are. */
  synchronized void reload(Supplier<Slot> slots) {
    for (Place place : places) {
      retire(place.slot);
      seat(place, slots.get());
    }
    dispatch();
  }

  /** Retires all slots for good. */
  synchronized void close() {
    isClosed = true;
    places.forEach(it -> retire(it.slot));
    places.forEach(it -> it.replacement.complete(false));
    dispatch();
  }

  private synchronized void seat(Place place, Slot slot) {
    place.slot = slot;
    place.jobsOfSlot = 0;
    place.isBeingReplaced = false;
    obstacle = rules.importing();
    var _ = slot.ended.thenRun(() -> replace(place, slot));
    var _ = slot.spoiled.thenRun(() -> renew(place, slot));
    place.replacement.complete(true);
  }

  private synchronized void replace(Place place, Slot old) {
    if (needsSuccessor(place, old) && !place.isBeingReplaced) {
      place.isBeingReplaced = true;
      Thread.ofPlatform().daemon().name("grapevine-slot-start").start(() -> keepTrying(place, old));
    }
  }

  private synchronized boolean needsSuccessor(Place place, Slot old) {
    return !isClosed && place.slot == old;
  }

  /** An import can fail for a while, for example while a database is down. */
  private void keepTrying(Place place, Slot old) {
    for (Backoff next = FIRST_BACKOFF; needsSuccessor(place, old); next = next.next()) {
      try {
        succeed(place, old, starter.start(place.seat));
      } catch (IOException failed) {
        obstacle = String.valueOf(failed.getMessage()).replaceFirst("\\.$", "");
        place.replacement.complete(false);
        if (!pause(place, old, failed, next.delay())) {
          return;
        }
      }
    }
  }

  private boolean pause(Place place, Slot old, IOException failed, Duration delay) {
    try {
      if (needsSuccessor(place, old)) {
        output.report("%s Retrying in %s s.".formatted(failed.getMessage(), delay.toSeconds()));
        Thread.sleep(delay);
      }
      return true;
    } catch (InterruptedException _) {
      return false;
    }
  }

  private synchronized void succeed(Place place, Slot old, Slot successor) {
    if (needsSuccessor(place, old)) {
      seat(place, successor);
      dispatch();
    } else {
      successor.stop();
    }
  }
}
