package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobContext;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.ScheduleInfo;
import io.grapevine.client.WorkException;
import io.grapevine.storage.sql.TestPostgres;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.context.ConfigurableApplicationContext;

/** The schedules of annotated methods follow the instances that run. */
@Tag("slow")
class ScheduledMethodsTest {
  private static final String AT_THREE = "0 3 29 2 *";
  private static final String AT_FOUR = "0 4 29 2 *";

  private final TestApplications applications = new TestApplications();
  private final String store = TestPostgres.freshUrl();
  @TempDir private Path data;

  static class Cleaner {
    @JobHandler(value = "cleanup", cron = "${cron}", every = "${every:}", backoff = "1h")
    int clean(JobContext job) {
      if (job.attempt() == 1) {
        throw WorkException.retryable("not now");
      }
      return job.attempt();
    }
  }

  record FailingRunner(JobClient jobs) implements ApplicationRunner {
    @Override
    public void run(ApplicationArguments arguments) {
      throw new IllegalStateException("failed with " + crons(jobs));
    }
  }

  /** Delays the start until another schedule has fired, and with it all that were due before. */
  record SlowRunner(JobClient jobs) implements ApplicationRunner {
    @Override
    public void run(ApplicationArguments arguments) {
      jobs.job("probe", null).schedule("probe", "* * * * * *", ZoneOffset.UTC);
      await()
          .atMost(PATIENCE)
          .until(() -> jobs.select().type("probe").stream().findAny().isPresent());
    }
  }

  @AfterEach
  void stop() {
    applications.close();
  }

  @Test
  void releaseThatFailsToStartChangesNoSchedule() {
    start("a", "shop", AT_THREE).close();
    var release =
        new SpringApplication(PeerAutoConfiguration.class, Cleaner.class, FailingRunner.class);
    release.setWebApplicationType(WebApplicationType.NONE);
    String[] arguments =
        settings("b", "shop", AT_FOUR).stream().map("--"::concat).toArray(String[]::new);

    assertThatThrownBy(() -> release.run(arguments)).hasMessage("failed with " + List.of(AT_THREE));
  }

  @Test
  void removedScheduleDoesNotFireDuringASlowStart() {
    try (var old = start("a", "shop", "* * * * * *")) {
      old.getBean(Peer.class).schedules().close();
      JobClient jobs = old.getBean(JobClient.class);
      var _ = jobs.select().type("cleanup").cancel();
    }
    Instant stoppedAt = Instant.now();
    var release = new SpringApplication(PeerAutoConfiguration.class, SlowRunner.class);
    release.setWebApplicationType(WebApplicationType.NONE);

    try (var context =
        release.run(settings("a", "shop", "-").stream().map("--"::concat).toArray(String[]::new))) {
      JobClient jobs = context.getBean(JobClient.class);
      await().atMost(PATIENCE).until(() -> jobs.schedules().size() == 1);
      assertThat(jobs.select().type("cleanup").stream())
          .noneMatch(it -> it.submittedAt().isAfter(stoppedAt));
    }
  }

  @Test
  void rollbackRestoresTheTimesOfTheRemainingInstance() {
    JobClient old = start("a", "shop", AT_THREE).getBean(JobClient.class);
    try (var _ = start("b", "shop", AT_FOUR)) {
      assertThat(crons(old)).containsExactly(AT_FOUR);
    }

    await().atMost(PATIENCE).until(() -> crons(old).equals(List.of(AT_THREE)));
  }

  @Test
  void intervalKeepsItsNextTickInADeploymentUnlessItChanges() {
    ScheduleInfo first = startAndStop("a", "45m");
    assertThat(first.every()).contains(Duration.ofMinutes(45));

    assertThat(startAndStop("b", "PT45M").nextRunAt()).isEqualTo(first.nextRunAt());
    assertThat(startAndStop("c", "2h").nextRunAt().orElseThrow())
        .isAfter(first.nextRunAt().orElseThrow().plus(Duration.ofHours(1)));
  }

  private ScheduleInfo startAndStop(String folder, String every) {
    List<String> settings = new ArrayList<>(settings(folder, "shop", "-"));
    settings.add("every=" + every);
    try (var context = applications.start(settings, Cleaner.class)) {
      return context.getBean(JobClient.class).schedules().getFirst();
    }
  }

  @Test
  void secondApplicationWithTheSameScheduledHandlerDoesNotStart() {
    JobClient archive = start("a", "archive", AT_THREE).getBean(JobClient.class);

    assertThatThrownBy(() -> start("b", "orders", AT_FOUR))
        .hasMessageContainingAll("archive", "orders", "cleanup");

    assertThat(crons(archive)).containsExactly(AT_THREE);
    assertThat(start("c", "archive", AT_THREE).isActive()).isTrue();
  }

  @Test
  void nextTickEndsTheBackoffBeforeARetry() throws Exception {
    JobClient jobs = start("a", "shop", "* * * * * *").getBean(JobClient.class);

    JobId turn =
        await()
            .atMost(PATIENCE)
            .until(() -> jobs.schedules().getFirst().lastJob(), Optional::isPresent)
            .orElseThrow();

    assertThat(jobs.await(turn, PATIENCE).as(Integer.class)).isEqualTo(2);
  }

  private static List<String> crons(JobClient jobs) {
    return jobs.schedules().stream().flatMap(it -> it.cron().stream()).toList();
  }

  private ConfigurableApplicationContext start(String folder, String name, String cron) {
    return applications.start(settings(folder, name, cron), Cleaner.class);
  }

  private List<String> settings(String folder, String name, String cron) {
    return TestApplications.instance(
        data.resolve(folder),
        "",
        "grapevine.storage.url=" + store.replace("jdbc:postgresql:", "postgres:"),
        "spring.application.name=" + name,
        "cron=" + cron);
  }
}
