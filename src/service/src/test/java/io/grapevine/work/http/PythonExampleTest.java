package io.grapevine.work.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Progress;
import io.grapevine.job.WorkType;
import io.grapevine.testing.DocumentedCode;
import io.grapevine.testing.Runners;
import io.grapevine.work.Runs;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.HandlerRunner;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** The server in {@code docs/reference/work-types.md} does what the page says. */
@EnabledIf("hasPython")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class PythonExampleTest {
  private static final WorkType WORD_COUNT = new WorkType("word-count");
  private static final WorkType PRINT = new WorkType("print");

  private Process server;
  private BoundedHttpClient client;
  private HandlerRunner runner;

  @BeforeAll
  void serve(@TempDir Path directory) throws Exception {
    Path program = directory.resolve("work.py");
    Files.writeString(
        program, DocumentedCode.firstBlock(Path.of("docs/reference/work-types.md"), "python"));
    server =
        new ProcessBuilder("python3", program.toString(), "0")
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    BufferedReader printed = server.inputReader();
    client = new BoundedHttpClient(SSLContext.getDefault(), Duration.ofSeconds(5), 8);
    runner =
        Runners.of(
            new HandlerCatalog(
                List.of(
                    handler(WORD_COUNT, printed.readLine()), handler(PRINT, printed.readLine()))),
            Map.of(WORD_COUNT, 4, PRINT, 4));
  }

  static boolean hasPython() throws InterruptedException {
    try {
      return new ProcessBuilder("python3", "--version").start().waitFor() == 0;
    } catch (IOException missing) {
      return false;
    }
  }

  private HttpForwardHandler handler(WorkType type, String url) throws Exception {
    HttpEndpoint endpoint =
        new HttpEndpoint(type, HttpUrl.parse(url), Map.of(), "", "true", true, "1", 4);
    return new HttpForwardHandler(endpoint, client, new EndpointSlots(endpoint, client));
  }

  @AfterAll
  void stop() {
    runner.close();
    client.close();
    server.destroy();
  }

  private Runs start(int number, WorkType type, String payload) {
    Runs heard = new Runs();
    runner.start(
        new StartRun(
            Runs.assignment(number),
            type,
            Runs.json(payload),
            Duration.ofMinutes(1),
            null,
            1,
            Map.of(),
            List.of(),
            false),
        heard);
    return heard;
  }

  @Test
  void slowFunctionReportsItsProgress() throws Exception {
    Runs heard = start(1, WORD_COUNT, "\"one two three\"");
    assertThat(heard.awaitDone().result()).isEqualTo(Runs.json("{\"words\": 3}"));
    assertThat(heard.progress()).contains(new Progress(33, "word 1 of 3"));
  }

  @Test
  void invalidInputFailsTheJob() throws Exception {
    Failure failure = start(2, PRINT, "\"\"").awaitFailure();
    assertThat(failure.code()).isEqualTo(FailureCode.INPUT_REJECTED);
    assertThat(failure.detail()).isEqualTo("the page is empty");
  }

  @Test
  void otherFailureIsRetried() throws Exception {
    Failure failure = start(3, PRINT, "\"text\"").awaitFailure();
    assertThat(failure.retryable()).isTrue();
    assertThat(failure.detail()).contains("the printer is out of paper");
  }

  @Test
  void cancelledRunIsRemoved() throws Exception {
    Runs heard = start(4, WORD_COUNT, "\"" + "word ".repeat(1_000) + "\"");
    runner.stop(Runs.assignment(4));
    assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.CANCELLED);
  }
}
