package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.FanOut;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobFailedEvent;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobInfo;
import io.grapevine.client.JobStatus;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;

@Tag("slow")
class JobFailedEventTest {
  private final TestApplications applications = new TestApplications();
  private final ConfigurableApplicationContext context =
      applications.start(List.of("grapevine.test=true"), Printer.class);
  private final JobClient jobs = context.getBean(JobClient.class);

  static class Printer {
    final List<JobInfo> failed = new CopyOnWriteArrayList<>();
    private final JobClient jobs;

    Printer(JobClient jobs) {
      this.jobs = jobs;
    }

    @JobHandler(value = "print", maxAttempts = 2, backoff = "1s")
    void print() {
      throw new IllegalStateException("no paper");
    }

    @JobHandler("endless")
    void endless() throws InterruptedException {
      new CountDownLatch(1).await();
    }

    @JobHandler("book")
    FanOut book() {
      return FanOut.of(List.of(jobs.job("print", null)));
    }

    @EventListener
    void record(JobFailedEvent event) {
      failed.add(event.job());
      throw new IllegalStateException("This must not stop later events.");
    }
  }

  @AfterEach
  void stop() {
    applications.close();
  }

  @Test
  void eventComesOnlyForTheLastFailureOfAJob() throws Exception {
    jobs.await(jobs.submit("echo", 1), PATIENCE);
    jobs.cancel(jobs.submit("unserved", 1));

    List<JobInfo> events = eventsUntil(jobs.submit("print", null));

    assertThat(events).map(JobInfo::status).containsExactly(JobStatus.FAILED);
    assertThat(events.getFirst().attempts()).hasSize(2);
  }

  @Test
  void eventComesForAJobThatExpires() {
    assertThat(eventsUntil(jobs.job("endless", null).timeout(Duration.ofSeconds(3)).submit()))
        .map(JobInfo::status)
        .containsExactly(JobStatus.EXPIRED);
  }

  @Test
  void eventComesForAJobThatFindsNoWorker() {
    assertThat(eventsUntil(jobs.job("unserved", 1).timeout(Duration.ofSeconds(1)).submit()))
        .map(JobInfo::status)
        .containsExactly(JobStatus.REFUSED);
  }

  @Test
  void eventComesForAChildAndForItsParent() {
    assertThat(eventsUntil(jobs.submit("book", null)))
        .map(JobInfo::type)
        .containsExactly("print", "book");
  }

  @Test
  void eventComesForABatch() {
    assertThat(eventsUntil(jobs.batch("print", List.of(1)).submit()))
        .map(JobInfo::status)
        .containsOnly(JobStatus.FAILED);
  }

  @Test
  void exceptionOfAParentHasTheStackTraceOfItsChild() {
    assertThatThrownBy(() -> jobs.await(jobs.submit("book", null), PATIENCE))
        .hasMessageContaining("Printer.print(");
  }

  private List<JobInfo> eventsUntil(JobId last) {
    List<JobInfo> failed = context.getBean(Printer.class).failed;
    await().atMost(PATIENCE).until(() -> failed.stream().anyMatch(it -> it.id().equals(last)));
    return failed;
  }
}
