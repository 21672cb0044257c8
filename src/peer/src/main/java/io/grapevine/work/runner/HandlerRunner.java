package io.grapevine.work.runner;

import io.grapevine.coordination.JobRunner;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobId;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.work.ReadinessReporter;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs each attempt on its own platform thread, since handlers may be CPU-bound. The worker's slots
 * limit the number of runs. This class enforces each run's timeout, and reports how it ended
 * exactly once.
 *
 * <p>Java cannot kill a handler that ignores its interrupt. Such a run continues and keeps its
 * slot, so that a job never overlaps with itself and the concurrency limit holds. While stuck
 * threads occupy all slots of a type, the worker reports that type as unavailable.
 */
public final class HandlerRunner implements JobRunner {
  private static final Logger LOG = LoggerFactory.getLogger(HandlerRunner.class);

  private static final Failure CANCELLED =
      Failure.transientFailure(FailureCode.CANCELLED, "the run was cancelled");
  private static final Failure SHUTTING_DOWN =
      Failure.transientFailure(FailureCode.WORK_FAILED, "the worker is shutting down");

  private static final Failure AWAITS_SPACE =
      Failure.transientFailure(
          FailureCode.DEFERRED_FOR_SPACE,
          "this peer's disk has no space for more results until finished jobs are downloaded,"
              + " released or deleted, or their protection ends");

  /**
   * THROTTLED makes the requester slow down all jobs of the work type instead of trying each job in
   * turn.
   */
  private static final Failure TOO_MANY_RUNS =
      Failure.transientFailure(
          FailureCode.THROTTLED,
          "the disk of this peer has no space for more concurrent jobs of this type");

  /** WORKER_STOPPING hands the job back without using up an attempt. */
  private static final Failure RAN_OUT =
      Failure.transientFailure(FailureCode.WORKER_STOPPING, "The disk of this peer was full.");

  /** Delay after a timeout before a handler that is still running is reported as overdue. */
  private static final Duration OVERDUE = Duration.ofSeconds(1);

  private final HandlerCatalog catalog;
  private final Map<WorkType, Integer> concurrency;
  private final RunnerConfig config;
  private final Availability availability;
  private final OwnResults ownResults;

  private final JobTracing tracing;
  private final ScheduledExecutorService timer = timer();

  private final Executor threads = HandlerThreads.unbounded("grapevine-run");
  private final ExecutorService reusedThreads = HandlerThreads.reused("grapevine-run");

  private final Map<Assignment, HandlerRun> runs = new ConcurrentHashMap<>();
  private final CrashLog crashes = new CrashLog();

  private final Set<HandlerRun> stuck = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /**
   * @param concurrency the maximum number of concurrent runs for each enabled type; each type must
   *     have a handler
   */
  public HandlerRunner(
      HandlerCatalog catalog,
      Map<WorkType, Integer> concurrency,
      RunnerConfig config,
      Availability availability,
      JobTracing tracing) {
    this.catalog = catalog;
    this.concurrency = new TreeMap<>(concurrency);
    this.config = config;
    this.availability = availability;
    this.tracing = tracing;
    this.ownResults = new OwnResults(config.folder());
  }

  private static ScheduledExecutorService timer() {
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(
            1,
            Thread.ofPlatform().daemon().name("grapevine-run-timer").factory(),
            new ThreadPoolExecutor.DiscardPolicy());
    timer.setRemoveOnCancelPolicy(true);
    return timer;
  }

  @Override
  public Readiness readiness(WorkType type, Requirements wanted) {
    return offDuty()
        .map(Readiness::unequipped)
        .or(() -> fault().or(() -> blockage(type)).map(Readiness::unavailable))
        .or(
            () ->
                catalog
                    .handler(type, ReadinessReporter.class)
                    .map(handler -> handler.readiness(wanted)))
        .orElse(Readiness.READY);
  }

  /** Returns the reason why this worker currently cannot run any work type, if there is one. */
  private Optional<String> fault() {
    return availableDiskSpace() < 0
        ? Optional.of("the disk of this worker is full")
        : Optional.empty();
  }

  private Optional<String> blockage(WorkType type) {
    if (stuck.isEmpty()) {
      return Optional.empty();
    }
    int own = concurrency.getOrDefault(type, 0);
    long count =
        stuck.stream()
            .filter(
                run ->
                    own > 0
                        ? run.type().equals(type)
                        : concurrency.getOrDefault(run.type(), 0) == 0)
            .count();
    return count < (own > 0 ? own : config.sharedSlots())
        ? Optional.empty()
        : Optional.of(
            "its slots are taken by %s handlers that ignore their interrupts".formatted(count));
  }

