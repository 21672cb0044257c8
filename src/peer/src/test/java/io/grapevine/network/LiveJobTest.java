package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.LiveJob;
import io.grapevine.coordination.LiveJob.Step;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.HandlerRunner;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Clients read the output of workers beyond TCP while it is made. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class LiveJobTest {
  private static final WorkType TYPE = new WorkType("talk");
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final List<TestPeer> peers = new ArrayList<>();
  private TestPeer requester;

  /** What a worker does with a job. */
  private interface Script {
    WorkResult run(WorkContext job) throws Exception;
  }

  @BeforeEach
  void start() throws IOException {
    requester = TestPeer.requester(Networks.OWN);
    peers.add(requester);
  }

  @AfterEach
  void stop() {
    peers.forEach(TestPeer::close);
  }

  private TestPeer worker(Script script) throws IOException {
    SortedMap<WorkType, Integer> types = new TreeMap<>();
    types.put(TYPE, 2);
    HandlerRunner runner = Runners.of(new HandlerCatalog(List.of(new Talker(script))), types);
    TestPeer worker =
        TestPeer.of(Networks.OWN, setup -> setup.worker(Settings.worker(types).config(), runner));
    peers.add(worker);
    int before = requester.coordination.network().connections().size();
    requester.connect(worker);
    await()
        .atMost(PATIENCE)
        .until(() -> requester.coordination.network().connections().size() > before);
    return worker;
  }

  private LiveJob submit() {
    Submission answer =
        requester.coordination.submit(
            new JobRequest(
                TYPE,
                Content.of(Content.JSON, "{}".getBytes(UTF_8)),
                JobOptions.builder().delivery(Delivery.LIVE).build(),
                "",
                null));
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return requester.coordination.follow(((Submission.Accepted) answer).job().id());
  }

  private static Step next(LiveJob job) throws InterruptedException {
    return job.next(PATIENCE).orElseThrow();
  }

  private static String text(Step step) {
    return new String(((Step.Output) step).bytes().array(), UTF_8);
  }

  private static void say(OutputStream output, String text) throws IOException {
    output.write(text.getBytes(UTF_8));
  }

  @Test
  void outputReachesTheClientWhileItIsMade() throws Exception {
    CountDownLatch heard = new CountDownLatch(1);
    TestPeer worker =
        worker(
            job -> {
              OutputStream output = job.output("text/plain");
              say(output, "one");
              heard.await();
              say(output, "two");
              return WorkResult.WRITTEN;
            });
    try (LiveJob job = submit()) {
      Step first = next(job);
      assertThat(text(first)).isEqualTo("one");
      assertThat(((Step.Output) first).worker()).isEqualTo(worker.id());
      heard.countDown();
      assertThat(text(next(job))).isEqualTo("two");
      Step.Over over = (Step.Over) next(job);
      assertThat(over.job().status()).isEqualTo(JobStatus.SUCCEEDED);
      assertThat(over.result()).isNull();
      assertThat(requester.coordination.store().result(over.job().id())).isEmpty();
    }
  }

  @Test
  void failureBeforeTheFirstOutputIsNotSeenByTheClient() throws Exception {
    AtomicInteger runs = new AtomicInteger();
    Script script =
        job -> {
          if (runs.incrementAndGet() == 1) {
            throw WorkFailedException.retryable("out of memory");
          }
          say(job.output("text/plain"), "hello");
          return WorkResult.WRITTEN;
        };
    worker(script);
    worker(script);
    try (LiveJob job = submit()) {
      assertThat(text(next(job))).isEqualTo("hello");
      assertThat(((Step.Over) next(job)).job().attempts()).hasSize(2);
    }
  }

  @Test
  void failureAfterTheFirstOutputEndsTheJob() throws Exception {
    AtomicInteger runs = new AtomicInteger();
    Script script =
        job -> {
          runs.incrementAndGet();
          say(job.output("text/plain"), "hel");
          throw WorkFailedException.retryable("out of memory");
        };
    worker(script);
    worker(script);
    try (LiveJob job = submit()) {
      assertThat(text(next(job))).isEqualTo("hel");
      Step.Over over = (Step.Over) next(job);
      assertThat(over.job().status()).isEqualTo(JobStatus.FAILED);
      assertThat(runs).hasValue(1);
    }
  }

  @Test
  void lossOfTheWorkerAfterTheFirstOutputEndsTheJob() throws Exception {
    TestPeer worker =
        worker(
            job -> {
              say(job.output("text/plain"), "hel");
              new CountDownLatch(1).await();
              return WorkResult.WRITTEN;
            });
    try (LiveJob job = submit()) {
      assertThat(text(next(job))).isEqualTo("hel");
      worker.kill();
      assertThat(((Step.Over) next(job)).job().status()).isEqualTo(JobStatus.FAILED);
    }
  }

  @Test
  void resultAsAWholeComesWithTheEnd() throws Exception {
    worker(_ -> WorkResult.json(42));
    try (LiveJob job = submit()) {
      Content result = Objects.requireNonNull(((Step.Over) next(job)).result());
      assertThat(new String(result.bytes().array(), UTF_8)).isEqualTo("42");
    }
  }

  @Test
  void clientThatGoesAwayStopsTheHandler() throws Exception {
    CountDownLatch stopped = new CountDownLatch(1);
    worker(
        job -> {
          try {
            say(job.output("text/plain"), "hello");
            new CountDownLatch(1).await();
            return WorkResult.WRITTEN;
          } finally {
            stopped.countDown();
          }
        });
    try (LiveJob job = submit()) {
      next(job);
    }
    assertThat(stopped.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
  }

  /** The worker writes 32 MB, and is stopped by the small buffers on the way, not by its lease. */
  @Test
  void workerIsNoFasterThanTheClient() throws Exception {
    int total = 32 << 20;
    byte[] piece = new byte[1 << 20];
    AtomicLong written = new AtomicLong();
    worker(
        job -> {
          OutputStream output = job.output("application/octet-stream");
          while (written.get() < total) {
            output.write(piece);
            written.addAndGet(piece.length);
          }
          return WorkResult.WRITTEN;
        });
    try (LiveJob job = submit()) {
      long read = ((Step.Output) next(job)).bytes().size();
      // Longer than the lease of five seconds.
      await().during(Duration.ofSeconds(7)).atMost(PATIENCE).until(() -> written.get() < 8 << 20);
      Step step = next(job);
      while (step instanceof Step.Output output) {
        read += output.bytes().size();
        step = next(job);
      }
      assertThat(((Step.Over) step).job().status()).isEqualTo(JobStatus.SUCCEEDED);
      assertThat(read).isEqualTo(total);
    }
  }

  private record Talker(Script script) implements WorkHandler {
    @Override
    public WorkType type() {
      return TYPE;
    }

    @Override
    public String description() {
      return "Talks.";
    }

    @Override
    public String payloadSchema() {
      return "{}";
    }

    @Override
    public String example() {
      return "{}";
    }

    @Override
    public WorkResult run(WorkContext job) throws InterruptedException {
      try {
        return script.run(job);
      } catch (InterruptedException | RuntimeException asItIs) {
        throw asItIs;
      } catch (Exception broken) {
        throw new IllegalStateException(broken);
      }
    }
  }
}
