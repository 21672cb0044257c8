package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobBuilder;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobFailedException;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobInfo;
import io.grapevine.client.JobRejectedException;
import io.grapevine.client.JobStatus;
import io.grapevine.client.ScheduleInfo;
import io.grapevine.client.WorkException;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobOptions;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.starter.handlers.ClientViews;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** What an application does with its jobs and schedules. The tests share one application. */
@Tag("slow")
class PeerJobClientTest {
  private static final TestApplications APPLICATIONS = new TestApplications();
  private static final String RARELY = "0 3 29 2 *";
  private static ConfigurableApplicationContext context;
  private static JobClient jobs;

  record Guest(String firstName) {}

  static class Application {
    @Bean
    @Primary
    JsonMapper snake() {
      return JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .build();
    }

    @Bean
    JsonMapper plain() {
      return new JsonMapper();
    }

    @JobHandler("guest")
    Guest guest(Guest guest) {
      return guest;
    }

    @JobHandler(
        value = "tuned",
        cron = RARELY,
        maxAttempts = 2,
        backoff = "7s",
        attemptTimeout = "9s")
    void tuned() {}

    @JobHandler(value = "mdc", cron = "-")
    String mdc() {
      return MDC.get("jobType") + " " + MDC.get("jobId");
    }

    @JobHandler("broken")
    void broken() {
      throw WorkException.permanent("no paper").causedBy(new IllegalStateException("tray 2"));
    }
  }

  @BeforeAll
  static void start() {
    context = APPLICATIONS.start(List.of("grapevine.test=true"), Application.class);
    jobs = context.getBean(JobClient.class);
  }

  @AfterAll
  static void stop() {
    APPLICATIONS.close();
  }

  @Test
  void payloadsUseThePrimaryMapperUnlessAnotherIsNamed() throws Exception {
    Guest ada = new Guest("Ada");
    JobClient other =
        APPLICATIONS
            .start(List.of("grapevine.test=true", "grapevine.mapper=plain"), Application.class)
            .getBean(JobClient.class);

    var result = jobs.await(jobs.submit("guest", ada), PATIENCE);
    assertThat(result.bytes()).asString().contains("first_name");
    assertThat(result.as(Guest.class)).isEqualTo(ada);
    assertThat(other.await(other.submit("guest", ada), PATIENCE).bytes())
        .asString()
        .contains("firstName");
  }

  @Test
  void jobHasTenAttemptsWithLongPausesByDefault() {
    JobOptions options = options(jobs.submit("echo", 1));

    assertThat(options.maxAttempts()).isEqualTo(10);
    assertThat(options.backoff())
        .isEqualTo(new BackoffPolicy(Duration.ofSeconds(20), Duration.ofHours(6)));
  }

  @Test
  void annotationGivesTheDefaultsOfSubmissionsAndSchedules() {
    for (JobId id : List.of(jobs.submit("tuned", null), jobs.runSchedule("tuned").orElseThrow())) {
      assertThat(options(id).maxAttempts()).isEqualTo(2);
      assertThat(options(id).attemptTimeout()).hasSeconds(9);
      assertThat(options(id).backoff())
          .isEqualTo(new BackoffPolicy(Duration.ofSeconds(7), BackoffPolicy.MAX_DEFAULT));
    }
    assertThat(options(jobs.job("tuned", null).maxAttempts(5).submit()).maxAttempts()).isEqualTo(5);
  }

  @Test
  void builderGivesItsOptionsToTheStoredJob() {
    Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
    var self = context.getBean(Peer.class).peerId();

    JobId id =
        jobs.job("echo", 1)
            .runAt(tomorrow)
            .concurrencyKey("pairs", 2)
            .backoff(Duration.ofSeconds(3), Duration.ofSeconds(4))
            .atMostOnce()
            .attemptTimeout(Duration.ofSeconds(5))
            .require("gpus", JobBuilder.Comparison.AT_LEAST, "1")
            .prefer("zone", JobBuilder.Comparison.EQUALS, "eu")
            .workers(self.toString())
            .submit();

    assertThat(options(id))
        .extracting(
            JobOptions::runAt,
            JobOptions::concurrency,
            JobOptions::backoff,
            JobOptions::delivery,
            JobOptions::attemptTimeout,
            JobOptions::requirements,
            JobOptions::workers)
        .containsExactly(
            tomorrow,
            new Concurrency("pairs", 2),
            new BackoffPolicy(Duration.ofSeconds(3), Duration.ofSeconds(4)),
            Delivery.AT_MOST_ONCE,
            Duration.ofSeconds(5),
            new Requirements(
                List.of(new Requirement("gpus", Comparison.AT_LEAST, "1")),
                List.of(new Requirement("zone", Comparison.EQUALS, "eu"))),
            Set.of(self));
  }

  @Test
  void builderAcceptsEachOfItsConstants() {
    JobBuilder job = jobs.job("echo", 1).atMostOnce();
    for (var priority : JobBuilder.Priority.values()) {
      assertThat(options(job.priority(priority).submit()).priority()).hasToString(priority.name());
    }
    for (var is : JobBuilder.Comparison.values()) {
      assertThat(jobs.find(jobs.job("echo", 1).require("gpus", is, "1").submit())).isPresent();
    }
  }

