package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobStatus;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;

/** Handlers that ignore their interrupt, as a JDBC call does. */
@Tag("slow")
class SlowHandlerTest {
  private final TestApplications applications = new TestApplications();
  private final ConfigurableApplicationContext context =
      applications.start(List.of("grapevine.test=true"), Queries.class);
  private final JobClient jobs = context.getBean(JobClient.class);
  private final Queries queries = context.getBean(Queries.class);

  static class Queries {
    final Semaphore answers = new Semaphore(0);
    final AtomicInteger starts = new AtomicInteger();

    @JobHandler(value = "query", concurrency = 2, attemptTimeout = "2s", backoff = "1s")
    int query() {
      int number = starts.incrementAndGet();
      answers.acquireUninterruptibly();
      return number;
    }

    @JobHandler("mail")
    void mail() {}
  }

  @AfterEach
  void stop() {
    queries.answers.release(100);
    applications.close();
  }

  @Test
  void overdueJobKeepsItsKeyAndItsLateResultIsDiscarded() throws Exception {
    JobId slow = jobs.job("query", null).concurrencyKey("invoice").submit();
    JobId next = jobs.job("query", null).concurrencyKey("invoice").submit();
    awaitStuck(1);
    // This outlasts a lease, after which a silent worker would lose the job.
    jobs.await(jobs.job("mail", null).delay(Duration.ofSeconds(6)).submit(), PATIENCE);
    assertThat(queries.starts).hasValue(1);

    queries.answers.release(3);

    assertThat(jobs.await(slow, PATIENCE).as(Integer.class)).isEqualTo(2);
    assertThat(jobs.await(next, PATIENCE).as(Integer.class)).isEqualTo(3);
  }

  @Test
  void stuckThreadsOfEndedJobsKeepTheirSlotsAndFailNoOtherJob() throws Exception {
    JobId cancelled = jobs.submit("query", null);
    await().atMost(PATIENCE).until(() -> queries.starts.get() == 1);
    JobId expired = jobs.job("query", null).timeout(Duration.ofSeconds(5)).submit();
    awaitStuck(2);
    jobs.cancel(cancelled);
    await().atMost(PATIENCE).until(() -> status(expired) == JobStatus.EXPIRED);
    JobId waiting = jobs.job("query", null).maxAttempts(1).submit();
    jobs.await(jobs.job("mail", null).maxAttempts(1).submit(), PATIENCE);
    assertThat(queries.starts).hasValue(2);

    queries.answers.release(3);

    assertThat(jobs.await(waiting, PATIENCE).as(Integer.class)).isEqualTo(3);
    awaitStuck(0);
    assertThat(status(cancelled)).isEqualTo(JobStatus.CANCELLED);
    assertThat(status(expired)).isEqualTo(JobStatus.EXPIRED);
  }

  private JobStatus status(JobId id) {
    return jobs.find(id).orElseThrow().status();
  }

  private void awaitStuck(int threads) {
    var registry = new SimpleMeterRegistry();
    context.getBeanProvider(MeterBinder.class).forEach(it -> it.bindTo(registry));
    await()
        .atMost(PATIENCE)
        .until(() -> registry.get("grapevine.worker.stuck").gauge().value() == threads);
  }
}
