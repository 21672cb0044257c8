package io.grapevine.run.lifecycle;

import io.grapevine.job.Job;
import io.grapevine.job.JobStatus;
import io.grapevine.job.StopSignal;
import io.grapevine.job.batch.BatchProgress;
import io.grapevine.run.job.Obstacles;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.request.MissingProgram;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.store.ItemRow;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Explains why a run has no machine, and cancels its job if it would wait for ever.
 *
 * <p>With {@code --on all}, the batch would wait for each machine that is off or refuses. So once
 * nothing runs and no remaining machine is merely busy, each of them gets a row with its reason,
 * and the rest of the batch is cancelled.
 */
final class MachineWait {
  /** Machines answer within this time, so a shorter wait needs no explanation. */
  private static final Duration QUIET = Duration.ofSeconds(1);

  /** A refusal that has stood for this long is no leftover from before a change. */
  private static final Duration HOPELESS = Duration.ofMillis(1500);

  /** With {@code --on all}, a connected machine that has not answered in this time is given up. */
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(10);

  /**
   * @param text why the run waits; empty if that is not worth a line
   * @param next when to look again
   */
  record Verdict(String text, Duration next) {}

  private final Run run;
  private final RunJobs jobs;
  private long busyAt = System.nanoTime();
  private long hopefulAt = busyAt;

  /** The reasons for which the job was cancelled here. */
  private @Nullable Obstacles hopeless;

  MachineWait(Run run, RunJobs jobs) {
    this.run = run;
    this.jobs = jobs;
  }

  /** Returns nothing if a machine has the job, or an item of it. */
  Optional<Verdict> look(Job job, BatchProgress items) throws IOException {
    boolean mayWait = job.status() == JobStatus.QUEUED || job.status() == JobStatus.SOLICITING;
    if (!mayWait || items.running() > 0) {
      busyAt = System.nanoTime();
      hopefulAt = busyAt;
      return Optional.empty();
    }
    Duration waited = since(busyAt);
    // Many runs may wait for hours, so each looks less often as time passes.
    Duration next =
        Duration.ofMillis(
            Math.clamp(waited.toMillis() / 8, 250, run.items().isSweep() ? 1000 : 5000));
    Obstacles obstacles =
        waited.compareTo(QUIET) < 0 ? null : jobs.machines().obstacles(job).orElse(null);
    if (obstacles == null) {
      return Optional.of(new Verdict("", next));
    }
    return Optional.of(
        new Verdict(
            run.isOnAll()
                ? awaitEachMachine(job, items, obstacles)
                : awaitAnyMachine(job, obstacles),
            next));
  }

  private static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }

  private String awaitAnyMachine(Job job, Obstacles all) {
    // A program that no machine here has is more likely mistyped than on a machine that is off.
    boolean isPatient = run.launch().streams().isDetached() || run.arguments().has(RunOption.ON);
    Obstacles obstacles = isPatient ? all : all.givingUpOnMissingProgram();
    // A run that has begun keeps its place, while the owner of a machine changes things.
    if (obstacles.remedy().isEmpty() || jobs.hasBegun(job)) {
      hopefulAt = System.nanoTime();
      return all.text();
    } else if (since(hopefulAt).compareTo(HOPELESS) > 0) {
      hopeless = obstacles;
      jobs.cancelAsHopeless(job.id());
    }
    return "";
  }

  private String awaitEachMachine(Job job, BatchProgress items, Obstacles obstacles)
      throws IOException {
    String batch = job.id().toString();
    List<String> busy = new ArrayList<>();
    List<ItemRow> rows = new ArrayList<>();
    boolean isSilent = false;
    for (int item : run.launch().items()) {
      if (Optional.ofNullable(run.rows().get(item))
          .filter(row -> row.batch().equals(batch))
          .isEmpty()) {
        Obstacles.Machine machine =
            obstacles
                .machines()
                .getOrDefault(run.definition().machines().get(item), Obstacles.Machine.notLent(""));
        isSilent |= machine.kind() == Obstacles.Kind.SILENT;
        if (machine.kind() == Obstacles.Kind.BUSY) {
          busy.add(machine.name() + " is busy");
        }
        rows.add(
            new ItemRow(
                item,
                batch,
                machine.kind() == Obstacles.Kind.NOT_LENT
                    ? ItemRow.Status.NOT_LENT
                    : ItemRow.Status.NOT_RUN,
                machine.state(),
                null));
      }
    }
    boolean hasAllResults = rows.size() <= items.queued();
    if (!busy.isEmpty()) {
      hopefulAt = System.nanoTime();
    } else if (hasAllResults
        && !obstacles.machines().isEmpty()
        && (!isSilent || since(hopefulAt).compareTo(ANSWER_LIMIT) >= 0)) {
      run.addRows(rows);
      jobs.cancel(job.id(), StopSignal.TERMINATE);
    }
    return String.join(", ", busy);
  }

  /** The end of a run whose job was cancelled because no machine would ever take it. */
  Optional<Run.Ending> endingIfHopeless(Job job) {
    if (hopeless == null || jobs.hasBegun(job)) {
      return Optional.empty();
    }
    boolean isUnsuitable =
        hopeless.lacksProgram()
            || hopeless.machines().values().stream()
                .anyMatch(it -> it.kind() == Obstacles.Kind.OTHER_SYSTEM);
    String advice = isUnsuitable ? run.sent().restriction() : "";
    String remedy = hopeless.remedy();
    if (hopeless.lacksProgram() && advice.isEmpty()) {
      String program = run.arguments().operands().getFirst();
      remedy = MissingProgram.adviceOnName(program, run.definition().folder()).orElse(remedy);
    }
    String report =
        "%s cannot start: %s\n%s\n%s".formatted(run, hopeless.text(), remedy, advice).strip();
    return Optional.of(
        Run.Ending.withoutResult(
            hopeless.lacksProgram() ? Run.NOT_FOUND : Run.FAILED, report, false));
  }
}
