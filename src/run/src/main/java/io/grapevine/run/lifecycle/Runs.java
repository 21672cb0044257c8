package io.grapevine.run.lifecycle;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.coordination.JournalException;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.StopSignal;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.receive.SweepLanding;
import io.grapevine.run.request.ForwardedPort;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.request.RunRequest;
import io.grapevine.run.send.RunSources;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.Run;
import io.grapevine.run.store.RunStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The service for the runs of this peer's own user, which the command line and the page share. Each
 * open run has one {@link RunDriver}, and nothing else moves it forward. Safe for use by many
 * threads.
 */
public final class Runs implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Runs.class);

  /**
   * A merge that takes longer is cut off by the end of the process, and repeated at the next start.
   */
  private static final Duration STOP_WAIT = Duration.ofSeconds(3);

  private final RunStore store;
  private final RunJobs jobs;
  private final ProjectCache cache;
  private final Map<Integer, RunDriver> drivers = new ConcurrentHashMap<>();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("grapevine-run-expiry").factory());

  public Runs(RunStore store, RunJobs jobs, ProjectCache cache) {
    this.store = store;
    this.jobs = jobs;
    this.cache = cache;
  }

  public RunStore store() {
    return store;
  }

  public RunJobs jobs() {
    return jobs;
  }

  public ProjectCache cache() {
    return cache;
  }

  /** Continues the runs that an earlier process has left open. Call it once. */
  public synchronized void resume() {
    for (int number : store.open()) {
      try {
        store.find(number).ifPresent(run -> drive(run, null));
      } catch (IOException damaged) {
        LOG.warn("{}", damaged.getMessage());
      }
    }
    var _ = timer.scheduleWithFixedDelay(this::expire, 1, 60, TimeUnit.MINUTES);
  }

  private void expire() {
    try {
      store.expire(Instant.now());
    } catch (IOException | RuntimeException later) {
      LOG.debug("Old runs stay for now", later);
    }
  }

  private void drive(Run run, @Nullable RunSources scanned) {
    RunDriver driver = new RunDriver(run, this, scanned);
    drivers.put(run.number(), driver);
    driver.start(() -> drivers.remove(run.number(), driver));
  }

  /**
   * The run that a word names.
   *
   * @throws UsageException if there is none
   */
  public Run find(String number) throws IOException {
    Optional<Run> run =
        number.matches("[0-9]{1,9}") ? store.find(Integer.parseInt(number)) : Optional.empty();
    return run.orElseThrow(
        () ->
            new UsageException(
                "There is no run %s. The runs are listed by: grapevine jobs".formatted(number)));
  }

  /**
   * Opens a new run, and returns without waiting for its files to be sent.
   *
   * @param scanned its files as they are now
   */
  public synchronized Run open(
      Run.Definition definition,
      RunRequest request,
      Run.Launch launch,
      Map<String, String> variables,
      RunSources scanned)
      throws IOException {

    requireFreePorts(request.arguments());
    Run run = store.create(definition, request, launch, variables);
    drive(run, request.arguments().has(RunOption.AFTER) ? null : scanned);
    return run;
  }

  /** Refuses a run whose ports are taken here, also by a run that still waits. */
  private void requireFreePorts(Arguments arguments) throws IOException {
    if (arguments.has(RunOption.AFTER)) {
      return; // The earlier run may have the same ports until it ends.
    }
    for (ForwardedPort mapping : ForwardedPort.of(arguments)) {
      for (RunDriver other : drivers.values()) {
        if (!other.run().isClosed()
            && ForwardedPort.of(other.run().arguments()).stream()
                .anyMatch(it -> it.local() == mapping.local())) {
          throw new CommandException(
              "localhost:%s leads to %s. %s"
                  .formatted(mapping.local(), other.run(), mapping.remedy()));
        }
      }
      LoopbackPort.bind(mapping).close();
    }
  }

  /**
   * The items that a retry would run; none if the run has succeeded.
   *
   * @throws CommandException if it is open, since they are known only when all results are here
   */
  public List<Integer> itemsToRetry(Run run) throws CommandException {
    Run.Ending ending = run.ending();
    if (ending == null) {
      throw new CommandException(
          (jobs.isOver(run.job())
                  ? "%s is over, but its files are not here. Get them first: grapevine fetch %s"
                  : "%s is not over. Wait for it: grapevine wait %s")
              .formatted(run, run.number()));
    }
    return ending.exitCode() == 0 ? List.of() : run.unfinished();
  }

  /**
   * Runs some items again, with the files as they are now.
   *
   * @param ended the job that the caller takes for the run's latest one
   */
  public void retry(
      Run run, @Nullable JobId ended, Run.Launch launch, Map<String, String> variables)
      throws IOException {
    try (var _ = run.lockFiles();
        var _ = run.lockFolder(run.project())) {
      if (!run.isClosed() || !Objects.equals(run.job(), ended)) {
        throw new CommandException("Another command has started " + run + " again.");
      }
      requireFreePorts(run.arguments());
      // The items must not meet the files that they have left.
      int moved =
          run.items().isSweep() ? new SweepLanding(run, jobs, cache).retract(launch.items()) : 0;
      run.relaunch(launch, variables);
      if (moved > 0) {
        run.say(
            "the files of %s that did not succeed are in %s/ITEM/ until new ones come"
                .formatted(Words.count(moved, "item"), run.name()));
      }
      drive(run, null);
    }
  }

  /**
   * Brings the files of a closed run back once more, if its job has any.
   *
   * @throws CommandException if the peer has deleted its job
   */
  public boolean fetchAgain(Run run) throws IOException {
    try (var _ = run.lockFiles()) {
      if (!run.isClosed() || run.job() == null) {
        return false;
      }
      Job job =
          jobs.find(run.job())
              .orElseThrow(
                  () ->
                      new CommandException(
                          run
                              + " is no longer known to your peer, so its files cannot be brought"
                              + " again."));
      boolean hasFiles = jobs.result(job).isPresent() || jobs.progress(job).shares() > 0;
      if (hasFiles) {
        run.requireFolder(run.project());
        run.reopen();
        drive(run, null);
      }
      return hasFiles;
    }
  }

  /** Sends a signal to the command of an open run. A run that has no job yet never gets one. */
  public void stop(Run run, StopSignal signal) {
    if (run.isClosed()) {
      return;
    }
    run.markStopped(signal);
    try {
      // The driver would do this too, but it may be busy with files.
      Optional.ofNullable(run.job()).ifPresent(job -> jobs.cancel(job, signal));
    } catch (JournalException notDurable) {
      LOG.debug("The cancellation of {} is left to its driver", run, notDurable);
    }
    Optional.ofNullable(drivers.get(run.number())).ifPresent(RunDriver::wake);
  }

  /** Lets a run that has met an error on this machine try again now, and not after its pause. */
  public void tryAgain(Run run) {
    Optional.ofNullable(drivers.get(run.number())).ifPresent(RunDriver::tryAgain);
  }

  /** Stops all drivers. The runs stay open, and their jobs go on. */
  @Override
  public void close() {
    timer.shutdown();
    List<CompletableFuture<Boolean>> stopped =
        drivers.values().stream().map(RunDriver::stop).toList();
    CompletableFuture.allOf(stopped.toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, STOP_WAIT.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }
}
