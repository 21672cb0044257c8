package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.client.FanOut;
import io.grapevine.client.JobBuilder;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobContext;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobInterceptor;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.Membership;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.annotation.Order;

@Tag("slow")
class JobInterceptorTest {
  private static final ScopedValue<String> TENANT = ScopedValue.newInstance();

  private final TestApplications applications = new TestApplications();

  @Order(1)
  static class Tenants implements JobInterceptor {
    @Override
    public void beforeSubmit(String type, JobBuilder job) {
      if (type.equals("forbidden")) {
        throw new IllegalArgumentException("not for this tenant");
      }
      job.label("tenant", "acme");
    }

    @Override
    public @Nullable Object aroundRun(JobContext job, Callable<@Nullable Object> next)
        throws Exception {
      return ScopedValue.where(TENANT, job.labels().getOrDefault("tenant", "none"))
          .call(next::call);
    }
  }

  @Order(2)
  static class Fallback implements JobInterceptor {
    @Override
    public @Nullable Object aroundRun(JobContext job, Callable<@Nullable Object> next)
        throws Exception {
      try {
        return next.call();
      } catch (IOException failed) {
        return String.join(", ", TENANT.get(), job.type(), failed.getMessage());
      }
    }
  }

  record Handlers(JobClient jobs) {
    @JobHandler("tenant")
    String tenant() {
      return TENANT.get();
    }

    @JobHandler("parent")
    FanOut parent() {
      return FanOut.of(List.of(jobs.job("tenant", null)));
    }

    @JobHandler("print")
    @SuppressWarnings("DoNotCallSuggester")
    void print() throws IOException {
      throw new IOException("no paper");
    }
  }

  @AfterEach
  void stop() {
    applications.close();
  }

  @Test
  void tenantTravelsWithEveryKindOfSubmission() throws Exception {
    JobClient jobs = start();
    jobs.job("tenant", null).schedule("leap", "0 3 29 2 *", ZoneOffset.UTC);
    jobs.pause("tenant");
    JobId cancelled = jobs.submit("tenant", null);
    jobs.cancel(cancelled);
    jobs.resume("tenant");

    for (JobId id :
        List.of(
            jobs.submit("tenant", null),
            jobs.submitAll(List.of(jobs.job("tenant", null))).getFirst(),
            jobs.runSchedule("leap").orElseThrow(),
            jobs.retry(cancelled))) {
      assertThat(jobs.await(id, PATIENCE).as(String.class)).isEqualTo("acme");
    }
    assertThat(jobs.await(jobs.submit("parent", null), PATIENCE).as(String[].class))
        .containsExactly("acme");
    JobId batch = jobs.batch("tenant", List.of(1)).submit();
    jobs.await(batch, PATIENCE);
    assertThat(jobs.items(batch).getFirst().as(String.class)).isEqualTo("acme");
  }

  @Test
  void tenantReachesARemoteWorker(@TempDir Path data) throws Exception {
    var application =
        applications.start(TestApplications.instance(data.resolve("a"), ""), Tenants.class);
    String invitation =
        "grapevine.network.invitation="
            + application.getBean(Membership.class).invite(Rights.parse(",tenant")).toLine();
    applications.start(
        TestApplications.instance(data.resolve("b"), "", invitation),
        Tenants.class,
        Handlers.class);
    JobClient jobs = application.getBean(JobClient.class);

    assertThat(jobs.await(jobs.submit("tenant", null), PATIENCE).as(String.class))
        .isEqualTo("acme");
  }

  @Test
  void interceptorsNestByTheirOrderAndSeeWhatTheMethodThrows() throws Exception {
    JobClient jobs = start();

    assertThat(jobs.await(jobs.submit("print", null), PATIENCE).as(String.class))
        .isEqualTo("acme, print, no paper");
  }

  @Test
  void interceptorCanRefuseASubmission() {
    JobClient jobs = start();

    assertThatThrownBy(() -> jobs.submit("forbidden", null)).hasMessage("not for this tenant");
    assertThat(jobs.select().type("forbidden").stream()).isEmpty();
  }

  private JobClient start() {
    return applications
        .start(List.of("grapevine.test=true"), Fallback.class, Tenants.class, Handlers.class)
        .getBean(JobClient.class);
  }
}
