package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.grapevine.client.GrapevineDataSource;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobStoreException;
import io.grapevine.starter.TestApplications.WithDatabase;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.TestPostgres;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.otel.bridge.OtelBaggageManager;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelPropagator;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.micrometer.tracing.propagation.Propagator;
import io.opentelemetry.api.baggage.propagation.W3CBaggagePropagator;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.context.propagation.TextMapPropagator;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * An application with a pool of four connections, on a schema that an administrator has prepared.
 * Its user may create no tables.
 */
@Tag("slow")
class ApplicationPoolTest {
  private static final TestApplications APPLICATIONS = new TestApplications();
  private static JdbcTemplate administrator;
  private static ConfigurableApplicationContext context;
  private static HikariDataSource pool;
  private static JobClient jobs;

  static class Traced {
    // Without a processor, the provider would create no spans.
    private final SdkTracerProvider provider =
        SdkTracerProvider.builder()
            .addSpanProcessor(SimpleSpanProcessor.create(SpanExporter.composite()))
            .build();

    @Bean
    Tracer tracer() {
      var current = new OtelCurrentTraceContext();
      return new OtelTracer(
          provider.get("test"),
          current,
          _ -> {},
          new OtelBaggageManager(current, List.of("tenant"), List.of()));
    }

    @Bean
    Propagator propagator() {
      var formats =
          TextMapPropagator.composite(
              W3CTraceContextPropagator.getInstance(), W3CBaggagePropagator.getInstance());
      return new OtelPropagator(ContextPropagators.create(formats), provider.get("test"));
    }

    @JobHandler("trace")
    String trace() {
      Tracer tracer = context.getBean(Tracer.class);
      return tracer.nextSpan().context().traceId() + " " + tracer.getAllBaggage();
    }
  }

  @BeforeAll
  static void start(@TempDir Path data) {
    String url = TestPostgres.freshUrl();
    administrator = new JdbcTemplate(new DriverManagerDataSource(url));
    administrator.execute(Database.schemaScript(Database.SCHEMA, List.of("storage")));
    administrator.execute(
        """
        CREATE USER monday;
        CREATE USER tuesday;
        GRANT USAGE ON SCHEMA grapevine TO monday, tuesday;
        GRANT USAGE ON ALL SEQUENCES IN SCHEMA grapevine TO monday, tuesday;
        GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA grapevine TO monday, tuesday
        """);
    context =
        APPLICATIONS.start(
            TestApplications.instance(
                data, url.replace("?user=postgres", ""), "database.username=monday"),
            WithDatabase.class,
            Traced.class);
    pool = context.getBean(HikariDataSource.class);
    jobs = context.getBean(JobClient.class);
  }

  @AfterAll
  static void stop() {
    APPLICATIONS.close();
  }

  @Test
  void storeWorksWhileTheApplicationHoldsTheRestOfThePool() throws Exception {
    try (var _ = pool.getConnection();
        var _ = pool.getConnection()) {
      JobId id = jobs.job("echo", 7).delay(Duration.ofMillis(1)).submit();

      assertThat(jobs.await(id, PATIENCE).as(Integer.class)).isEqualTo(7);
      assertThat(pool.getHikariPoolMXBean().getThreadsAwaitingConnection()).isZero();
    }
  }

  @Test
  void resultSurvivesAnOutageThatEndsWithNewCredentials() {
    JobId id = jobs.job("echo", 7).delay(Duration.ofHours(1)).submit();
    var result = jobs.result(id);

    administrator.execute("ALTER USER monday NOLOGIN");
    administrator.execute(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'monday'");
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> assertThatThrownBy(() -> jobs.find(id)).isInstanceOf(JobStoreException.class));
    var askedDuringTheOutage = jobs.result(id);
    assertThatThrownBy(() -> jobs.find(id)).isInstanceOf(JobStoreException.class);
    pool.setUsername("tuesday");

    await()
        .atMost(PATIENCE)
        .ignoreException(JobStoreException.class)
        .untilAsserted(() -> jobs.runNow(id));
    assertThat(result).succeedsWithin(PATIENCE);
    assertThat(askedDuringTheOutage).succeedsWithin(PATIENCE);
  }

  @Test
  void traceAndBaggageReachAJobAlsoFromATransaction() throws Exception {
    Tracer tracer = context.getBean(Tracer.class);
    Span request = tracer.nextSpan().start();
    List<JobId> ids;
    try (var _ = tracer.withSpan(request);
        var _ = tracer.createBaggageInScope("tenant", "acme")) {
      ids =
          List.of(
              jobs.submit("trace", null),
              transaction(context).execute(_ -> jobs.submit("trace", null)),
              jobs.submitAll(List.of(jobs.job("trace", null))).getFirst());
    }

    for (JobId id : ids) {
      assertThat(jobs.await(id, PATIENCE).as(String.class))
          .isEqualTo(request.context().traceId() + " {tenant=acme}");
    }
  }

  static class WithJobDatabase {
    private final DataSource source = new DriverManagerDataSource(TestPostgres.freshUrl());

    @Bean(defaultCandidate = false)
    @GrapevineDataSource
    DataSource jobDatabase() {
      return source;
    }
  }

  @Test
  void qualifiedDataSourceStoresTheJobsOfAnotherDatabase(@TempDir Path data) throws Exception {
    var settings = TestApplications.instance(data, TestApplications.freshH2Url());
    try (var other = APPLICATIONS.start(settings, WithDatabase.class, WithJobDatabase.class)) {
      JobClient client = other.getBean(JobClient.class);
      client.await(transaction(other).execute(_ -> client.submit("echo", 7)), PATIENCE);

      var sql = new JdbcTemplate(other.getBean(WithJobDatabase.class).source);
      assertThat(sql.queryForList("SELECT id FROM grapevine.jobs")).hasSize(1);
    }
  }

  private static TransactionTemplate transaction(ConfigurableApplicationContext application) {
    return new TransactionTemplate(application.getBean(PlatformTransactionManager.class));
  }
}
