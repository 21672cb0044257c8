package io.grapevine.cli.slots;

import io.grapevine.cli.slots.LoadFailedException.Remedy;
import io.grapevine.cli.slots.Slot.Seat;
import io.grapevine.os.GpuPool;
import io.grapevine.os.NvidiaGpus;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which slots a set of tasks needs, and which GPUs each of them gets.
 *
 * @param heldGpus the share of each GPU that the slots hold
 */
record SlotPlan(List<Group> groups, Map<String, Double> heldGpus) {
  /** The tasks of one pool. Several share one only if none of them has needs of its own. */
  record Group(List<TaskDescription> tasks, List<Seat> seats) {}

  /**
   * @param concurrency the number of slots for tasks that name none
   * @param machine is asked only if a task needs GPUs
   */
  static SlotPlan of(List<TaskDescription> tasks, int concurrency, Supplier<NvidiaGpus> machine)
      throws LoadFailedException {
    boolean needsGpus = tasks.stream().anyMatch(it -> it.gpus() > 0);
    NvidiaGpus found = needsGpus ? machine.get() : new NvidiaGpus(List.of(), null);
    GpuPool gpus = new GpuPool(found.devices(), Map.of());
    List<List<TaskDescription>> pools =
        Stream.concat(
                Stream.of(tasks.stream().filter(it -> !it.hasOwnSlots()).toList()),
                // Large shares come first, so that small ones fill the gaps (best fit decreasing).
                tasks.stream()
                    .filter(TaskDescription::hasOwnSlots)
                    .sorted(Comparator.comparingDouble(TaskDescription::gpus).reversed())
                    .map(List::of))
            .filter(it -> !it.isEmpty())
            .toList();
    List<Group> groups = new ArrayList<>();
    for (List<TaskDescription> pool : pools) {
      TaskDescription task = pool.getFirst();
      int size = task.concurrency() > 0 ? task.concurrency() : concurrency;
      List<Seat> seats = new ArrayList<>();
      while (seats.size() < size) {
        String devices =
            task.gpus() == 0
                ? null
                : gpus.take(task.gpus()).orElseThrow(() -> tooFew(task, size, found)).devices();
        seats.add(new Seat(seats.size(), devices));
      }
      groups.add(new Group(pool, seats));
    }
    return new SlotPlan(groups, gpus.taken());
  }

  private static LoadFailedException tooFew(TaskDescription task, int slots, NvidiaGpus found) {
    return new LoadFailedException(
        "This worker has too few GPUs: %s for all its tasks. The task %s needs %s for each slot, and its concurrency is %s. %s"
            .formatted(
                found.devices().size(),
                task.name(),
                BigDecimal.valueOf(task.gpus()).stripTrailingZeros().toPlainString(),
                slots,
                Objects.requireNonNullElse(
                    found.problem(), "Lower that, or leave tasks out with --only.")),
        Remedy.FIX_TASKS);
  }

  List<Seat> seats() {
    return groups.stream().flatMap(it -> it.seats().stream()).toList();
  }

  /** Whether the peer, which has registered this plan's tasks, can run these in their place. */
  boolean fits(List<TaskDescription> others) {
    return contracts(groups.stream().flatMap(it -> it.tasks().stream()))
        .equals(contracts(others.stream()));
  }

  private static Map<String, List<Object>> contracts(Stream<TaskDescription> tasks) {
    return tasks.collect(Collectors.toMap(TaskDescription::name, TaskDescription::contract));
  }
}
