package io.grapevine.run.lifecycle;

import io.grapevine.cli.client.CommandException;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.StopSignal;
import io.grapevine.job.batch.BatchProgress;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.receive.Landing;
import io.grapevine.run.request.ForwardedPort;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.send.RunSources;
import io.grapevine.run.store.Run;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state machine of one open run, on a thread of its own, so that no run waits for another.
 *
 * <p>Each {@linkplain #step step} looks at the run and at its job, does what is due, and says how
 * long nothing else will be. An event of the job, a signal, or the end of the run that this one
 * follows ends that wait. The driver keeps nothing that matters in its own fields, so a new one
 * continues after a restart of the peer.
 *
 * <p>Only the job ends a run that has one. An error on this machine, such as a full disk, is a
 * {@linkplain Run.Progress#problem problem}: the run stays open, and the step is repeated after a
 * pause that doubles from a second to ten minutes.
 */
final class RunDriver {
  private static final Logger LOG = LoggerFactory.getLogger(RunDriver.class);

  /** Only a job that is deleted changes without an event. */
  private static final Duration IDLE = Duration.ofMinutes(1);

  /** The items of a sweep end without an event of their batch. */
  private static final Duration SWEEP_TICK = Duration.ofMillis(500);

  private static final long RETRY_SECONDS_MAX = 600;

  private final Run run;
  private final Runs runs;
  private final RunJobs jobs;
  private final Submitter submitter;
  private final Semaphore events = new Semaphore(0);
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private final AtomicInteger failures = new AtomicInteger();
  private volatile boolean isStopping;

  /** Its listeners to the job and to the run that it follows. */
  private final List<AutoCloseable> opened = new ArrayList<>();

  /** The forwarder of its ports, and the fetcher of its live files. */
  private final List<Closeable> attachments = new ArrayList<>();

  private @Nullable Run predecessor;
  private @Nullable Landing landing;
  private @Nullable MachineWait wait;
  private @Nullable StopSignal forwarded;

  /**
   * @param scanned the run's files, if the command that waits for it has just scanned them
   */
  RunDriver(Run run, Runs runs, @Nullable RunSources scanned) {
    this.run = run;
    this.runs = runs;
    jobs = runs.jobs();
    submitter = new Submitter(run, jobs, runs.cache(), scanned, () -> isStopping);
  }

  Run run() {
    return run;
  }

  void start(Runnable atEnd) {
    var _ = ended.thenRun(atEnd);
    Thread.ofPlatform().daemon().name("grapevine-" + run.name()).start(this::drive);
  }

  void wake() {
    events.release();
  }

  void tryAgain() {
    if (failures.getAndSet(0) > 0) {
      run.report(Run.Progress.NONE);
      wake();
    }
  }

  /**
   * Ends the driver after its present step. It is not interrupted, which would close shared files.
   */
  CompletableFuture<Boolean> stop() {
    isStopping = true;
    wake();
    return ended;
  }

  private void drive() {
    Run.Launch launch = run.launch();
    try {
      // A retry that follows at once has a driver of its own.
      while (!isStopping && !run.isClosed() && run.launch().key().equals(launch.key())) {
        Duration pause = stepOrReport();
        if (!run.isClosed() && events.tryAcquire(pause.toMillis(), TimeUnit.MILLISECONDS)) {
          events.drainPermits();
        }
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    } finally {
      closeAll(attachments);
      closeAll(opened);
      ended.complete(true);
    }
  }

  private Duration stepOrReport() {
    try {
      Duration pause = step();
      failures.set(0);
      return pause;
    } catch (IOException | RuntimeException | OutOfMemoryError failed) {
      IOException cause =
          failed instanceof UncheckedIOException wrapped
              ? wrapped.getCause()
              : failed instanceof IOException checked ? checked : null;
      if (cause == null && !isStopping) {
        LOG.warn("{} has met an error, and is tried again", run, failed);
      }
      int count = failures.getAndIncrement();
      run.report(
          new Run.Progress(
              run.progress().state(),
              false,
              cause == null ? failed.toString() : CommandException.explain(cause)));
      return Duration.ofSeconds(Math.min(RETRY_SECONDS_MAX, 1L << Math.min(count, 30)));
    }
  }

  /** Returns the time after which the next step is due without an event. */
  private Duration step() throws IOException {
    JobId id = run.job();
    if (id == null) {
      return launch();
    } else if (wait == null) {
      opened.add(jobs.service().watch(id, _ -> wake()));
      wait = new MachineWait(run, jobs);
    }
    Job job = jobs.find(id).orElse(null);
    if (job == null) {
      run.close(
          Run.Ending.withoutResult(Run.FAILED, run + " is no longer known to your peer", true));
      return Duration.ZERO;
    } else if (job.status().isFinal()) {
      finish(job, wait);
      return Duration.ZERO;
    }
    StopSignal signal = run.signal().orElse(null);
    if (signal != null && signal != forwarded) {
      jobs.cancel(id, signal);
      forwarded = signal;
    }
    return accompany(job, wait);
  }

  private Duration launch() throws IOException {
    if (submitter.recover()) {
      return Duration.ZERO;
    } else if (run.signal().isPresent()) {
      run.close(Run.Ending.withoutResult(Run.CANCELLED, run + " is cancelled", false));
      return Duration.ZERO;
    }
    try {
      if (!isTurn()) {
        return IDLE;
      }
      submitter.submit();
    } catch (RunJobs.BusyException busy) {
      run.report(new Run.Progress("waits: " + busy.getMessage(), true, ""));
      return Duration.ofSeconds(1);
    } catch (IOException failed) {
      if (!isStopping && run.signal().isEmpty()) {
        submitter.giveUp(failed);
      }
    }
    return Duration.ZERO;
  }

  /** Whether the run of {@code --after} has succeeded. If it never will, this run is closed. */
  private boolean isTurn() throws IOException {
    String number =
        run.arguments().value(RunOption.AFTER).filter(_ -> !run.launch().isRetry()).orElse(null);
    if (number == null) {
      return true;
    } else if (predecessor == null) {
      predecessor = runs.find(number);
      opened.add(predecessor.listen(this::wake));
    }
    Run.Ending ending = predecessor.ending();
    if (ending == null) {
      String problem = predecessor.progress().problem();
      run.report(
          new Run.Progress(
              "waits for " + predecessor + (problem.isEmpty() ? "" : ": " + problem), true, ""));
      return false;
    } else if (ending.exitCode() != 0 || predecessor.isInterrupted()) {
      run.close(
          Run.Ending.withoutResult(
              Run.FAILED,
              run + " did not start, since " + predecessor + " did not succeed",
              false));
      return false;
    }
    run.report(Run.Progress.NONE);
    return true;
  }

  /** Does what a job needs while it goes on. */
  private Duration accompany(Job job, MachineWait machine) throws IOException {
    if (landing == null) {
      landing = Landing.of(run, jobs, runs.cache());
      attach(job.id());
    }
    BatchProgress items = jobs.progress(job);
    Optional<MachineWait.Verdict> waiting = machine.look(job, items);
    String state =
        job.status() == JobStatus.RUNNING && job.worker() != null
            ? "runs on " + jobs.machines().name(job.worker())
            : "";
    run.report(
        waiting
            .map(MachineWait.Verdict::text)
            .filter(text -> !text.isEmpty())
            .map(text -> new Run.Progress("waits: " + text, true, ""))
            .orElse(
                new Run.Progress(
                    run.items().isSweep() ? "has " + count(items) : state,
                    false,
                    run.progress().problem())));
    run.keepSentTree();
    try (var _ = run.lockFiles()) {
      landing().collect(job);
    }
    if (!run.progress().problem().isEmpty()) {
      run.report(new Run.Progress(run.progress().state(), false, ""));
    }
    return waiting.map(MachineWait.Verdict::next).orElse(run.items().isSweep() ? SWEEP_TICK : IDLE);
  }

  /** Such as "1000 items: 412 done, 2 failed, 32 running". A retry's batch has only some items. */
  private String count(BatchProgress batch) {
    int all = run.items().count();
    return run.countOfItems(all)
        + (": " + (all - run.launch().items().size() + batch.succeeded()) + " done")
        + (batch.failed() == 0 ? "" : ", " + batch.failed() + " failed")
        + (", " + batch.running() + " running");
  }

  /** Forwards the run's ports and brings its live files, until its job is over. */
  private void attach(JobId job) throws IOException {
    List<ForwardedPort> ports = ForwardedPort.of(run.arguments());
    if (!ports.isEmpty()) {
      attachments.add(
          new PortForwarder(job.toString(), ports, name -> jobs.open(job, name), run::say).start());
    }
    if (run.arguments().has(RunOption.LIVE)) {
      attachments.add(new LiveFiles(run, job, runs, run.request().live()).start());
    }
  }

  private void finish(Job job, MachineWait machine) throws IOException {
    closeAll(attachments);
    run.notifyListeners();
    try (var _ = run.lockFiles()) {
      // An undo may have closed it meanwhile.
      if (!run.isClosed()) {
        run.keepSentTree();
        Optional<Run.Ending> hopeless = machine.endingIfHopeless(job);
        run.close(hopeless.isPresent() ? hopeless.get() : landing().finish(job));
      }
    }
  }

  private Landing landing() throws IOException {
    if (landing == null || landing.hasMoved()) {
      landing = Landing.of(run, jobs, runs.cache());
    }
    return landing;
  }

  private static void closeAll(List<? extends AutoCloseable> all) {
    while (!all.isEmpty()) {
      try {
        all.removeLast().close();
      } catch (Exception failed) {
        LOG.debug("A part of a run was not closed", failed);
      }
    }
  }
}