  @Test
  void statusOfThePeerHasACounterpart() {
    for (var status : io.grapevine.job.JobStatus.values()) {
      assertThat(ClientViews.status(status).isFinal()).isEqualTo(status.isFinal());
    }
  }

  @Test
  void handlerHasItsJobInTheMdc() throws Exception {
    JobId id = jobs.submit("mdc", null);

    assertThat(jobs.await(id, PATIENCE).as(String.class)).isEqualTo("mdc " + id);
  }

  @Test
  void deadJobKeepsItsStackTraceAndIsRetriedOnce() {
    JobId id = jobs.submit("broken", null);
    assertThatThrownBy(() -> jobs.await(id, PATIENCE)).isInstanceOf(JobFailedException.class);

    List<JobInfo.Attempt> attempts = jobs.find(id).orElseThrow().attempts();
    assertThat(attempts).hasSize(1);
    assertThat(attempts.getFirst().stackTrace().orElseThrow())
        .contains("Application.broken", "tray 2");
    assertThat(jobs.select().type("broken").retry())
        .containsExactly(jobs.retry(id))
        .doesNotContain(id);
  }

  @Test
  void retryOfASucceededOrUnknownJobIsRefused() throws Exception {
    JobId id = jobs.submit("echo", 1);
    var _ = jobs.await(id, PATIENCE);

    assertThatThrownBy(() -> jobs.retry(id))
        .isInstanceOfSatisfying(
            JobRejectedException.class,
            refused -> assertThat(refused.reason()).isEqualTo(JobRejectedException.Reason.INVALID))
        .hasMessageContaining("The job is SUCCEEDED");
    assertThatThrownBy(() -> jobs.retry(JobId.of("00000000-0000-7000-8000-000000000001")))
        .isInstanceOf(NoSuchElementException.class)
        .hasMessageContaining("The store has no job");
  }

  @Test
  void selectionListsAndCancelsMoreThanAPage() {
    JobId other = jobs.submit("unserved", 0);
    List<JobId> ids =
        jobs.submitAll(
            IntStream.range(0, 201)
                .mapToObj(n -> jobs.job("unserved", n).label("import", "7"))
                .toList());

    assertThat(jobs.select().label("import", "7").stream().map(JobInfo::id))
        .containsExactlyInAnyOrderElementsOf(ids);
    assertThat(jobs.select().label("import", "7").cancel()).isEqualTo(201);
    await()
        .atMost(PATIENCE)
        .until(
            () ->
                jobs.select().label("import", "7").status(JobStatus.CANCELLED).stream().count()
                    == 201);
    assertThat(jobs.select().type("unserved").status(JobStatus.QUEUED).stream().map(JobInfo::id))
        .containsExactly(other);
    assertThat(jobs.select().type("unserved").retry()).isEmpty();
    assertThatThrownBy(() -> jobs.select().cancel()).hasMessageContaining("all jobs");
  }

  @Test
  void selectionRetriesMoreThanAPageInTheOrderOfEachFirstJob() {
    List<JobId> ids =
        new ArrayList<>(
            jobs.submitAll(IntStream.range(0, 201).mapToObj(n -> jobs.job("idle", n)).toList()));
    cancelIdleJobs(201);
    ids.set(0, jobs.retry(ids.getFirst()));
    cancelIdleJobs(202);
    assertThat(jobs.select().type("idle").retry()).isEmpty();

    List<JobId> retries = jobs.select().type("idle").status(JobStatus.CANCELLED).retry();

    assertThat(retries).isEqualTo(ids.stream().map(jobs::retry).toList());
    assertThatThrownBy(() -> jobs.delete(ids.getFirst()))
        .hasMessageContaining(retries.getFirst().toString());
    cancelIdleJobs(403);
  }

  private static void cancelIdleJobs(int cancelledInAll) {
    var _ = jobs.select().type("idle").cancel();
    await()
        .atMost(PATIENCE)
        .until(
            () ->
                jobs.select().type("idle").status(JobStatus.CANCELLED).stream().count()
                    == cancelledInAll);
  }

  @Test
  void selectionByConcurrencyKeyHasOnlyTheJobsWithThatKey() {
    JobId wanted = jobs.job("echo", 1).concurrencyKey("wanted").submit();
    jobs.job("echo", 2).concurrencyKey("other").submit();

    assertThat(jobs.select().concurrencyKey("wanted").stream().map(JobInfo::id))
        .containsExactly(wanted);
  }

  @Test
  void submitAllStoresNoJobIfOneIsRejected() {
    List<JobBuilder> both =
        List.of(jobs.job("pair", 1), jobs.job("pair", 2).timeout(Duration.ofDays(9_999)));

    assertThatThrownBy(() -> jobs.submitAll(both)).isInstanceOf(JobRejectedException.class);
    assertThat(jobs.select().type("pair").stream()).isEmpty();
  }

