package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.FanOut;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobFailedEvent;
import io.grapevine.client.JobFailedException;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobInfo;
import io.grapevine.client.JobStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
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

  /** Holds up the start until the job that the previous instance left behind has ended. */
  static class SlowStart {
    SlowStart(JobClient jobs) {
      await()
          .atMost(PATIENCE)
          .until(() -> jobs.select().status(JobStatus.REFUSED).stream().findAny().isPresent());
    }
  }

  /** Takes until the shutdown has begun, and then some time for each event. */
  static class SlowPager {
    final List<JobId> sent = new CopyOnWriteArrayList<>();
    private final CountDownLatch closing = new CountDownLatch(1);

    @EventListener(ContextClosedEvent.class)
    void closing() {
      closing.countDown();
    }

    @EventListener
    void send(JobFailedEvent event) throws InterruptedException {
      closing.await();
      var _ = new CountDownLatch(1).await(200, TimeUnit.MILLISECONDS);
      sent.add(event.job().id());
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
  void eventComesForAJobThatEndsWhileTheApplicationStarts(@TempDir Path data) {
    List<String> settings = TestApplications.instance(data, "");
    JobId id;
    try (var first = applications.start(settings)) {
      id =
          first.getBean(JobClient.class).job("unserved", 1).timeout(Duration.ofSeconds(3)).submit();
    }

    var second = applications.start(settings, Printer.class, SlowStart.class);

    List<JobInfo> failed = second.getBean(Printer.class).failed;
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(failed).map(JobInfo::id).containsExactly(id));
  }

  @Test
  void eventsThatWaitAreDeliveredBeforeTheApplicationStops() {
    var other = applications.start(List.of("grapevine.test=true"), SlowPager.class);
    JobClient client = other.getBean(JobClient.class);
    List<JobId> sent = other.getBean(SlowPager.class).sent;
    List<JobId> ids =
        Stream.generate(() -> client.job("unserved", 1).timeout(Duration.ofSeconds(1)).submit())
            .limit(10)
            .toList();
    ids.forEach(
        id ->
            assertThatThrownBy(() -> client.await(id, PATIENCE))
                .isInstanceOf(JobFailedException.class));

    other.close();

    assertThat(sent).containsExactlyInAnyOrderElementsOf(ids);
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
