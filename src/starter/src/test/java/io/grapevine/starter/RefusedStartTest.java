package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobRejectedException;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.Membership;
import io.grapevine.starter.TestApplications.WithDatabase;
import io.grapevine.storage.sql.TestPostgres;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** An application does not start if it would lose jobs, or never run them. */
@Tag("slow")
class RefusedStartTest {
  private final TestApplications applications = new TestApplications();
  @TempDir private Path data;

  static class Reports {
    @JobHandler(value = "report", cron = "${report.cron:-}", every = "${report.every:-}")
    String report() {
      return "done";
    }
  }

  static class TwoDatabases {
    @Bean
    DataSource cache() {
      return new DriverManagerDataSource(TestApplications.freshH2Url());
    }

    @Bean
    DataSource shop(Environment environment) {
      return new DriverManagerDataSource(environment.getRequiredProperty("database.url"));
    }
  }

  @AfterEach
  void stop() {
    applications.close();
  }

  @ParameterizedTest
  @ValueSource(classes = {WithDatabase.class, TwoDatabases.class})
  void durableDatabaseThatCannotBeTheStoreNeedsAStorageUrl(Class<?> databases) {
    String file = "jdbc:sqlite:" + data.resolve("a/grapevine.db");

    assertThatThrownBy(() -> start("a", databases))
        .rootCause()
        .hasMessageContainingAll("Set grapevine.storage.url", file);
    assertThat(start("a", databases, "grapevine.storage.url=" + file).isRunning()).isTrue();
  }

  @Test
  void invitedWorkerNeedsNoStorageUrl() throws Exception {
    var requester = start("a", Object.class);
    var settings = settings("b", invitation(requester));
    applications.start(settings, WithDatabase.class, Reports.class);

    JobId id = jobs(requester).submit("report", null);

    assertThat(jobs(requester).await(id, PATIENCE).as(String.class)).isEqualTo("done");
  }

  @Test
  void workerWithoutAStorageUrlAcceptsNoJobs() {
    JobClient jobs = jobs(start("a", WithDatabase.class, "grapevine.roles=worker"));

    assertThatThrownBy(() -> jobs.submit("echo", 1))
        .isInstanceOf(JobRejectedException.class)
        .hasMessageContaining("only a worker");
  }

  @ParameterizedTest
  @ValueSource(strings = {"report.cron=0 3 * * *", "report.every=1h"})
  void scheduleStopsAWorkerUntilItIsSwitchedOff(String schedule) throws Exception {
    String invitation = invitation(start("a", Object.class));

    assertThatThrownBy(() -> start("b", Reports.class, invitation, schedule))
        .rootCause()
        .hasMessageContaining("would never fire: report");
    assertThat(start("b", Reports.class, invitation).isRunning()).isTrue();
  }

  @Test
  void switchToPostgresIsRefusedUntilTheSqliteFileHasNoWork() {
    String postgres = "grapevine.storage.url=" + TestPostgres.freshUrl();
    String annotated = "report.cron=0 0 3 29 2 *";
    JobId id;
    try (var old = start("a", Reports.class, annotated)) {
      id = jobs(old).job("echo", 1).delay(Duration.ofDays(1)).submit();
      jobs(old).job("echo", 2).schedule("daily", Duration.ofDays(1));
    }

    assertThatThrownBy(() -> start("a", Reports.class, postgres))
        .rootCause()
        .hasMessageContaining("unfinished jobs: 1, schedules: 1");

    try (var old = start("a", Reports.class, annotated)) {
      jobs(old).cancel(id);
      jobs(old).deleteSchedule("daily");
      assertThatThrownBy(() -> jobs(old).await(id, PATIENCE)).hasMessageContaining("cancelled");
    }
    assertThat(start("a", Reports.class, postgres, annotated).isRunning()).isTrue();
  }

  @Test
  void switchToPostgresIsRefusedIfTheSqliteFileIsUnreadable() throws Exception {
    String postgres = "grapevine.storage.url=" + TestPostgres.freshUrl();
    start("a", Object.class, postgres).close();
    Files.writeString(data.resolve("a/grapevine.db"), "no database");

    assertThatThrownBy(() -> start("a", Object.class, postgres))
        .rootCause()
        .hasMessageContainingAll("cannot be checked", "move the file away");
  }

  private static String invitation(ConfigurableApplicationContext requester) throws Exception {
    return "grapevine.network.invitation="
        + requester.getBean(Membership.class).invite(Rights.parse(",report")).toLine();
  }

  private ConfigurableApplicationContext start(String folder, Class<?> bean, String... further) {
    return applications.start(settings(folder, further), bean);
  }

  private List<String> settings(String folder, String... further) {
    String durable = "jdbc:h2:" + data.resolve("shop");
    return TestApplications.instance(data.resolve(folder), durable, further);
  }

  private static JobClient jobs(ConfigurableApplicationContext context) {
    return context.getBean(JobClient.class);
  }
}