  @Test
  void pausedTypeWaitsUntilItIsResumed() throws Exception {
    jobs.pause("guest");
    JobId id = jobs.submit("guest", new Guest("Ada"));
    assertIsOvertaken(id);

    jobs.resume("guest");
    assertThat(jobs.await(id, PATIENCE).job()).isEqualTo(id);
  }

  @Test
  void rateLimitHoldsJobsBackUntilItIsRemoved() throws Exception {
    jobs.limitRate("mdc", 1, Duration.ofDays(1));
    jobs.await(jobs.submit("mdc", null), PATIENCE);
    JobId id = jobs.submit("mdc", null);
    assertIsOvertaken(id);

    jobs.removeRateLimit("mdc");
    assertThat(jobs.await(id, PATIENCE).job()).isEqualTo(id);
  }

  @Test
  void scheduleIsManagedAtRunTime() throws Exception {
    jobs.job("echo", 7).schedule("leap", RARELY, ZoneOffset.ofHours(2));
    assertThat(jobs.schedules().getFirst().nextRunAt().orElseThrow().toString())
        .endsWith("-02-29T01:00:00Z");
    JobId id = jobs.runSchedule("leap").orElseThrow();
    assertThat(jobs.await(id, PATIENCE).as(Integer.class)).isEqualTo(7);

    jobs.setSchedulePaused("leap", true);
    ScheduleInfo leap = jobs.schedules().getFirst();
    assertThat(leap.cron()).contains(RARELY);
    assertThat(leap.lastJob()).contains(id);
    assertThat(leap.nextRunAt()).isEmpty();

    jobs.deleteSchedule("leap");
    assertThatThrownBy(() -> jobs.runSchedule("leap")).isInstanceOf(NoSuchElementException.class);
  }

  @Test
  void schedulesWithAnIntervalAreAllListed() {
    List<String> names = IntStream.range(100, 350).mapToObj(it -> "customer-" + it).toList();
    names.forEach(name -> jobs.job("echo", 7).schedule(name, Duration.ofMinutes(45)));

    assertThat(jobs.schedules())
        .filteredOn(it -> it.every().equals(Optional.of(Duration.ofMinutes(45))))
        .allMatch(it -> it.cron().isEmpty())
        .map(ScheduleInfo::name)
        .isEqualTo(names);
    names.forEach(jobs::deleteSchedule);
  }

  @Test
  void invalidNameGetsAnErrorThatListsTheAllowedCharacters() {
    assertThatThrownBy(() -> jobs.job("echo", 7).schedule("_a", Duration.ofHours(1)))
        .hasMessageContaining("underscores and hyphens, starting with a letter or digit");
    assertThatThrownBy(() -> jobs.submit("mail-", 7))
        .hasMessageContaining("dots and hyphens, with a letter or digit at each end");
  }

  @Test
  void jobShowsWhenItIsDue() {
    Instant due = Instant.now().plus(Duration.ofDays(1));
    JobId later = jobs.job("echo", 7).runAt(due).submit();

    assertThat(jobs.find(later).orElseThrow().runAt()).contains(due);
    assertThat(jobs.find(jobs.submit("echo", 7)).orElseThrow().runAt()).isEmpty();
    jobs.cancel(later);
  }

  @Test
  void cronOfADashMakesNoSchedule() {
    assertThat(jobs.schedules()).map(ScheduleInfo::name).contains("tuned").doesNotContain("mdc");
  }

  @Test
  void pipedJobKeepsItsSourceFromDeletionUntilItHasRun() throws Exception {
    JobId source = jobs.submit("guest", new Guest("Ada"));
    JobId next =
        jobs.pipe(source, "guest").delay(Duration.ofHours(2)).label("test", "pipe").submit();
    var _ = jobs.await(source, PATIENCE);
    assertThatThrownBy(() -> jobs.delete(source)).hasMessageContaining("still needs");
    assertThatThrownBy(() -> jobs.delete(next)).hasMessageContaining("Cancel it first");

    assertThat(jobs.runNow(next)).isTrue();

    assertThat(jobs.await(next, PATIENCE).as(Guest.class)).isEqualTo(new Guest("Ada"));
    assertThat(jobs.runNow(next)).isFalse();
    assertThat(jobs.delete(source)).isTrue();
    assertThat(jobs.delete(source)).isFalse();
    assertThatThrownBy(() -> jobs.select().delete()).hasMessageContaining("condition");
    assertThat(jobs.select().label("test", "pipe").delete()).isOne();
    assertThat(jobs.find(next)).isEmpty();
  }

  private static void assertIsOvertaken(JobId id) throws Exception {
    jobs.await(jobs.submit("echo", 1), PATIENCE);
    assertThat(jobs.find(id).orElseThrow().attempts()).isEmpty();
  }

  private static JobOptions options(JobId id) {
    return context
        .getBean(Peer.class)
        .store()
        .find(ClientViews.internal(id))
        .orElseThrow()
        .spec()
        .options();
  }
}
