package io.grapevine.cli.slots;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.grapevine.cli.slots.SlotConnection.Frame;
import io.grapevine.cli.slots.SlotJob.Outcome;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.work.DeclaredOptions;
import io.grapevine.work.ReadinessReporter;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The work type of one task, whose jobs run in a {@link SlotPool}. */
final class TaskHandler implements ReadinessReporter {
  /** How long an interrupted job is given to say where it was, and then to dump its stacks. */
  private static final Duration TRACE_WAIT = Duration.ofSeconds(1);

  private static final Duration DUMP_WAIT = Duration.ofMillis(300);
  private static final int MAX_REPORTED_ERROR = 200;

  private final TaskDescription task;
  private final WorkType type;
  private final DeclaredOptions options;
  private final SlotPool pool;
  private final WorkerOutput output;
  private final Function<WorkContext, String> submitters;
  private final String schemaVersion;
  private final Readiness ready;

  TaskHandler(
      TaskDescription task,
      SlotPool pool,
      WorkerOutput output,
      Function<WorkContext, String> submitters)
      throws IOException {
    this.task = task;
    this.type = new WorkType(task.name());
    this.options = task.declared();
    this.pool = pool;
    this.output = output;
    this.submitters = submitters;
    this.schemaVersion = Failure.schemaVersion(task.payloadSchema());
    this.ready =
        new Readiness(Attributes.of(Map.of(Failure.SCHEMA_ATTRIBUTE, schemaVersion)))
            .withSlots(0, task.hasOwnSlots() ? "slots of " + type : "shared slots");
  }

  @Override
  public WorkType type() {
    return type;
  }

  @Override
  public String description() {
    return task.description();
  }

  @Override
  public String payloadSchema() {
    return task.payloadSchema();
  }

  @Override
  public String resultSchema() {
    return task.resultSchema();
  }

  /** The task checks its own arguments, since its validator accepts more than its schema says. */
  @Override
  public boolean enforcesSchema() {
    return false;
  }

  @Override
  public DeclaredOptions options() {
    return options;
  }

  @Override
  public int concurrency() {
    return task.hasOwnSlots() ? pool.size() : FOUND_BY_WORKER;
  }

  @Override
  public boolean needsNewThread() {
    return false;
  }

  @Override
  public Readiness readiness(Requirements wanted) {
    int usable = pool.usableSize();
    if (usable == 0) {
      return Readiness.unavailable(pool.obstacle());
    }
    return usable == pool.size() ? ready : ready.withSlots(usable);
  }

  @Override
  public WorkResult run(WorkContext context) throws InterruptedException {
    SlotJob job = new SlotJob(task, context, submitters.apply(context), output);
    pool.submit(job);
    long began = System.nanoTime();
    try {
      context.awaitTurn(job.turn);
      began = System.nanoTime();
      WorkResult result = resultOf(job.outcome.get(), context);
      report(job, "succeeded", began, "");
      return result;
    } catch (WorkFailedException failed) {
      if (!failed.failure().code().isLimit()) {
        String error = WellFormedText.shortened(failed.failure().detail(), MAX_REPORTED_ERROR);
        report(job, "failed", began, ": " + error);
      }
      throw failed;
    } catch (InterruptedException stopped) {
      // The task may go on using its folder for some seconds, and a shared call until its end.
      context.workspace().keepUntil(job.outcome);
      report(job, "was interrupted", began, "");
      String trace = pool.cancel(job) ? traceOf(job) : "";
      if (trace.isEmpty()) {
        throw stopped;
      }
      throw WorkFailedException.retryable("the work was interrupted").withTrace(trace);
    } catch (ExecutionException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private WorkResult resultOf(Outcome outcome, WorkContext context) {
    return switch (outcome) {
      case Outcome.Answered(Frame(SlotMessage.Result result, byte[] body)) ->
          new WorkResult(SlotValues.result(result.value(), body, context.workspace()));
      case Outcome.Answered(Frame frame) -> throw failure((SlotMessage.Failure) frame.head());
      case Outcome.Crashed(String how) -> throw WorkFailedException.retryable(how);
      case Outcome.NotStarted(String why) -> throw WorkFailedException.deferred(why);
      case Outcome.Displaced() ->
          throw handedBack("Its process was replaced, because another job in it did not end.");
    };
  }

  /** As at a shutdown, this uses no attempt. */
  private static WorkFailedException handedBack(String why) {
    return new WorkFailedException(Failure.transientFailure(FailureCode.WORKER_STOPPING, why));
  }

  private WorkFailedException failure(SlotMessage.Failure sent) {
    String error = sent.error();
    WorkFailedException failure =
        switch (sent.cause()) {
          case EXCEPTION, RETURNED_ERROR -> WorkFailedException.retryable(error);
          case BAD_INPUT -> WorkFailedException.badInput(error);
          case MISMATCH -> new WorkFailedException(Failure.mismatch(schemaVersion, error));
          case BAD_RESULT -> WorkFailedException.permanent(error);
          case NOT_STARTED -> WorkFailedException.deferred(error);
        };
    return failure.withTrace(sent.trace());
  }

  /**
   * Returns where the job was interrupted. If it hangs, its process dumps its stacks instead.
   *
   * @throws WorkFailedException to hand the job back, if another one may have blocked it
   */
  private String traceOf(SlotJob job) throws InterruptedException {
    Outcome outcome = await(job, TRACE_WAIT);
    boolean isBlocked = job.mayBeBlocked && !(outcome instanceof Outcome.Answered);
    if (outcome == null) {
      pool.dumpStacks(job);
      outcome = await(job, DUMP_WAIT);
    }
    if (isBlocked) {
      // Alone, it cannot be blocked again, so a timeout then counts.
      pool.suspect(job);
      throw handedBack("Its process did not answer, perhaps because of another job in it.");
    }
    return outcome instanceof Outcome.Answered(Frame(SlotMessage.Failure failure, _))
        ? failure.trace()
        : "";
  }

  private static @Nullable Outcome await(SlotJob job, Duration limit) throws InterruptedException {
    try {
      return job.outcome.get(limit.toMillis(), MILLISECONDS);
    } catch (TimeoutException | ExecutionException _) {
      return null;
    }
  }

  private void report(SlotJob job, String end, long beganNanos, String detail) {
    BigDecimal seconds = BigDecimal.valueOf((System.nanoTime() - beganNanos) / 10_000_000, 2);
    int attempt = job.context.attempt().number();
    output.report(job + " attempt " + attempt + " " + end + " after " + seconds + " s" + detail);
  }
}
