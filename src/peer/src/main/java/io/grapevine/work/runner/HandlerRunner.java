package io.grapevine.work.runner;

import io.grapevine.coordination.JobRunner;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Variant;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.work.ReadinessReporter;
import io.grapevine.work.WorkException;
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
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs each attempt on a platform thread of its own, since handlers may compute. The worker's slots
 * limit the number of runs. This class limits the time of a run, and reports how it ended exactly
 * once.
 *
 * <p>Java cannot end a handler that ignores its interrupt: the run is reported as failed and its
 * thread is abandoned. While too many abandoned threads are alive, the worker is unable to work.
 */
public final class HandlerRunner implements JobRunner {
  private static final Logger LOG = LoggerFactory.getLogger(HandlerRunner.class);

  private static final Failure CANCELLED =
      Failure.transientFailure(FailureCode.CANCELLED, "the run was cancelled");
  private static final Failure SHUTTING_DOWN =
      Failure.transientFailure(FailureCode.WORK_FAILED, "the worker is shutting down");

  private static final Failure PAUSED =
      Failure.transientFailure(FailureCode.WORKER_STOPPING, "The owner has paused this machine.");

  private final HandlerCatalog catalog;
  private final Set<WorkType> enabled;
  private final RunnerConfig config;
  private final Availability availability;

  /** Counts the pauses, so that the timer of an earlier one evicts no job. */
  private final AtomicInteger pauses = new AtomicInteger();

  private final JobTracing tracing;
  private final ScheduledExecutorService timer = timer();

  private final Executor threads = HandlerThreads.unbounded("grapevine-run");
  private final ExecutorService reusedThreads = HandlerThreads.reused("grapevine-run");

  private final Map<Assignment, HandlerRun> runs = new ConcurrentHashMap<>();
  private final CrashLog crashes = new CrashLog();

  private final AtomicInteger abandoned = new AtomicInteger();
  private volatile boolean closed;

  /**
   * @param concurrency the enabled types, each with a handler, and the number of runs at once
   */
  public HandlerRunner(
      HandlerCatalog catalog,
      Map<WorkType, Integer> concurrency,
      RunnerConfig config,
      Availability availability,
      JobTracing tracing) {
    this.catalog = catalog;
    this.enabled = new TreeSet<>(concurrency.keySet());
    this.config = config;
    this.availability = availability;
    this.tracing = tracing;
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
        .or(() -> fault().map(Readiness::unavailable))
        .or(
            () ->
                catalog
                    .handler(type, ReadinessReporter.class)
                    .map(handler -> handler.readiness(wanted)))
        .orElse(Readiness.READY);
  }

  /** Why no type can be done at the moment. */
  private Optional<String> fault() {
    if (room() < 0) {
      return Optional.of("the disk of this worker is full");
    }
    int stuck = abandoned.get();
    return stuck < config.maxAbandoned()
        ? Optional.empty()
        : Optional.of("this worker has %s handlers that ignore their interrupts".formatted(stuck));
  }

  @Override
  public long room() {
    return config.spool().latestRoom();
  }

  @Override
  public Optional<String> offDuty() {
    return availability.obstacle();
  }

  @Override
  public void setStarting(boolean isStarting) {
    availability.setStarting(isStarting);
  }

  @Override
  public Duration pausedFor() {
    return availability.pause().left();
  }

  @Override
  public synchronized void pause(Duration length, Duration grace) throws IOException {
    if (pausedFor().isZero()) {
      pauses.incrementAndGet();
    }
    availability.pause().set(length);
    runs.values().forEach(run -> evict(run, grace));
  }

  private void evict(HandlerRun run, Duration grace) {
    int pause = pauses.get();
    run.schedule(
        () -> {
          if (pausedFor().isPositive() && pauses.get() == pause) {
            stop(run, new RunResult.Failed(PAUSED));
          }
        },
        grace);
  }

  @Override
  public List<Variant> variants() {
    return offDuty().isPresent()
        ? List.of()
        : enabled.stream()
            .flatMap(type -> catalog.handler(type, ReadinessReporter.class).stream())
            .flatMap(handler -> handler.variants().stream())
            .limit(Variant.MAX_COUNT)
            .toList();
  }

