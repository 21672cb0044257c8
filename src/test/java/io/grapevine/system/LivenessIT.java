package io.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.service.GrapevineService;
import io.grapevine.work.ReadinessReporter;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkResult;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;

/** The liveness probe of a real service whose event loop dies. */
@SpringBootTest(
    classes = GrapevineService.class,
    webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
    properties = {
      "grapevine.access.key-file=target/liveness-it/access.key",
      "grapevine.identity.key-file=target/liveness-it/peer.key",
      "grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
      "grapevine.storage.url=memory",
      "grapevine.jobs.drain-limit=0s"
    })
@Import(LivenessIT.BreakingHandler.class)
@DirtiesContext
class LivenessIT {
  @LocalServerPort private int port;
  @Autowired private BreakingHandler handler;

  /** The event loop asks each handler for its readiness once a second. */
  static final class BreakingHandler implements ReadinessReporter {
    final AtomicBoolean isBroken = new AtomicBoolean();

    @Override
    public Readiness readiness(Requirements wanted) {
      if (isBroken.getAndSet(false)) {
        throw new NoClassDefFoundError("broken on purpose");
      }
      return Readiness.READY;
    }

    @Override
    public WorkType type() {
      return new WorkType("breaking");
    }

    @Override
    public String description() {
      return "Breaks the event loop.";
    }

    @Override
    public String payloadSchema() {
      return "true";
    }

    @Override
    public String example() {
      return "{}";
    }

    @Override
    public WorkResult run(WorkContext job) {
      return new WorkResult(job.payload());
    }
  }

  @Test
  void livenessGoesDownWhenAnErrorEndsTheEventLoop() throws Exception {
    assertThat(liveness().statusCode()).isEqualTo(200);

    handler.isBroken.set(true);

    await()
        .dontCatchUncaughtExceptions()
        .atMost(Duration.ofSeconds(30))
        .until(() -> liveness().statusCode() == 503);
    assertThat(liveness().body()).contains("DOWN");
  }

  private HttpResponse<String> liveness() throws Exception {
    URI probe = URI.create("http://127.0.0.1:" + port + "/actuator/health/liveness");
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(probe).build(), HttpResponse.BodyHandlers.ofString());
    }
  }
}