  @Override
  public long availableDiskSpace() {
    return config.folder().quota().latestDiskSpace().forFiles();
  }

  @Override
  public Optional<String> offDuty() {
    return availability.obstacle();
  }

  @Override
  public void setStarting(boolean isStarting) {
    availability.setStarting(isStarting);
  }

  /** Returns the number of runs in progress. */
  int running() {
    return runs.size();
  }

  @Override
  public int stuckThreads() {
    return stuck.size();
  }

  @Override
  public void start(StartRun start, RunListener listener) {
    Assignment assignment = start.assignment();
    HandlerRun run = new HandlerRun(start, listener, timer, config);
    if (runs.putIfAbsent(assignment, run) != null) {
      throw new IllegalStateException(assignment + " is already running");
    }
    run.schedule(() -> timeOut(run), start.limit());
    boolean needsNew =
        closed || catalog.handler(run.type()).map(WorkHandler::needsNewThread).orElse(true);
    (needsNew ? threads : reusedThreads).execute(() -> carryOut(run));
  }

  private void timeOut(HandlerRun run) {
    if (run.timeLeft().isPositive()) { // The run has waited for its turn.
      run.schedule(() -> timeOut(run), run.timeLeft());
    } else if (run.timeOut()) {
      run.schedule(run::reportIfOverdue, OVERDUE);
      run.schedule(() -> countAsStuck(run), config.stopGrace());
    }
  }

  private void carryOut(HandlerRun run) {
    Thread.currentThread().setName("grapevine-" + run.type() + "-" + run.assignment().attempt());
    RunResult ending = failed("the handler crashed with an exception that cannot be read");
    try {
      Optional<String> refusal = refusal(run.type());
      if (refusal.isPresent()) {
        ending =
            new RunResult.Failed(Failure.transientFailure(FailureCode.DEFERRED, refusal.get()));
      } else if (run.enter()) {
        ending = traced(run);
      }
    } catch (Throwable unreadable) {
      LOG.error("{} crashed with an exception that cannot be read", run.assignment());
    } finally {
      run.leave();

      // Clear a late interrupt, so that it does not disturb the listener.
      Thread.interrupted();
      finish(run, ending);
    }
  }

  private RunResult traced(HandlerRun run) {
    try (JobTracing.RunTrace trace = tracing.run(run.assignment(), run.type())) {
      run.tracedAs(trace.parent());
      RunResult ending = work(run, catalog.handler(run.type()).orElseThrow());
      if (ending instanceof RunResult.Failed(Failure failure)) {
        trace.failed(failure);
      }
      return ending;
    }
  }

  private Optional<String> refusal(WorkType type) {
    if (closed) {
      return Optional.of(SHUTTING_DOWN.detail());
    }
    return concurrency.containsKey(type)
        ? fault()
        : Optional.of(type + " is not enabled on this worker");
  }

  private RunResult work(HandlerRun run, WorkHandler handler) {
    JobId id = run.assignment().attempt().job();
    boolean isOwn = run.assignment().requester().equals(config.self());
    if (isOwn && !ownResults.admit(id, run.type(), () -> runsOf(run.type()))) {
      return new RunResult.Failed(AWAITS_SPACE);
    }
    if (isOwn && ownResults.exceedsDiskSpace(run.type(), run.payload(), () -> runsOf(run.type()))) {
      return new RunResult.Failed(TOO_MANY_RUNS);
    }
    RunResult ending;
    boolean wasFull;
    try (RunContext job =
        new RunContext(run, config.folder().of(run.assignment(), config.self()))) {
      ending = guarded(run, () -> result(run, handler, job));
      wasFull =
          ending instanceof RunResult.Failed
              && (job.blobs().allowance().hasRunOut() || config.folder().quota().isFull());
    }
    if (isOwn && ending instanceof RunResult.Completed(Content result, var _)) {
      ownResults.succeeded(run.type(), result);
    }
    return isOwn && ending instanceof RunResult.Failed(Failure failure)
        ? new RunResult.Failed(ownFailure(run, failure, wasFull))
        : ending;
  }

  private long runsOf(WorkType type) {
    return runs.values().stream().filter(it -> it.type().equals(type)).count();
  }

