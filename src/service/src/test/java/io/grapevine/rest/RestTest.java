package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.coordination.peer.Schedules;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.files.FileFolder;
import io.grapevine.job.WorkType;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.rest.access.LoginStore;
import io.grapevine.rest.jobs.ShortHeartbeat;
import io.grapevine.starter.PeerAutoConfiguration;
import io.grapevine.storage.sql.Database;
import io.grapevine.testing.Databases;
import io.grapevine.testing.FakeCoordinationService;
import io.grapevine.testing.PeerSettings;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ComponentScan;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.TestPropertySource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Starts the controllers on a real server, since half of the errors never reach a controller. All
 * tests share one context.
 */
@SpringBootTest(
    classes = RestTest.Slice.class,
    webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
    properties = {
      "grapevine.rest.max-wait=3s",
      "grapevine.access.key-file=" + RestTest.KEY_FILE,
      "grapevine.rest.allowed-hosts=Peer.example.com,image_resizer",
      "grapevine.rest.max-event-streams=2"
    })
@TestPropertySource(properties = "grapevine.access.open=true")
public abstract class RestTest {
  protected static final String KEY_FILE = "target/rest-test/access.key";
  protected static final JsonMapper JSON = JsonMapper.builder().build();
  protected static final HttpClient CLIENT = HttpClient.newHttpClient();

  @Autowired protected FakeCoordinationService service;
  @LocalServerPort protected int port;

  @BeforeEach
  void resetService() {
    service.reset();
  }

  protected HttpRequest.Builder to(String path) {
    return HttpRequest.newBuilder(URI.create("http://localhost:" + port + path))
        .timeout(Duration.ofSeconds(20));
  }

  protected HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return CLIENT.send(request.build(), BodyHandlers.ofString());
  }

  protected HttpResponse<String> get(String path, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request = to(path);
    return send(headers.length == 0 ? request : request.headers(headers));
  }

  protected HttpResponse<String> post(String path, String json, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        to(path).header("Content-Type", "application/json").POST(BodyPublishers.ofString(json));
    return send(headers.length == 0 ? request : request.headers(headers));
  }

  protected HttpResponse<String> submit(String json, String... headers)
      throws IOException, InterruptedException {
    return post("/api/v1/jobs", json, headers);
  }

  /** Sends bytes as they are; closes our side so that the answer ends. */
  protected String raw(String request) throws IOException {
    try (Socket socket = new Socket("localhost", port)) {
      socket.setSoTimeout(10_000);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      socket.getOutputStream().flush();
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  /** The whole answer to a request without a body, such as {@code GET /}. */
  protected String rawAnswer(String line, String headers) throws IOException {
    return raw(
        "%s HTTP/1.1\r\n%s\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"
            .formatted(line, headers));
  }

  protected static JsonNode json(HttpResponse<String> response) {
    assertThat(header(response, "Content-Type")).isEqualTo("application/json");
    return JSON.readTree(response.body());
  }

  /** JSON of arrays in each other. */
  protected static String nested(int depth) {
    return "[".repeat(depth) + "]".repeat(depth);
  }

  protected static String header(HttpResponse<?> response, String name) {
    return response.headers().firstValue(name).orElse("");
  }

  /** Checks everything that all problems have in common and gives the body for the rest. */
  protected static JsonNode problem(
      HttpResponse<String> response, int status, String slug, String title) {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(header(response, "Content-Type")).isEqualTo("application/problem+json");
    JsonNode body = JSON.readTree(response.body());
    assertThat(body.path("type").asString("")).isEqualTo("/problems/" + slug);
    assertThat(body.path("title").asString("")).isEqualTo(title);
    assertThat(body.path("status").asInt(0)).isEqualTo(status);
    assertThat(body.path("detail").asString("")).isNotBlank();
    assertThat(response.body()).doesNotContain("Exception", "io.grapevine", "springframework");
    return body;
  }

  /** Not a configuration class, so that scanning tests for components does not find it. */
  @EnableAutoConfiguration(exclude = PeerAutoConfiguration.class)
  @ComponentScan(basePackageClasses = RestProperties.class)
  @Import(ShortHeartbeat.class)
  static class Slice {
    @Bean
    FakeCoordinationService coordinationService() {
      return new FakeCoordinationService();
    }

    @Bean
    PeerNames names(FakeCoordinationService service) {
      return service.names();
    }

    @Bean
    OutcomeLedger ledger(FakeCoordinationService service) {
      return service.ledger();
    }

    /** Only lets the controller start. JobQueueTest calls it, with a real peer. */
    @Bean
    @SuppressWarnings("NullAway")
    Schedules schedules() {
      return new Schedules(null, null, InstantSource.system());
    }

    /** Only lets the controller start, like the schedules. */
    @Bean
    Queues queues() {
      return new Queues() {
        @Override
        public Map<WorkType, State> all() {
          return Map.of();
        }

        @Override
        public List<Ends> endsSince(Instant start, Duration period) {
          return List.of();
        }

        @Override
        public void setPaused(WorkType type, boolean isPaused) {}

        @Override
        public void setRateLimit(WorkType type, @Nullable Rate limit) {}

        @Override
        public void setDefaults(WorkType type, Defaults defaults) {}

        @Override
        public void setReward(WorkType type, long reward) {}

        @Override
        public List<Earnings> rewards(@Nullable String month) {
          return List.of();
        }
      };
    }

    @Bean
    FileFolder folder() {
      return PeerSettings.folder();
    }

    @Bean
    Database database() {
      return Databases.temporary("service");
    }

    @Bean
    LoginStore loginStore(Database database) {
      return LoginStore.open(database);
    }

    @Bean
    Finding.Doctor doctor() {
      return () ->
          List.of(Finding.warning("peer attic", "It cannot be dialled.", "Open its port."));
    }

    @Bean
    FakeMembers networkMembers() {
      return new FakeMembers();
    }

    @Bean
    HealthIndicator loopHealthIndicator() {
      return () -> Health.up().build();
    }

    @Bean
    HealthIndicator networkHealthIndicator() {
      return () -> Health.up().build();
    }

    @Bean
    HealthIndicator storeHealthIndicator() {
      return () -> Health.up().build();
    }
  }
}
