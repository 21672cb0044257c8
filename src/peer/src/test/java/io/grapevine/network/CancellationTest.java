package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hamcrest.Matchers.equalTo;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A client cancels jobs, and the handlers at a worker beyond TCP stop. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class CancellationTest {
  private static final WorkType TYPE = new WorkType("endless");
  private static final int SLOTS = 2;
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final String BLOCKS = "\"blocks\"";
  private static final String COMPUTES = "\"computes\"";

  private final AtomicInteger begun = new AtomicInteger();
  private final AtomicInteger told = new AtomicInteger();
  private volatile boolean callOffWhenAwarded;
  private TestPeer requester;
  private TestPeer worker;

  @BeforeEach
  void start() throws IOException {
    requester = TestPeer.withStore(setup -> setup.listener(new Awards()));
    SortedMap<WorkType, Integer> types = new TreeMap<>(Map.of(TYPE, SLOTS));
    HandlerCatalog catalog = new HandlerCatalog(List.of(new Endless()));
    worker =
        TestPeer.of(
            Networks.OWN,
            setup -> setup.worker(Settings.worker(types).config(), Runners.of(catalog, types)));
    requester.connect(worker);
    await().atMost(PATIENCE).until(() -> !requester.coordination.network().connections().isEmpty());
  }

  @AfterEach
  void stop() {
    worker.close();
    requester.close();
  }

  @Test
  void cancellationInterruptsABlockedHandler() {
    JobId job = submit(Content.JSON, BLOCKS);
    awaitBegun(1);
    callOff(job);
    awaitTold(1);
    awaitStatus(job, JobStatus.CANCELLED);
  }

  @Test
  void cancellationIsVisibleToAComputingHandler() {
    JobId job = submit(Content.JSON, COMPUTES);
    awaitBegun(1);
    callOff(job);
    awaitTold(1);
    awaitStatus(job, JobStatus.CANCELLED);
  }

  @Test
  void cancellationEndsAJobThatWaitsForASlot() {
    JobId first = submit(Content.JSON, BLOCKS);
    JobId second = submit(Content.JSON, BLOCKS);
    awaitBegun(SLOTS);
    JobId waiting = submit(Content.JSON, BLOCKS);
    callOff(waiting);
    awaitStatus(waiting, JobStatus.CANCELLED);
    callOff(first);
    callOff(second);
    awaitTold(SLOTS);
    assertThat(begun).hasValue(SLOTS);
  }

  @Test
  void cancellationEndsAJobDuringItsDial() {
    callOffWhenAwarded = true;
    JobId job = submit(Content.JSON, BLOCKS);
    awaitStatus(job, JobStatus.CANCELLED);
    await().atMost(PATIENCE).until(() -> begun.get() == told.get());
    assertThat(requester.coordination.store().history(job))
        .filteredOn(JobEvent.Awarded.class::isInstance)
        .hasSize(1);
  }

  @Test
  void cancellationEndsABatchAndItsRunningItems() {
    JobId batch = submit(ListTypes.ITEMS, String.join("\n", BLOCKS, BLOCKS, BLOCKS, BLOCKS));
    awaitBegun(SLOTS);
    callOff(batch);
    awaitTold(SLOTS);
    awaitStatus(batch, JobStatus.CANCELLED);
    assertThat(begun).hasValue(SLOTS);
  }

  private JobId submit(String mediaType, String payload) {
    Submission answer =
        requester.coordination.submit(
            new JobRequest(
                TYPE,
                Content.of(mediaType, payload.getBytes(UTF_8)),
                JobOptions.builder().timeout(Duration.ofMinutes(1)).build(),
                "",
                null));
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().id();
  }

  private void awaitBegun(int count) {
    await().atMost(PATIENCE).untilAtomic(begun, equalTo(count));
  }

  private void awaitTold(int count) {
    await().atMost(PATIENCE).untilAtomic(told, equalTo(count));
  }

  private void callOff(JobId job) {
    requester.coordination.cancel(job, "the client has changed its mind");
  }

  private void awaitStatus(JobId job, JobStatus expected) {
    await().atMost(PATIENCE).until(() -> status(job) == expected);
  }

  private JobStatus status(JobId job) {
    return requester.coordination.store().find(job).map(Job::status).orElseThrow();
  }

  /** Calls a job off in the moment in which its worker is chosen. */
  private final class Awards implements CoordinationListener {
    @Override
    public void jobEvent(JobEvent event) {
      if (callOffWhenAwarded && event instanceof JobEvent.Awarded) {
        callOff(event.job());
      }
    }
  }

  /** Ends only when it is told to. */
  private final class Endless implements WorkHandler {
    @Override
    public WorkType type() {
      return TYPE;
    }

    @Override
    public String description() {
      return "Never ends by itself.";
    }

    @Override
    public String payloadSchema() {
      return "{}";
    }

    @Override
    public String example() {
      return BLOCKS;
    }

    @Override
    public WorkResult run(WorkContext job) throws InterruptedException {
      begun.incrementAndGet();
      try {
        if (new String(job.payload().bytes().array(), UTF_8).equals(COMPUTES)) {
          while (!job.isCancelled()) {
            LockSupport.parkNanos(1_000);
          }
          Thread.interrupted();
          throw new InterruptedException("told");
        }
        new CountDownLatch(1).await();
        throw new AssertionError("the gate was not opened in time");
      } finally {
        told.incrementAndGet();
      }
    }
  }
}
