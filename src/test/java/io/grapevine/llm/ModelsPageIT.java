package io.grapevine.llm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.grapevine.browser.PageFixture;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.llm.api.UsageStore;
import io.grapevine.llm.worker.Model;
import io.grapevine.starter.Peer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What language models add to the web UI, in a real browser. */
class ModelsPageIT extends PageFixture {
  private static HttpServer server;

  /** The gpu-box has a model. */
  @BeforeAll
  static void startGpuBox() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    String token = "data: {\"choices\":[{\"delta\":{\"content\":\"%s\"}}]}\n\n";
    serve("/v1/models", 200, Content.JSON, "{\"data\":[{\"id\":\"tiny\"}]}", "");
    serve(
        "/v1/chat/completions",
        200,
        "text/event-stream",
        token.formatted("Prune **in") + token.formatted(" winter**"),
        token.formatted(", not in May.") + "data: [DONE]\n\n");
    server.start();
    String url = "http://127.0.0.1:" + server.getAddress().getPort();
    start("gpu-box", 0, "requester,worker", "--grapevine.inference.servers=" + url);
    await()
        .atMost(PATIENCE)
        .until(
            () ->
                laptop().coordination().workers().stream()
                    .anyMatch(known -> !Model.allOf(known.announcement()).isEmpty()));
  }

  @AfterAll
  static void stopServer() {
    if (server != null) {
      server.stop(0);
    }
  }

  @Test
  void modelsPageShowsMemoryAndTokens() {
    UsageStore.Use use = new UsageStore.Use("ci", "tiny", "gpu-box", 1, 987, 654);
    peer("laptop").getBean(UsageStore.class).add(LocalDate.now(ZoneOffset.UTC), use);

    browser.open(page("laptop") + "#/models?days=7");

    browser.see("987");
    await()
        .atMost(PATIENCE)
        .until(() -> browser.textOf("table").matches("(?s).*tiny\\s+[0-9.]+\\s[MG]B.*"));
    browser.see("allow-pull");
    browser.click("Jobs");
    browser.see("New job");
    assertThat(browser.textOf("nav")).contains("Models");
  }

  @Test
  void modelAnswerIsShownAsItIsWritten() {
    gate = new CountDownLatch(1);
    openForm("inference");

    browser.click("Run live");

    browser.see("Prune in winter");
    browser.see("gpu-box is writing");
    gate.countDown();
    browser.see("gpu-box wrote");
    browser.see("Prune in winter, not in May.");
    openLiveJob();
    browser.see("Hello!");
    assertThat(shownJob().payload().bytes().array()).asString(UTF_8).contains("\"stream\":true");
  }

  private static void openForm(String type) {
    browser.open("about:blank");
    browser.open(page("laptop") + "#/new?type=" + type);
    browser.see("Work type");
  }

  private static void openLiveJob() {
    browser.open(browser.script("return document.querySelector('form a').href"));
  }

  private static JobSpec shownJob() {
    JobId id = JobId.parse(browser.address().replaceFirst(".*/", "")).orElseThrow();
    return laptop().coordination().store().find(id).orElseThrow().spec();
  }

  private static Peer laptop() {
    return peer("laptop").getBean(Peer.class);
  }

  /** Answers with the beginning at once, and with the rest when the gate is open. */
  private static void serve(String path, int status, String type, String beginning, String rest) {
    server.createContext(
        path,
        exchange -> {
          try (exchange) {
            exchange.getRequestBody().readAllBytes();
            exchange.getResponseHeaders().set("Content-Type", type);
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(beginning.getBytes(UTF_8));
            exchange.getResponseBody().flush();
            if (!rest.isEmpty()) {
              gate.await();
              exchange.getResponseBody().write(rest.getBytes(UTF_8));
            }
          } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
          }
        });
  }
}
