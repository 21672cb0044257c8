package io.grapevine.work.runner;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRunner.RunListener;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.files.FakeDisk;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Progress;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.limits.HeapBudget;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.PeerSettings;
import io.grapevine.testing.Runners;
import io.grapevine.work.Runs;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class HandlerRunnerTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final Duration GRACE = Duration.ofMillis(100);
  private static final Assignment FIRST = Runs.assignment(1);

  private final Runs heard = new Runs();
  private final CountDownLatch release = new CountDownLatch(1);
  private final CountDownLatch entered = new CountDownLatch(1);
  private final AtomicReference<HandlerRunner> made = new AtomicReference<>();

  @AfterEach
  void letGo() {
    release.countDown();
    HandlerRunner runner = made.get();
    if (runner != null) {
      runner.close();
    }
  }

  private HandlerRunner runner(TestHandler.Work work) {
    return runner(TestHandler.of(work), Duration.ofMillis(50));
  }

  private HandlerRunner runner(TestHandler handler, Duration progressInterval) {
    return runner(handler, progressInterval, GRACE);
  }

  private HandlerRunner runner(TestHandler handler, Duration progressInterval, Duration grace) {
    HandlerRunner runner =
        Runners.of(
            new HandlerCatalog(List.of(handler)),
            Map.of(TestHandler.TYPE, 2),
            new RunnerConfig(
                PeerSettings.folder(), JobSamples.peer(0), grace, progressInterval, 2));
    made.set(runner);
    return runner;
  }

  private void start(HandlerRunner runner, Assignment assignment, Duration limit) {
    runner.start(
        new StartRun(
            assignment,
            TestHandler.TYPE,
            Runs.json("{}"),
            limit,
            null,
            1,
            Map.of(),
            List.of(),
            false),
        heard);
  }

  @Test
  void timeoutStartsOnlyAfterTheHandlersTurnHasCome() throws InterruptedException {
    CompletableFuture<WorkContext> waiting = new CompletableFuture<>();
    TestHandler.Work work =
        job -> {
          waiting.complete(job);
          job.awaitTurn(release);
          return blockHeedingInterrupts();
        };
    start(runner(work), FIRST, LONG);

    await().until(() -> waiting.join().timeLeft().equals(LONG));
    release.countDown();

    assertThat(awaited(entered)).isTrue();
    await().until(() -> waiting.join().timeLeft().compareTo(LONG) < 0);
  }

  private Failure failureOf(TestHandler.Work work) throws InterruptedException {
    start(runner(work), FIRST, LONG);
    return heard.awaitFailure();
  }

  private static WorkResult ofSize(int size) {
    return WorkResult.of("text/plain", new byte[size]);
  }

  private static boolean awaited(CountDownLatch latch) {
    try {
      return latch.await(10, TimeUnit.SECONDS);
    } catch (InterruptedException interrupt) {
      return false;
    }
  }

  private WorkResult blockHeedingInterrupts() throws InterruptedException {
    entered.countDown();
    new CountDownLatch(1).await();
    return ofSize(1);
  }

  private WorkResult blockIgnoringInterrupts() {
    entered.countDown();
    boolean released = false;
    while (!released) {
      try {
        released = release.await(1, TimeUnit.MINUTES);
      } catch (InterruptedException ignored) {
        // This handler misbehaves on purpose.
      }
    }
    return ofSize(1);
  }

  @Test
  void resultIsReportedWithItsUsage() throws Exception {
    HandlerRunner runner = runner(job -> ofSize(3));
    runner.start(
        new StartRun(
            FIRST, TestHandler.TYPE, Runs.json("[12]"), LONG, null, 1, Map.of(), List.of(), false),
        heard);
    Runs.Done done = heard.awaitDone();
    assertThat(done.assignment()).isEqualTo(FIRST);
    assertThat(done.result().mediaType()).isEqualTo("text/plain");
    assertThat(done.usage().payloadSize()).isEqualTo(4);
    assertThat(done.usage().resultSize()).isEqualTo(3);
    assertThat(done.usage().runTime()).isBetween(Duration.ZERO, LONG);
    assertThat(runner.running()).isZero();
  }

  @Test
  void ownRunIsThrottledOnlyWhileTheDiskHasNoSpaceBesideTheOtherRuns(@TempDir Path root)
      throws Exception {
    Content payload = JobSamples.files(JobSamples.blob(10_000));
    FakeDisk disk = new FakeDisk();
    disk.room = payload.size();
    HandlerRunner runner =
        Runners.of(
            new HandlerCatalog(List.of(TestHandler.of(_ -> blockIgnoringInterrupts()))),
            Map.of(TestHandler.TYPE, 2),
            new RunnerConfig(disk.open(root), FIRST.requester(), GRACE, LONG, 2));
    made.set(runner);
    IntFunction<StartRun> run =
        n ->
            new StartRun(
                Runs.assignment(n),
                TestHandler.TYPE,
                payload,
                LONG,
                null,
                1,
                Map.of(),
                List.of(),
                false);
    runner.start(run.apply(1), heard);
    assertThat(awaited(entered)).isTrue();

    runner.start(run.apply(2), heard);
    assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.THROTTLED);

    release.countDown();
    assertThat(heard.awaitDone().assignment()).isEqualTo(FIRST);
    runner.start(run.apply(3), heard);
    assertThat(heard.awaitDone().assignment()).isEqualTo(Runs.assignment(3));
  }

  @Test
  void runThatTimesOutKeepsTheTraceOfItsHandler() throws Exception {
    TestHandler handler =
        TestHandler.of(
            _ -> {
              try {
                return blockHeedingInterrupts();
              } catch (InterruptedException _) {
                throw WorkFailedException.retryable("stopped").withTrace("line 7");
              }
            });

    start(runner(handler, LONG, LONG), FIRST, Duration.ofSeconds(1));

    assertThat(heard.awaitFailure())
        .returns(FailureCode.DEADLINE_EXCEEDED, Failure::code)
        .returns("line 7", Failure::stackTrace);
  }

  @Test
  void outputOfAnOrdinaryJobIsItsResult() throws Exception {
    HandlerRunner runner =
        runner(
            job -> {
              OutputStream output = job.output("text/plain");
              write(output, 2);
              write(output, 3);
              return WorkResult.WRITTEN;
            });
    runner.start(
        new StartRun(
            FIRST, TestHandler.TYPE, Runs.json("{}"), LONG, null, 1, Map.of(), List.of(), false),
        heard);
    Runs.Done done = heard.awaitDone();
    assertThat(done.result()).isEqualTo(Content.of("text/plain", new byte[5]));
    assertThat(done.usage().resultSize()).isEqualTo(5);
  }

  /** An endpoint is asked again if its answer breaks off. */
  @Test
  void outputThatIsBegunAgainReplacesTheFirst() throws Exception {
    HandlerRunner runner =
        runner(
            job -> {
              write(job.output("text/plain"), 2);
              write(job.output("text/plain"), 3);
              return WorkResult.WRITTEN;
            });
    runner.start(
        new StartRun(
            FIRST, TestHandler.TYPE, Runs.json("{}"), LONG, null, 1, Map.of(), List.of(), false),
        heard);
    assertThat(heard.awaitDone().result().size()).isEqualTo(3);
  }

  @Test
  void largeOutputIsNotOnTheHeap() throws Exception {
    int size = 3 * Bytes.MAX_PIECE + 1;
    start(
        runner(
            job -> {
              write(job.output("text/plain"), size);
              return WorkResult.WRITTEN;
            }),
        FIRST,
        LONG);
    Content result = heard.awaitDone().result();
    assertThat(result.bytes().heapSize()).isZero();
    assertThat(result.digest()).isEqualTo(Digest.of(new byte[size]));
  }

  private static void write(OutputStream output, int size) {
    try {
      output.write(new byte[size]);
    } catch (IOException refused) {
      throw new UncheckedIOException(refused);
    }
  }

  @Test
  void contextDescribesTheJob() throws Exception {
    AtomicReference<WorkContext> context = new AtomicReference<>();
    HandlerRunner runner =
        runner(
            job -> {
              context.set(job);
              assertThat(job.isCancelled()).isFalse();
              assertThat(Thread.currentThread().isVirtual()).isFalse();
              assertThat(job.timeLeft()).isBetween(Duration.ofSeconds(30), LONG);
              assertThat(job.payloadAs(Numbered.class)).isEqualTo(new Numbered(7));
              return ofSize(1);
            });
    runner.start(
        new StartRun(
            FIRST,
            TestHandler.TYPE,
            Runs.json("{\"n\":7}"),
            LONG,
            null,
            1,
            Map.of(),
            List.of(),
            false),
        heard);
    heard.awaitDone();
    assertThat(context.get().attempt()).isEqualTo(FIRST.attempt());
    assertThat(context.get().isCancelled()).isTrue();
  }

  @Test
  void largePayloadIsParsedUnlessItIsNotJson() throws Exception {
    HandlerRunner runner = runner(job -> ofSize(job.payloadTree().path("n").asInt()));
    String text = "{\"n\":7}" + " ".repeat(Bytes.MAX_PIECE);
    Content malformed = Content.of("text/plain", (text + "}").getBytes(UTF_8));

    runner.start(
        new StartRun(
            FIRST, TestHandler.TYPE, Runs.json(text), LONG, null, 1, Map.of(), List.of(), false),
        heard);
    assertThat(heard.awaitDone().result().size()).isEqualTo(7);

    runner.start(
        new StartRun(
            Runs.assignment(2),
            TestHandler.TYPE,
            malformed,
            LONG,
            null,
            1,
            Map.of(),
            List.of(),
            false),
        heard);
    Failure failure = heard.awaitFailure();
    assertThat(failure.code()).isEqualTo(FailureCode.INPUT_REJECTED);
    assertThat(failure.detail()).startsWith("the payload is not JSON");
  }

  @Test
  void runWaitsForMemoryThatOtherWorkHolds() throws Exception {
    HeapBudget budget = new HeapBudget(1 << 20, Duration.ZERO);
    HeapBudget.Reserved other = budget.reserve(1 << 20);
    Supplier<HeapBudget.Reserved> step =
        () -> {
          // The other work releases its memory only after the first try has failed.
          try (other) {
            return budget.reserve(1 << 20);
          }
        };

    start(runner(job -> afterReserving(job, step)), FIRST, LONG);

    assertThat(heard.awaitDone().assignment()).isEqualTo(FIRST);
  }

  @Test
  void runThatNeedsMoreMemoryThanTheWorkerHasIsLeftToAnotherWorker() throws Exception {
    HeapBudget budget = new HeapBudget(1 << 20, Duration.ZERO);

    Failure failure = failureOf(job -> afterReserving(job, () -> budget.reserve(2 << 20)));

    assertThat(failure.retryable()).isTrue();
    assertThat(failure.detail()).startsWith("Parsing this input needs 2 MB of memory");
  }

  private static WorkResult afterReserving(WorkContext job, Supplier<HeapBudget.Reserved> step) {
    ((RunContext) job).withMemory(step).close();
    return ofSize(1);
  }

  @Test
  @Timeout(20)
  void handlersThatComputeLeaveTheProcessorsToVirtualThreads() throws Exception {
    int runs = 2 * Runtime.getRuntime().availableProcessors();
    CountDownLatch computing = new CountDownLatch(runs);
    AtomicBoolean served = new AtomicBoolean();
    HandlerRunner runner =
        runner(
            job -> {
              computing.countDown();
              while (!served.get() && !job.isCancelled()) {
                Thread.onSpinWait();
              }
              if (!served.get()) {
                throw WorkFailedException.permanent("no virtual thread ran meanwhile");
              }
              return ofSize(1);
            });
    for (int number = 1; number <= runs; number++) {
      start(runner, Runs.assignment(number), Duration.ofSeconds(10));
    }
    Thread.ofVirtual()
        .start(
            () -> {
              if (awaited(computing)) {
                served.set(true);
              }
            });
    for (int number = 1; number <= runs; number++) {
      heard.awaitDone();
    }
  }

  @Test
  void workExceptionIsReportedAsItsFailure() throws Exception {
    assertThat(
            failureOf(
                job -> {
                  throw WorkFailedException.permanent("never");
                }))
        .isEqualTo(Failure.permanent(FailureCode.WORK_FAILED, "never"));
    assertThat(
            failureOf(
                job -> {
                  throw WorkFailedException.retryable("not now");
                }))
        .isEqualTo(Failure.transientFailure(FailureCode.WORK_FAILED, "not now"));
    assertThat(
            failureOf(
                job -> {
                  throw WorkFailedException.retryable("not now").after(Duration.ofSeconds(7));
                }))
        .isEqualTo(new Failure(FailureCode.WORK_FAILED, "not now", true, Duration.ofSeconds(7)));
    assertThat(
            failureOf(
                job -> {
                  throw WorkFailedException.badInput("what?");
                }))
        .isEqualTo(Failure.permanent(FailureCode.INPUT_REJECTED, "what?"));
  }

  @Test
  void crashIsARetryableFailureWithItsStackKeptApart() throws Exception {
    Failure failure =
        failureOf(
            job -> {
              throw new IllegalStateException("boom\n\tat secret.Place(X.java:1)\nthe cause");
            });
    assertThat(failure.stackTrace()).contains("at " + getClass().getName());
    assertThat(failure.with(""))
        .isEqualTo(
            Failure.transientFailure(
                FailureCode.WORK_FAILED, "java.lang.IllegalStateException: boom\nthe cause"));
  }

  @Test
  void errorIsARetryableFailure() throws Exception {
    assertThat(failureOf(job -> recurse(job)).detail()).contains("StackOverflowError");
    assertThat(
            failureOf(
                    job -> {
                      throw new NoClassDefFoundError("x/Y");
                    })
                .detail())
        .isEqualTo("java.lang.NoClassDefFoundError: x/Y");
    HandlerRunner runner =
        runner(
            job -> {
              throw new OutOfMemoryError("Java heap space");
            });
    start(runner, FIRST, LONG);
    assertThat(heard.awaitFailure().retryable()).isTrue();
  }

  @SuppressWarnings("InfiniteRecursion") // to overflow the stack
  private static WorkResult recurse(WorkContext job) {
    return recurse(job);
  }

  @Test
  void unreadableExceptionIsARetryableFailure() throws Exception {
    Failure failure =
        failureOf(
            job -> {
              throw new IllegalStateException() {
                @Override
                public String getMessage() {
                  throw new UnsupportedOperationException();
                }
              };
            });
    assertThat(failure.retryable()).isTrue();
    assertThat(failure.detail()).contains("cannot be read");
  }

  @Test
  @SuppressWarnings("NullAway") // what a handler outside null-marked code may do
  void nullResultIsARetryableFailure() throws Exception {
    assertThat(failureOf(job -> null).detail()).contains("NullPointerException");
  }

  @Test
  void largeResultLeavesTheHeap() throws Exception {
    start(runner(job -> ofSize(Bytes.MAX_PIECE + 1)), FIRST, LONG);
    Bytes result = heard.awaitDone().result().bytes();
    assertThat(result.size()).isEqualTo(Bytes.MAX_PIECE + 1);
    assertThat(result.heapSize()).isZero();
  }

  @Test
  void invalidPayloadFailsWithoutARun() throws Exception {
    AtomicBoolean ran = new AtomicBoolean();
    TestHandler handler =
        new TestHandler(
            TestHandler.TYPE,
            "{\"properties\": {\"n\": {\"type\": \"integer\"}}}",
            "{}",
            1,
            job -> {
              ran.set(true);
              return ofSize(1);
            });
    HandlerRunner runner = runner(handler, GRACE);
    for (String payload : List.of("{\"n\": \"x\"}", "{", "", "\u0000")) {
      runner.start(
          new StartRun(
              FIRST,
              TestHandler.TYPE,
              Runs.json(payload),
              LONG,
              null,
              1,
              Map.of(),
              List.of(),
              false),
          heard);
      Failure failure = heard.awaitFailure();
      assertThat(failure.code()).isEqualTo(FailureCode.INPUT_REJECTED);
      assertThat(failure.retryable()).isFalse();
    }
    assertThat(ran).isFalse();
  }

  @Test
  void handlerIsInterruptedAtTheDeadline() throws Exception {
    start(runner(job -> blockHeedingInterrupts()), FIRST, Duration.ofMillis(50));
    Failure failure = heard.awaitFailure();
    assertThat(failure.code()).isEqualTo(FailureCode.DEADLINE_EXCEEDED);
    assertThat(failure.retryable()).isTrue();
  }

  @Test
  void runFailsWhenItsTimeIsOverBeforeTheStart() throws Exception {
    start(runner(job -> blockHeedingInterrupts()), FIRST, Duration.ZERO);
    assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.DEADLINE_EXCEEDED);
  }

  @Test
  void stopInterruptsTheHandler() throws Exception {
    HandlerRunner runner = runner(TestHandler.of(job -> blockHeedingInterrupts()), LONG, LONG);
    start(runner, FIRST, LONG);
    entered.await();
    runner.stop(Runs.assignment(9));
    runner.stop(FIRST);
    runner.stop(FIRST);
    assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.CANCELLED);
    assertThat(heard.unexpectedEndings()).isZero();
    assertThat(runner.stuckThreads()).isZero();
  }

  @Test
  void resultOfAStoppedRunIsDropped() throws Exception {
    CountDownLatch stopped = new CountDownLatch(1);
    HandlerRunner runner =
        runner(
            job -> {
              entered.countDown();
              while (!job.isCancelled()) {
                Thread.onSpinWait();
              }
              job.progress(99, "too late");
              stopped.countDown();
              return ofSize(1);
            });
    start(runner, FIRST, LONG);
    entered.await();
    runner.stop(FIRST);
    stopped.await();
    assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.CANCELLED);
    assertThat(heard.progress()).isEmpty();
    assertThat(heard.unexpectedEndings()).isZero();
  }

  @Test
  void stoppedRunEndsOnlyWhenItsHandlerReturns() throws Exception {
    HandlerRunner runner = runner(job -> blockIgnoringInterrupts());
    start(runner, FIRST, LONG);
    entered.await();
    runner.stop(FIRST);
    await().until(() -> runner.stuckThreads() == 1);
    assertThat(heard.unexpectedEndings()).isZero();

    release.countDown();
    assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.CANCELLED);
    assertThat(runner.stuckThreads()).isZero();
  }

  /** Starts a run that keeps its interrupt flag, as JDBC does, and waits until it is overdue. */
  private HandlerRunner overdue() {
    HandlerRunner runner =
        runner(
            _ -> {
              blockIgnoringInterrupts();
              Thread.currentThread().interrupt();
              return ofSize(Bytes.MAX_PIECE + 1);
            });
    start(runner, FIRST, Duration.ofSeconds(2));
    await().until(() -> heard.progress().toString().contains("overdue"));
    return runner;
  }

  @Test
  void overdueHandlerThatReturnsHasTimedOut() throws Exception {
    assertThat(overdue().stuckThreads()).isOne();

    release.countDown();

    assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.DEADLINE_EXCEEDED);
  }

  @ParameterizedTest
  @CsvSource({"timeout, DEADLINE_EXCEEDED", "cancellation, CANCELLED", "shutdown, WORK_FAILED"})
  void handlerThatSwallowsItsInterruptFails(String stop, FailureCode code) throws Exception {
    HandlerRunner runner =
        runner(
            _ -> {
              try {
                return blockHeedingInterrupts();
              } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
                return ofSize(1);
              }
            });
    start(runner, FIRST, stop.equals("timeout") ? Duration.ofSeconds(1) : LONG);
    if (!stop.equals("timeout")) {
      entered.await();
      Runnable action = stop.equals("shutdown") ? runner::close : () -> runner.stop(FIRST);
      action.run();
    }

    assertThat(heard.awaitFailure().code()).isEqualTo(code);
  }

  @Test
  void handlerThatWorksUntilNoTimeIsLeftHasTimedOut() throws Exception {
    TestHandler.Work work =
        job -> {
          while (job.timeLeft().isPositive()) {
            Thread.onSpinWait();
          }
          return ofSize(1);
        };
    start(runner(work), FIRST, Duration.ofMillis(200));

    assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.DEADLINE_EXCEEDED);
  }

  @Test
  void overdueRunThatIsStoppedLosesItsResult() throws Exception {
    overdue().stop(FIRST);

    release.countDown();

    assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.DEADLINE_EXCEEDED);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void stuckThreadsBlockOnlyTheTypesWhoseSlotsTheyFill(int concurrency) throws Exception {
    Semaphore inside = new Semaphore(0);
    WorkType sharing = new WorkType("sharing");
    WorkType apart = new WorkType("apart");
    HandlerRunner runner =
        Runners.of(
            new HandlerCatalog(
                List.of(
                    TestHandler.of(
                        _ -> {
                          inside.release();
                          return blockIgnoringInterrupts();
                        }),
                    new TestHandler(sharing, "{}", "{}", 1, _ -> ofSize(1)),
                    new TestHandler(apart, "{}", "{}", 1, _ -> ofSize(1)))),
            Map.of(TestHandler.TYPE, concurrency, sharing, 0, apart, 1),
            new RunnerConfig(PeerSettings.folder(), JobSamples.peer(0), GRACE, LONG, 2));
    made.set(runner);
    Predicate<WorkType> isBlocked = type -> runner.readiness(type, Requirements.NONE).isFault();
    for (int number : List.of(1, 2)) {
      assertThat(isBlocked).rejects(TestHandler.TYPE);
      start(runner, Runs.assignment(number), LONG);
      inside.acquire();
      runner.stop(Runs.assignment(number));
      await().until(() -> runner.stuckThreads() == number);
    }

    assertThat(isBlocked).accepts(TestHandler.TYPE).rejects(apart);
    assertThat(isBlocked.test(sharing)).isEqualTo(concurrency == 0);
    runner.start(
        new StartRun(
            Runs.assignment(3), apart, Runs.json("{}"), LONG, null, 1, Map.of(), List.of(), false),
        heard);
    heard.awaitDone();

    release.countDown();
    await().until(() -> !isBlocked.test(TestHandler.TYPE));
  }

  @Test
  void assignmentCannotRunTwiceAtOnce() throws Exception {
    HandlerRunner runner = runner(job -> blockHeedingInterrupts());
    start(runner, FIRST, LONG);
    entered.await();
    assertThatThrownBy(() -> start(runner, FIRST, LONG))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("is already running");
  }

  @Test
  void disabledTypeFails() throws Exception {
    runner(job -> ofSize(1))
        .start(
            new StartRun(
                FIRST,
                new WorkType("other"),
                Runs.json("1"),
                LONG,
                null,
                1,
                Map.of(),
                List.of(),
                false),
            heard);
    assertThat(heard.awaitFailure().detail()).contains("other is not enabled on this worker");
  }

  @Test
  void progressIsThinnedOutAndTheLatestDelivered() throws Exception {
    HandlerRunner runner =
        runner(
            TestHandler.of(
                job -> {
                  for (int percent = -5; percent <= 150; percent++) {
                    job.progress(percent, "x".repeat(300));
                  }
                  await().until(() -> heard.progress().size() == 2);
                  return ofSize(1);
                }),
            Duration.ofMillis(500));
    start(runner, FIRST, LONG);
    heard.awaitDone();
    assertThat(heard.progress()).extracting(Progress::percent).containsExactly(0, 100);
  }

  @Test
  void progressAndLogWithoutTextDoNotFailTheRun() throws Exception {
    start(
        runner(
            job -> {
              job.progress(5, null);
              job.log(null);
              return ofSize(1);
            }),
        FIRST,
        LONG);
    heard.awaitDone();
    assertThat(heard.progress()).containsExactly(new Progress(5, ""));
  }

  @Test
  void progressAfterTheEndIsDropped() throws Exception {
    AtomicReference<WorkContext> context = new AtomicReference<>();
    start(
        runner(
            job -> {
              context.set(job);
              return ofSize(1);
            }),
        FIRST,
        LONG);
    heard.awaitDone();
    context.get().progress(50, "still here");
    assertThat(heard.progress()).isEmpty();
  }

  @Test
  void closeEndsAllRuns() throws Exception {
    HandlerRunner runner = runner(TestHandler.of(job -> blockHeedingInterrupts()), LONG, LONG);
    start(runner, FIRST, LONG);
    entered.await();
    runner.close();
    assertThat(heard.unexpectedEndings()).isEqualTo(1);
    assertThat(heard.awaitFailure())
        .isEqualTo(
            Failure.transientFailure(FailureCode.WORK_FAILED, "the worker is shutting down"));
    start(runner, Runs.assignment(2), LONG);
    assertThat(heard.awaitFailure().detail()).isEqualTo("the worker is shutting down");
  }

  @Test
  void closeDoesNotWaitForAHandlerThatHangs() throws Exception {
    HandlerRunner runner = runner(job -> blockIgnoringInterrupts());
    start(runner, FIRST, LONG);
    entered.await();
    runner.close();
    assertThat(heard.awaitFailure().detail()).isEqualTo("the worker is shutting down");
    assertThat(runner.running()).isZero();
  }

  @Test
  void exceptionOfTheListenerIsHarmless() throws Exception {
    HandlerRunner runner = runner(job -> ofSize(1));
    runner.start(
        new StartRun(
            FIRST, TestHandler.TYPE, Runs.json("{}"), LONG, null, 1, Map.of(), List.of(), false),
        new Deaf());
    await().until(() -> runner.running() == 0);
    start(runner, FIRST, LONG);
    heard.awaitDone();
  }

  private record Numbered(int n) {}

  private static final class Deaf implements RunListener {
    @Override
    public void progressed(Assignment assignment, Progress progress) {
      throw new IllegalStateException("deaf");
    }

    @Override
    public void completed(Assignment assignment, Content result, Usage usage) {
      throw new IllegalStateException("deaf");
    }

    @Override
    public void failed(Assignment assignment, Failure failure) {
      throw new IllegalStateException("deaf");
    }
  }

  @Test
  void runnerOffDutyAcceptsNothingAndHasNoFault() {
    LocalTime now = LocalTime.now(ZoneOffset.UTC);
    Availability.Hours later = new Availability.Hours(now.plusHours(2), now.plusHours(3));
    HandlerRunner runner =
        new HandlerRunner(
            new HandlerCatalog(List.of(TestHandler.of(_ -> WorkResult.json(1)))),
            Map.of(TestHandler.TYPE, 2),
            RunnerConfig.of(PeerSettings.folder(), JobSamples.peer(0), 2),
            new Availability(later, Clock.systemUTC()),
            JobTracing.NONE);
    made.set(runner);

    Readiness readiness = runner.readiness(TestHandler.TYPE, Requirements.NONE);

    assertThat(readiness.obstacle()).isEqualTo(runner.offDuty().orElseThrow());
    assertThat(readiness.isFault()).isFalse();
  }
}
