package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.storage.sql.PostgresServer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class LateDatabaseTest {

  @Test
  void startWaitsForItsDatabase(@TempDir Path folder, CapturedOutput log) {
    try (PostgresServer server = PostgresServer.start();
        TestApplications applications = new TestApplications()) {
      String url = server.url("postgres");
      List<String> settings =
          TestApplications.instance(folder, url, "grapevine.storage.url=" + url);
      server.crash();

      var start =
          CompletableFuture.supplyAsync(
              () -> applications.start(settings), Thread.ofPlatform()::start);
      await()
          .atMost(PATIENCE)
          .until(
              () ->
                  start.isDone()
                      || log.getAll().contains("Waiting for the database to become available."));
      assertThat(start).isNotDone();
      server.startAgain();

      assertThat(start).succeedsWithin(PATIENCE);
    }
  }
}
