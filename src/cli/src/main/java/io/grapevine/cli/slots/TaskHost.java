package io.grapevine.cli.slots;

import static java.util.Objects.requireNonNull;

import io.grapevine.cli.slots.LoadFailedException.Remedy;
import io.grapevine.cli.slots.Slot.Seat;
import io.grapevine.job.Client;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.os.NvidiaGpus;
import io.grapevine.work.SlotTasks;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * All slots of a worker. It loads the tasks, sorts them into pools, and reloads them. One thread at
 * a time may load or reload, and any may stop.
 *
 * <p>The first slot of a load starts alone, so that only one process downloads a model or prints an
 * error. It describes the tasks, and records the code that it has imported. All other slots, and
 * all later replacements, load that record instead of the files.
 */
public final class TaskHost {
  private static final byte[] READ_FILES = {};

  private final TaskProgram program;
  private final int concurrency;
  private final int maxJobs;
  private final WorkerOutput output;
  private volatile Function<PeerId, String> deployments = PeerId::toString;

  private final Set<Slot> alive = new HashSet<>();
  private List<SlotPool> pools = List.of();
  private boolean isStopped;
  private volatile @Nullable Code code;

  /**
   * @param sources what the first slot has recorded for the others
   */
  private record Code(SlotPlan plan, String version, Bytes sources) {
    Code(SlotPlan plan, Slot first) {
      this(plan, first.ready().version(), Bytes.wrap(first.loaded.join().body()));
    }
  }

  /**
   * Creates a host without slots.
   *
   * @param concurrency the number of slots for tasks that name none
   * @param maxJobs the number of jobs after which a slot is replaced; 0 for no limit
   */
  public TaskHost(TaskProgram program, int concurrency, int maxJobs, WorkerOutput output) {
    this.program = program;
    this.concurrency = concurrency;
    this.maxJobs = maxJobs;
    this.output = output;
  }

  /**
   * Loads the tasks, whatever they are, for a peer that has yet to start. There is no timeout,
   * because an import may load a large model. After a failure, nothing has changed.
   */
  public SlotTasks load() throws IOException {
    Seat plain = new Seat(0, null);
    Slot first = loaded(launch(plain, READ_FILES));
    List<Slot> slots = new ArrayList<>(List.of(first));
    try {
      SlotPlan plan = SlotPlan.of(first.ready().tasks(), concurrency, NvidiaGpus::ofThisProcess);
      for (TaskDescription task : first.ready().tasks()) {
        var _ = task.declared();
      }
      if (!plan.seats().getFirst().equals(plain)) {
        // A process cannot change its GPUs, and this one may have filled them with a model.
        slots.removeFirst().stop();
        first.ended.join();
      }
      Code loaded = new Code(plan, first);
      startRest(loaded, slots);
      return install(loaded, slots.iterator());
    } catch (IOException failed) {
      slots.forEach(Slot::stop);
      throw failed;
    }
  }

  /**
   * Gives new jobs to slots with the current files, while running jobs finish with the old code.
   * After a failure, nothing has changed.
   */
  public void reload() throws IOException {
    SlotPlan plan = current().plan();
    Slot first = fitting(plan, loaded(launch(plan.seats().getFirst(), READ_FILES)));
    List<Slot> slots = new ArrayList<>(List.of(first));
    Code loaded = new Code(plan, first);
    try {
      startRest(loaded, slots);
    } catch (IOException failed) {
      slots.forEach(Slot::stop);
      throw failed;
    }
    synchronized (this) {
      code = loaded;
      Iterator<Slot> next = slots.iterator();
      pools.forEach(it -> it.reload(next::next));
    }
  }

  /** A hash of the project's source code, which is the same on every machine with that code. */
  public String version() {
    return current().version();
  }

  /** Stops all slots, and waits until they have exited. */
  public void stop() {
    List<Slot> left;
    synchronized (this) {
      isStopped = true;
      pools.forEach(SlotPool::close);
      left = List.copyOf(alive);
    }
    for (Slot slot : left) {
      if (slot.loaded.isDone() && slot.isIdle()) {
        slot.stop();
      } else {
        slot.interrupt();
      }
    }
    left.forEach(it -> it.ended.join());
  }

  private Code current() {
    return requireNonNull(code, "no tasks have been loaded");
  }

  /** Adds a slot for each seat that has none yet. */
  private void startRest(Code wanted, List<Slot> slots) throws IOException {
    List<Seat> seats = wanted.plan().seats();
    for (Seat seat : seats.subList(slots.size(), seats.size())) {
      slots.add(launch(seat, wanted.sources().array()));
    }
    for (Slot slot : slots) {
      var _ = fitting(wanted.plan(), loaded(slot));
    }
  }

  private synchronized SlotTasks install(Code loaded, Iterator<Slot> slots) throws IOException {
    pools.forEach(SlotPool::close);
    code = loaded;
    pools = new ArrayList<>();
    List<WorkHandler> handlers = new ArrayList<>();
    String importing = "a new %s process is importing the tasks".formatted(program.language());
    for (SlotPlan.Group group : loaded.plan().groups()) {
      TaskDescription any = group.tasks().getFirst();
      var rules = new SlotPool.Rules(any.jobsForEachSlot(), any.jobsPerSlot(), maxJobs, importing);
      pools.add(new SlotPool(group.seats(), slots::next, rules, this::replacement, output));
      for (TaskDescription task : group.tasks()) {
        handlers.add(new TaskHandler(task, pools.getLast(), output, this::submitterOf));
      }
    }
    return new SlotTasks(handlers, loaded.plan().heldGpus(), known -> deployments = known);
  }

  /** A client's name is unique only within its deployment. */
  private String submitterOf(WorkContext job) {
    return deployments.apply(job.requester()) + " " + job.submitter().map(Client::name).orElse("");
  }

  private Slot replacement(Seat seat) throws IOException {
    Code wanted = current();
    return fitting(wanted.plan(), loaded(launch(seat, wanted.sources().array())));
  }

  private synchronized Slot launch(Seat seat, byte[] record) throws IOException {
    if (isStopped) {
      throw new IOException("The worker is stopping.");
    }
    Slot slot = new Slot(program, seat, record, output);
    alive.add(slot);
    var _ = slot.ended.thenRunAsync(() -> forget(slot));
    return slot;
  }

  private synchronized void forget(Slot slot) {
    alive.remove(slot);
  }

  private static Slot loaded(Slot slot) throws LoadFailedException {
    try {
      slot.loaded.join();
      return slot;
    } catch (CompletionException failed) {
      slot.stop();
      throw (LoadFailedException) requireNonNull(failed.getCause());
    }
  }

  private static Slot fitting(SlotPlan plan, Slot slot) throws LoadFailedException {
    if (!plan.fits(slot.ready().tasks())) {
      slot.stop();
      throw new LoadFailedException(
          "The tasks' names, parameters or options have changed, which requires a restart.",
          Remedy.RESTART);
    }
    return slot;
  }
}
