package io.grapevine.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.machine.AddressFile;
import io.grapevine.job.WorkType;
import io.grapevine.testing.JobSamples;
import io.grapevine.work.SlotTasks;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import java.io.Closeable;
import java.lang.Thread.State;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/** The service without the modules cli, llm and scraper, which these tests do not have. */
@Tag("slow")
class ServiceAloneTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  @Test
  void serviceRunsAJobAndServesItsPageContractAndMeters(@TempDir Path data) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient();
        var service = start(data, "memory")) {
      URI root =
          URI.create(
              "http://127.0.0.1:" + service.getEnvironment().getProperty("local.server.port"));
      HttpRequest job = submission(root, "echo").header("Prefer", "wait=30").build();

      assertThat(http.send(job, BodyHandlers.ofString()).body()).contains("SUCCEEDED", "hello");
      for (String path : new String[] {"/", "/v3/api-docs", "/actuator/prometheus"}) {
        HttpRequest get = HttpRequest.newBuilder(root.resolve(path)).build();
        assertThat(http.send(get, BodyHandlers.discarding()).statusCode()).as(path).isEqualTo(200);
      }
    }
  }

  @Test
  void stoppingServiceKeepsItsAddressAndStoresJobsWhileATaskRuns(@TempDir Path data)
      throws Exception {
    Path key = data.resolve("access.key");
    try (HttpClient http = HttpClient.newHttpClient();
        var service = start(data, "jdbc:sqlite:" + data.resolve("store.db"), HeldTask.class)) {
      HeldTask task = service.getBean(HeldTask.class);
      CoordinationService peer = service.getBean(CoordinationService.class);
      URI root = URI.create(AddressFile.find(key).orElseThrow());
      http.send(submission(root, "held").build(), BodyHandlers.discarding());
      await().atMost(PATIENCE).until(() -> task.started.getCount() == 0);

      Thread stop = Thread.ofPlatform().start(service::close);
      // A peer that has begun to drain announces no work types.
      await()
          .atMost(PATIENCE)
          .until(
              () ->
                  peer.workers().stream().allMatch(it -> it.announcement().workTypes().isEmpty()));

      assertThat(AddressFile.find(key)).contains(root.toString());
      var answer = http.send(submission(root, "echo").build(), BodyHandlers.ofString());
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);

      task.released.countDown();
      assertThat(stop.join(PATIENCE)).isTrue();
      assertThat(AddressFile.find(key)).isEmpty();
    }
  }

  /**
   * At exit, Spring's shutdown hook is the first closer, and the one that stops Python the second.
   */
  @Test
  void secondCloseReturnsOnlyOnceTheServiceHasStopped(@TempDir Path data) throws Exception {
    String bean = "--spring.main.sources=" + SlowStop.class.getName();
    Closeable service = GrapevineService.start(settings(data, "memory", bean), SlotTasks.NONE);
    FutureTask<Boolean> first = closing(service);
    FutureTask<Boolean> second = closing(service);

    Thread.ofPlatform().start(first);
    SlowStop.BEGUN.join();
    Thread closer = Thread.ofPlatform().start(second);
    await().atMost(PATIENCE).until(() -> second.isDone() || closer.getState() == State.WAITING);
    SlowStop.RELEASED.complete(true);

    assertThat(List.of(first.get(), second.get())).containsOnly(true);
  }

  /** Closes the service, and then tells whether its stop had been released. */
  private static FutureTask<Boolean> closing(Closeable service) {
    return new FutureTask<>(
        () -> {
          service.close();
          return SlowStop.RELEASED.isDone();
        });
  }

  static class SlowStop implements DisposableBean {
    static final CompletableFuture<Boolean> BEGUN = new CompletableFuture<>();
    static final CompletableFuture<Boolean> RELEASED = new CompletableFuture<>();

    @Override
    public void destroy() {
      BEGUN.complete(true);
      RELEASED.join();
    }
  }

  static class HeldTask implements WorkHandler {
    final CountDownLatch started = new CountDownLatch(1);
    final CountDownLatch released = new CountDownLatch(1);

    @Override
    public WorkType type() {
      return new WorkType("held");
    }

    @Override
    public WorkResult run(WorkContext job) throws InterruptedException {
      started.countDown();
      released.await();
      return new WorkResult(JobSamples.content("done"));
    }
  }

  private static HttpRequest.Builder submission(URI root, String type) {
    return HttpRequest.newBuilder(root.resolve("/api/v1/jobs"))
        .header("Content-Type", "application/json")
        .POST(BodyPublishers.ofString("{\"type\":\"%s\",\"payload\":\"hello\"}".formatted(type)));
  }

  private static ConfigurableApplicationContext start(Path data, String store, Class<?>... beans) {
    var application = new SpringApplication(GrapevineService.class);
    application.addPrimarySources(List.of(beans));
    return application.run(settings(data, store));
  }

  private static String[] settings(Path data, String store, String... more) {
    Stream<String> usual =
        Stream.of(
            "--server.port=0",
            "--grapevine.access.open=true",
            "--grapevine.access.key-file=" + data.resolve("access.key"),
            "--grapevine.identity.key-file=" + data.resolve("peer.key"),
            "--grapevine.storage.url=" + store,
            "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
            "--grapevine.network.mdns=false");
    return Stream.concat(usual, Stream.of(more)).toArray(String[]::new);
  }
}