  /** Runs in progress. */
  int running() {
    return runs.size();
  }

  /** Threads that have ignored their interrupt and are still alive. */
  public int abandoned() {
    return Math.max(0, abandoned.get());
  }

  @Override
  public void start(StartRun start, RunListener listener) {
    Assignment assignment = start.assignment();
    Duration limit = start.limit();
    HandlerRun run = new HandlerRun(start, listener, timer, config);
    if (runs.putIfAbsent(assignment, run) != null) {
      throw new IllegalStateException(assignment + " runs already");
    }
    run.schedule(() -> stop(run, new RunResult.Failed(outOfTime(limit))), limit);
    if (pausedFor().isPositive()) {
      // The run was awarded just before the pause.
      evict(run, config.stopGrace());
    }
    boolean needsNew =
        closed || catalog.handler(run.type()).map(WorkHandler::needsNewThread).orElse(true);
    (needsNew ? threads : reusedThreads).execute(() -> carryOut(run));
  }

  private static Failure outOfTime(Duration limit) {
    return Failure.transientFailure(
        FailureCode.DEADLINE_EXCEEDED, "the run did not finish within " + limit);
  }

  private void carryOut(HandlerRun run) {
    Thread.currentThread().setName("grapevine-" + run.type() + "-" + run.assignment().attempt());
    RunResult ending = failed("the handler crashed and what it threw cannot be read");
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
      if (!finish(run, ending)) {
        abandoned.decrementAndGet();
      }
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
    return enabled.contains(type) ? fault() : Optional.of(type + " is not done by this worker");
  }

  private RunResult work(HandlerRun run, WorkHandler handler) {
    return guarded(run, () -> result(new RunContext(run, config.spool()), handler));
  }

  private WorkResult result(RunContext job, WorkHandler handler) throws InterruptedException {
    Thread thread = Thread.currentThread();
    ClassLoader usual = thread.getContextClassLoader();
    try (job) {
      List<PayloadError> errors =
          job.withMemory(() -> catalog.check(handler.type(), job.payload()));
      if (!errors.isEmpty()) {
        throw WorkException.badInput(
            "the payload does not satisfy the schema of %s: %s"
                .formatted(handler.type(), JsonSchema.describe(errors)));
      }
      // Libraries use the context class loader to find the handler's resources and service
      // providers.
      thread.setContextClassLoader(handler.getClass().getClassLoader());
      WorkResult returned = new CurrentJob(handler, job).run();
      return new WorkResult(job.result(returned.content()));
    } catch (IOException full) {
      throw WorkException.retryable("the worker cannot keep the result: " + full.getMessage());
    } finally {
      thread.setContextClassLoader(usual);
    }
  }

  /** Turns every way in which the work can end into a result. */
  private RunResult guarded(HandlerRun run, Callable<WorkResult> work) {
    try {
      WorkResult result = work.call();
      long size = result.content().size() + run.sent();
      return new RunResult.Completed(
          result.content(), new Usage(run.elapsed(), run.payload().size(), size));
    } catch (WorkException failure) {
      if (failure.getCause() != null) {
        LOG.info(
            "{} failed in {}: {}", run.type(), run.assignment(), failure.getMessage(), failure);
      }
      return new RunResult.Failed(failure.failure());
    } catch (InterruptedException interrupt) {
      return failed("the handler interrupted itself");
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

  private boolean finish(HandlerRun run, RunResult ending) {
    runs.remove(run.assignment(), run);
    return run.end(ending);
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
      run.schedule(() -> abandon(run), config.stopGrace());
    }
  }

  private void abandon(HandlerRun run) {
    // Count the thread before reporting the end, so that the listener sees the new count.
    int alive = abandoned.incrementAndGet();
    if (finish(run, new RunResult.Failed(CANCELLED))) {
      LOG.warn(
          "The handler of {} ignored its interrupt for {}. Its thread is abandoned; {} such threads"
              + " are alive",
          run.assignment(),
          config.stopGrace(),
          alive);
    } else {
      abandoned.decrementAndGet();
    }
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
