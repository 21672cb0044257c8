package io.grapevine.starter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobFailedException;
import io.grapevine.client.JobId;
import io.grapevine.client.JobRejectedException;
import io.grapevine.client.JobRejectedException.Reason;
import io.grapevine.client.JobResult;
import io.grapevine.client.JobStatus;
import io.grapevine.files.PrivateFiles;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.service.GrapevineService;
import io.grapevine.starter.handlers.ClientViews;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.storage.backend.TestSupport;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.support.DefaultConversionService;
import tools.jackson.databind.json.JsonMapper;

/**
 * A peer inside another application. The contexts are made without {@link SpringApplication}, which
 * would find the service's own settings on this class path. {@code ExampleApplicationIT} covers the
 * real class path of an application.
 */
@Tag("slow")
class EmbeddedPeerTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** No worker has this type, so its jobs wait. */
  private static final String UNSERVED = "unserved";

  private final List<AnnotationConfigApplicationContext> contexts = new ArrayList<>();
  @TempDir private Path data;

  record Name(String first) {}

  record Greeting(String text) {}

  /** Like many real handlers, it depends on the client, which depends on the handlers. */
  record Greeter(JobClient jobs) implements WorkHandler {
    @Override
    public WorkType type() {
      return new WorkType("greet");
    }

    @Override
    public int concurrency() {
      return 1;
    }

    @Override
    public String description() {
      return "Greets.";
    }

    @Override
    public String payloadSchema() {
      return "{\"required\":[\"first\"]}";
    }

    @Override
    public String example() {
      return "{\"first\":\"Ada\"}";
    }

    @Override
    public WorkResult run(WorkContext job) {
      String name = job.payloadAs(Name.class).first();
      if (name.isEmpty()) {
        throw WorkFailedException.badInput("the name is empty");
      }
      JobId echo = jobs.submit("echo", new Greeting("Hello, " + name));
      return WorkResult.json(jobs.result(echo).join().as(Greeting.class));
    }
  }

  /** Has the bean names that a peer might want, and replaces Spring Boot's conversion service. */
  static class Application {
    @Bean
    WorkHandler greeter(JobClient jobs) {
      return new Greeter(jobs);
    }

    @Bean({"store", "network", "peer", "identity", "membership", "handlerCatalog", "echoHandler"})
    String own() {
      return "of the application";
    }

    @Bean
    ConversionService conversionService() {
      return new DefaultConversionService();
    }
  }

  @AfterEach
  void stop() {
    contexts.reversed().forEach(AnnotationConfigApplicationContext::close);
  }

  @Test
  void clientGetsTheResultOfAHandlerBean() throws Exception {
    JobClient jobs = client();

    JobId id = jobs.submit("greet", new Name("Ada"));
    JobResult result = jobs.await(id, PATIENCE);

    assertThat(result.as(Greeting.class)).isEqualTo(new Greeting("Hello, Ada"));
    assertThat(new String(result.bytes(), UTF_8)).isEqualTo("{\"text\":\"Hello, Ada\"}");
    assertThat(jobs.await(id, Duration.ZERO).job()).isEqualTo(id);
    var jobStore = contexts.getLast().getBean(Peer.class).store();
    assertThat(jobStore.find(ClientViews.internal(id)).orElseThrow().spec().client())
        .isEqualTo("shop");
    assertThat(jobs.cancel(id)).isFalse();
  }

  @Test
  void clientReportsWhyAJobHasNoResult() {
    JobClient jobs = client();
    JobId failing = jobs.submit("greet", new Name(""));
    JobId waiting = jobs.submit(UNSERVED, 1);

    assertThatExceptionOfType(JobFailedException.class)
        .isThrownBy(() -> jobs.await(failing, PATIENCE))
        .withMessageContaining("FAILED: the name is empty");
    assertThatExceptionOfType(TimeoutException.class)
        .isThrownBy(() -> jobs.await(waiting, Duration.ZERO));
    assertThat(jobs.cancel(waiting)).isTrue();
    assertThatExceptionOfType(JobFailedException.class)
        .isThrownBy(() -> jobs.await(waiting, PATIENCE))
        .matches(failed -> failed.job().status() == JobStatus.CANCELLED);
    assertThatExceptionOfType(NoSuchElementException.class)
        .isThrownBy(() -> jobs.await(new JobId(UUID.randomUUID()), PATIENCE));
  }

  @Test
  void clientRejectsWhatTheHttpApiRejects() {
    JobClient jobs = client();

    assertThatExceptionOfType(JobRejectedException.class)
        .isThrownBy(() -> jobs.submit("greet", Map.of("last", "Lovelace")))
        .withMessageContaining("first")
        .matches(rejected -> rejected.retryAfter().isEmpty());
    assertThatIllegalArgumentException().isThrownBy(() -> jobs.job("echo", 1).label("a=", ""));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> jobs.job("echo", 1).maxAttempts(0).submit());
    assertThatIllegalArgumentException()
        .isThrownBy(() -> jobs.job("echo", 1).idempotencyKey("").submit());
  }

  @Test
  void idempotencyKeyGivesTheSameJobOnlyForTheSameRequest() {
    JobClient jobs = client();
    JobId first = jobs.job("echo", 1).idempotencyKey("order-7").submit();

    assertThat(jobs.job("echo", 1).idempotencyKey("order-7").submit()).isEqualTo(first);
    assertThatExceptionOfType(JobRejectedException.class)
        .isThrownBy(() -> jobs.job("echo", 2).idempotencyKey("order-7").submit())
        .matches(rejected -> rejected.reason() == Reason.KEY_CONFLICT);
  }

  @Test
  void stopEndsTheWaitsAndKeepsTheJobs() {
    String store = "grapevine.storage.url=jdbc:sqlite:" + data.resolve("jobs.db");
    JobClient jobs = client(store);
    JobId id = jobs.submit(UNSERVED, 1);
    CompletableFuture<JobResult> result = jobs.result(id);

    contexts.removeLast().close();

    assertThat(result)
        .failsWithin(PATIENCE)
        .withThrowableOfType(ExecutionException.class)
        .withCauseInstanceOf(IllegalStateException.class);
    assertThat(client(store).find(id).orElseThrow().status().isFinal()).isFalse();
  }

  @Test
  void peerOutlivesThePauseOfACachedTestContext() throws Exception {
    JobClient jobs = client();

    contexts.getLast().pause();
    contexts.getLast().restart();

    assertThat(jobs.await(jobs.submit("echo", 7), PATIENCE).as(Integer.class)).isEqualTo(7);
  }

  @Test
  void duplicatePeerLeavesTheNetworkAndTheApplicationKeepsRunning() throws Exception {
    String key = "grapevine.network.key-file=" + data.resolve("swarm.key");
    Peer first = start(key).getBean(Peer.class);
    Path copy =
        Files.copy(
            data.resolve("peer.key"),
            Files.createDirectory(data.resolve("copy")).resolve("peer.key"));
    var second =
        start(
            key,
            "grapevine.identity.key-file=" + copy,
            "grapevine.network.bootstrap=" + first.addresses().getFirst());
    JobClient jobs = second.getBean(JobClient.class);

    second.publishEvent(
        new ApplicationReadyEvent(new SpringApplication(), new String[0], second, null));

    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThatExceptionOfType(JobRejectedException.class)
                    .isThrownBy(() -> jobs.submit("echo", 1))
                    .matches(rejected -> rejected.reason() == Reason.UNAVAILABLE));
    assertThat(second.isActive()).isTrue();
  }

  @Test
  void clientCancelsAJobOfAnotherInstanceOnTheSameDatabaseAndGetsItsOutcome() {
    String store = "grapevine.storage.url=" + TestPostgres.freshUrl();
    JobClient first = client(store);
    JobClient second = client(store, "grapevine.identity.key-file=" + data.resolve("2/peer.key"));
    JobId id = first.submit(UNSERVED, 1);
    CompletableFuture<JobResult> result = second.result(id);

    assertThat(second.find(id)).isPresent();
    assertThat(second.cancel(id)).isTrue();

    assertThat(result)
        .failsWithin(PATIENCE)
        .withThrowableOfType(ExecutionException.class)
        .withCauseInstanceOf(JobFailedException.class);
  }

  @Test
  void serviceUsesTheWorkTypesOfAnApplicationThatItHasInvitedAndShowsItsOutcomes()
      throws Exception {
    Path keyFile = data.resolve("service/peer.key");
    PrivateFiles.createDirectoryOf(keyFile);
    Membership.found(KeyFile.loadOrCreate(keyFile), MembershipFile.beside(keyFile));

    try (var service =
        SpringApplication.run(
            GrapevineService.class,
            "--server.port=0",
            "--grapevine.access.open=true",
            "--grapevine.access.key-file=" + data.resolve("service/access.key"),
            "--grapevine.identity.key-file=" + data.resolve("service/peer.key"),
            "--grapevine.storage.url=memory",
            "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
            "--grapevine.network.mdns=false")) {
      JobClient jobs =
          client(
              "grapevine.roles=requester,worker",
              "grapevine.network.invitation="
                  + service.getBean(Membership.class).invite(Rights.FULL).toLine());
      String port = service.getEnvironment().getProperty("local.server.port");
      String api = "http://127.0.0.1:" + port + "/api/v1/jobs";
      HttpRequest.Builder greet =
          HttpRequest.newBuilder(URI.create(api))
              .headers("Content-Type", "application/json", "Prefer", "wait=60")
              .POST(
                  BodyPublishers.ofString("{\"type\":\"greet\",\"payload\":{\"first\":\"Ada\"}}"));
      assertThat(send(greet)).contains("Hello, Ada");
      assertThat(send(HttpRequest.newBuilder(URI.create(api)))).doesNotContain("\"partial\":true");

      JobId id = jobs.submit(UNSERVED, 1);
      HttpRequest.Builder read = HttpRequest.newBuilder(URI.create(api + "/" + id));
      assertThat(send(read)).contains("\"status\":404", "Send the request to its requester");
      jobs.cancel(id);
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> assertThat(send(read)).contains("\"status\":\"CANCELLED\""));
    }
  }

  @Test
  void serviceOnTheSameStoreJoinsItsNetworkAndListsCancelsAndRetries() throws Exception {
    String store = "grapevine.storage.url=" + TestPostgres.freshUrl();
    JobClient jobs = client(store);
    JobId id = jobs.job("greet", new Name("Ada")).delay(Duration.ofDays(1)).submit();
    JobId queued = jobs.submit(UNSERVED, 1);
    try (var service =
        SpringApplication.run(
            GrapevineService.class,
            "--" + store,
            "--server.port=0",
            "--grapevine.roles=requester",
            "--grapevine.access.open=true",
            "--grapevine.access.key-file=" + data.resolve("service/access.key"),
            "--grapevine.identity.key-file=" + data.resolve("service/peer.key"),
            "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
            "--grapevine.network.mdns=false")) {
      String port = service.getEnvironment().getProperty("local.server.port");
      String api = "http://127.0.0.1:" + port + "/api/v1/jobs";

      assertThat(send(HttpRequest.newBuilder(URI.create(api))))
          .contains(id.toString(), queued.toString());
      for (JobId each : List.of(id, queued)) {
        assertThat(post(api + "/" + each + "/cancel")).doesNotContain("\"title\"");
        assertThatExceptionOfType(JobFailedException.class)
            .isThrownBy(() -> jobs.await(each, PATIENCE))
            .withMessageContaining("CANCELLED");
      }
      String answer = post(api + "/" + id + "/retry");
      JobId retry =
          new JobId(UUID.fromString(JsonMapper.shared().readTree(answer).get("id").asString()));
      // A retry keeps the time of its job.
      TestSupport.makeScheduledJobsDue(service.getBean(Peer.class).backend());
      assertThat(jobs.await(retry, PATIENCE).as(Greeting.class).text()).isEqualTo("Hello, Ada");
    }
  }

  private static String post(String url) throws Exception {
    return send(HttpRequest.newBuilder(URI.create(url)).POST(BodyPublishers.noBody()));
  }

  private static String send(HttpRequest.Builder request) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(request.build(), BodyHandlers.ofString()).body();
    }
  }

  @Test
  void settingsCheckRefusesOnlyMistakesBelowGrapevine() {
    assertThatExceptionOfType(BeanCreationException.class)
        .isThrownBy(
            () -> start("grapevine.jobs.leese=5s", "grapevine.jobs.max-active=0", "shop.color=red"))
        .havingRootCause()
        .isInstanceOf(StartupException.class)
        .withMessageContainingAll("no setting grapevine.jobs.leese", "grapevine.jobs.max-active")
        .withMessageNotContaining("shop");
  }

  private JobClient client(String... settings) {
    return start(settings).getBean(JobClient.class);
  }

  private AnnotationConfigApplicationContext start(String... settings) {
    var context = new AnnotationConfigApplicationContext();
    TestPropertyValues.of(
            "spring.application.name=shop",
            "grapevine.identity.key-file=" + data.resolve("peer.key"),
            "grapevine.storage.url=memory",
            "grapevine.jobs.drain-limit=100ms",
            "grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
            "grapevine.network.mdns=false")
        .and(settings)
        .applyTo(context);
    context.setAllowBeanDefinitionOverriding(false);
    context.setAllowCircularReferences(false);
    context.register(Application.class, PeerAutoConfiguration.class);
    context.refresh();
    contexts.add(context);
    return context;
  }
}