  /**
   * Maps the failure of a local job. If it ran out of disk space, it is handed back to run again
   * with more space where possible.
   */
  private Failure ownFailure(HandlerRun run, Failure failure, boolean wasFull) {
    // The handler may have deleted its files before exiting. In that case, only its error message
    // shows that the disk was full.
    boolean hasRunOut =
        wasFull || (failure.detail() + failure.stackTrace()).contains("No space left on device");
    if (!hasRunOut || !failure.retryable() || failure.code().isLimit()) {
      return failure;
    }
    JobId job = run.assignment().attempt().job();
    if (runsOf(run.type()) > 1
        ? ownResults.ranOutTogether(job, run.type(), wasFull)
        : ownResults.ranOut(job, run.type(), wasFull)) {
      return RAN_OUT;
    }
    return wasFull && failure.code() == FailureCode.WORK_FAILED
        ? failure.with(FailureCode.DISK_FULL)
        : failure;
  }

  private WorkResult result(HandlerRun run, WorkHandler handler, RunContext job)
      throws InterruptedException {
    Thread thread = Thread.currentThread();
    ClassLoader usual = thread.getContextClassLoader();
    try {
      job.replacePayload(job.withMemory(() -> catalog.converted(handler.type(), job.payload())));
      List<PayloadError> errors =
          job.withMemory(() -> catalog.check(handler.type(), job.payload()));
      if (!errors.isEmpty()) {
        throw WorkFailedException.badInput(
            "the payload does not satisfy the schema of %s: %s"
                .formatted(handler.type(), JsonSchema.describe(errors)));
      }
      // Libraries use the context class loader to find the handler's resources and service
      // providers.
      thread.setContextClassLoader(handler.getClass().getClassLoader());
      WorkResult returned = new CurrentJob(handler, job).run();
      run.returned();
      return new WorkResult(job.result(returned.content()));
    } catch (IOException full) {
      throw WorkFailedException.retryable(
          "the worker cannot store the result: " + full.getMessage());
    } finally {
      thread.setContextClassLoader(usual);
    }
  }

  /** Runs the work, and converts its return value or any exception into a {@link RunResult}. */
  private RunResult guarded(HandlerRun run, Callable<WorkResult> work) {
    try {
      WorkResult result = work.call();
      long size = result.content().size();
      return new RunResult.Completed(
          result.content(), new Usage(run.elapsed(), run.payload().size(), size));
    } catch (WorkFailedException failure) {
      if (failure.getCause() != null) {
        LOG.info(
            "{} failed in {}: {}", run.type(), run.assignment(), failure.getMessage(), failure);
      }
      return new RunResult.Failed(failure.failure());
    } catch (InterruptedException interrupt) {
      return failed(run.isCancelled() ? "the run was stopped" : "the handler interrupted itself");
    } catch (Throwable crash) {
      crashes.write(run.type(), run.assignment(), crash);
      String error = crash.toString().replaceAll("\\R\tat .*", "");
      StringWriter trace = new StringWriter();
      crash.printStackTrace(new PrintWriter(trace));
      return new RunResult.Failed(
          Failure.transientFailure(FailureCode.WORK_FAILED, error).with(trace.toString()));
    }
  }

  private static RunResult failed(String detail) {
    return new RunResult.Failed(Failure.transientFailure(FailureCode.WORK_FAILED, detail));
  }

  private void finish(HandlerRun run, RunResult ending) {
    runs.remove(run.assignment(), run);
    stuck.remove(run);
    var _ = run.end(ending);
  }

  @Override
  public void stop(Assignment assignment) {
    HandlerRun run = runs.get(assignment);
    if (run != null) {
      stop(run, new RunResult.Failed(CANCELLED));
    }
  }

  private void stop(HandlerRun run, RunResult reason) {
    if (run.stop(reason)) {
      run.schedule(() -> countAsStuck(run), config.stopGrace());
    }
  }

  private void countAsStuck(HandlerRun run) {
    stuck.add(run);
    if (runs.get(run.assignment()) == run) {
      LOG.warn(
          "The handler of {} in {} has ignored its interrupt for {}, and is still holding its slot."
              + " Set a timeout on its blocking calls.",
          run.type(),
          run.assignment(),
          config.stopGrace(),
          run.position());
    } else {
      stuck.remove(run);
    }
  }

  private void abandon(HandlerRun run) {
    finish(run, new RunResult.Failed(SHUTTING_DOWN));
  }

  @Override
  public void close() {
    closed = true;
    List<HandlerRun> left = List.copyOf(runs.values());
    left.forEach(run -> run.stop(new RunResult.Failed(SHUTTING_DOWN)));
    long until = System.nanoTime() + config.stopGrace().toNanos();
    try {
      for (HandlerRun run : left) {
        if (!run.awaitReported(until - System.nanoTime())) {
          abandon(run);
        }
      }
    } catch (InterruptedException interrupted) {
      left.forEach(this::abandon);
      Thread.currentThread().interrupt();
    }
    timer.shutdownNow();
    reusedThreads.shutdown();
  }
}
