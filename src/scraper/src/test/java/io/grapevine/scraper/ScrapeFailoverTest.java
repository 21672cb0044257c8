package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.fuzz.Records;
import io.grapevine.network.Networks;
import io.grapevine.network.TestPeer;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.http.AllowedTarget;
import io.grapevine.work.http.NameResolver;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A page that one worker cannot fetch, among real peers on loopback. */
@Tag("nightly")
class ScrapeFailoverTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final List<TestPeer> workers = new ArrayList<>();
  private TestPeer requester;

  @BeforeEach
  void start() throws IOException {
    requester = TestPeer.requester(Networks.OWN);
  }

  @AfterEach
  void stop() {
    workers.forEach(TestPeer::close);
    requester.close();
  }

  @Test
  void pageIsFetchedByAnotherWorkerIfOneCannotResolveItsHost() throws Exception {
    HttpServer web =
        HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    web.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().add("Content-Type", "text/plain");
          exchange.sendResponseHeaders(200, 0);
          exchange.close();
        });
    web.start();
    try {
      join(
          scraper(
              host -> {
                throw new UnknownHostException(host);
              }));
      String url = "http://vines.example:%d/".formatted(web.getAddress().getPort());
      JobId id = submit(new WorkType("web-scrape"), "{\"url\":\"" + url + "\"}");
      await()
          .atMost(PATIENCE)
          .until(() -> find(id).attempts().stream().anyMatch(a -> a.end() != null));
      join(scraper(host -> List.of(InetAddress.ofLiteral("127.0.0.1"))));

      Job job = finished(id);
      assertThat(job.status()).isEqualTo(JobStatus.SUCCEEDED);
      assertThat(job.attempts().getFirst().detail()).contains("was not found in DNS");
      assertThat(job.worker()).isEqualTo(workers.getLast().id());
    } finally {
      web.stop(0);
    }
  }

  private static WebScrapeHandler scraper(NameResolver resolver) throws Exception {
    return new WebScrapeHandler(
        Records.with(
            ScrapeConfig.DEFAULT,
            Map.of("allowedTargets", List.of(AllowedTarget.parse("127.0.0.0/8")))),
        resolver,
        SSLContext.getDefault(),
        Set::of,
        true);
  }

  private void join(WorkHandler handler) throws IOException {
    SortedMap<WorkType, Integer> types = new TreeMap<>(Map.of(handler.type(), 1));
    HandlerCatalog catalog = new HandlerCatalog(List.of(handler));
    TestPeer worker =
        TestPeer.of(
            Networks.OWN,
            setup -> setup.worker(Settings.worker(types).config(), Runners.of(catalog, types)));
    workers.add(worker);
    requester.connect(worker);
  }

  private JobId submit(WorkType type, String payload) {
    Submission answer =
        requester.coordination.submit(
            new JobRequest(
                type,
                Content.of(Content.JSON, payload.getBytes(UTF_8)),
                JobOptions.builder().timeout(Duration.ofMinutes(1)).maxAttempts(10).build(),
                "",
                null));
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().id();
  }

  private Job finished(JobId id) {
    await().atMost(PATIENCE).until(() -> find(id).status().isFinal());
    return find(id);
  }

  private Job find(JobId id) {
    return requester.coordination.store().find(id).orElseThrow();
  }
}
