package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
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
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Work that fails and is tried again, among real peers on loopback. */
@Tag("slow")
class RetryTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration RETRY_AFTER = Duration.ofMillis(1_500);

  private final List<TestPeer> workers = new ArrayList<>();
  private TestPeer requester;

  @BeforeEach
  void start() throws IOException {
    requester = TestPeer.requester(Networks.OWN);
  }

  @AfterEach
  void stop() {
    workers.forEach(TestPeer::close);
    requester.close();
  }

  @Test
  void workerGetsTheJobAgainAfterItsRetryAfter() throws Exception {
    LateEndpoint endpoint = new LateEndpoint();
    join(endpoint);
    Job job = finished(submit(endpoint.type(), "{}"));
    assertThat(job.status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(job.attempts()).hasSize(2);
    assertThat(Duration.ofNanos(-endpoint.calls.remove() + endpoint.calls.remove()))
        .isGreaterThanOrEqualTo(RETRY_AFTER);
  }

  private void join(WorkHandler handler) throws IOException {
    SortedMap<WorkType, Integer> types = new TreeMap<>(Map.of(handler.type(), 1));
    HandlerCatalog catalog = new HandlerCatalog(List.of(handler));
    TestPeer worker =
        TestPeer.of(
            Networks.OWN,
            setup -> setup.worker(Settings.worker(types).config(), Runners.of(catalog, types)));
    workers.add(worker);
    requester.connect(worker);
  }

  private JobId submit(WorkType type, String payload) {
    Submission answer =
        requester.coordination.submit(
            new JobRequest(
                type,
                Content.of(Content.JSON, payload.getBytes(UTF_8)),
                JobOptions.builder().timeout(Duration.ofMinutes(1)).maxAttempts(10).build(),
                "",
                null));
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().id();
  }

  private Job finished(JobId id) {
    await().atMost(PATIENCE).until(() -> find(id).status().isFinal());
    return find(id);
  }

  private Job find(JobId id) {
    return requester.coordination.store().find(id).orElseThrow();
  }

  /** Is not ready when it is called first. */
  private static final class LateEndpoint implements WorkHandler {
    final Queue<Long> calls = new ConcurrentLinkedQueue<>();

    @Override
    public WorkType type() {
      return new WorkType("late");
    }

    @Override
    public String description() {
      return "Is not ready at first.";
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
    public WorkResult run(WorkContext job) {
      calls.add(System.nanoTime());
      if (calls.size() == 1) {
        throw WorkFailedException.retryable("503, come back later").after(RETRY_AFTER);
      }
      return new WorkResult(job.payload());
    }
  }
}
