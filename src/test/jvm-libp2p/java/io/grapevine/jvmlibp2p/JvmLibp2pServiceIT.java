package io.grapevine.jvmlibp2p;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The packaged service on jvm-libp2p, beside two peers on the own stack. */
@Tag("slow")
class JvmLibp2pServiceIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String ON_LIBRARY = "--grapevine.network.stack=jvm-libp2p";
  private static final String SLOW = "{\"delay\":\"PT5S\"}";

  /** Longer than a Yamux window, so that flow control between the stacks is needed. */
  private static final String TEXT = "x".repeat(600_000);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  @Test
  void jobsGoInBothDirectionsAndSurviveKilledWorkers() throws IOException {
    try (var library = new PackagedPeer(folder.resolve("library"));
        var first = new PackagedPeer(folder.resolve("first"));
        var second = new PackagedPeer(folder.resolve("second"))) {
      // Only the peer on the library dials, and each stack gives its jobs to the other one.
      first.sendJobsTo(library);
      second.sendJobsTo(library);
      library.sendJobsTo(first, second);
      first.start();
      second.start();
      library.start(
          ON_LIBRARY, "--grapevine.network.bootstrap=" + first.address() + "," + second.address());
      for (PackagedPeer peer : List.of(first, second, library)) {
        peer.awaitReady();
      }
      assertThat(echo(first)).isEqualTo(library.id());
      assertThat(echo(second)).isEqualTo(library.id());
      assertThat(echo(library)).isIn(first.id(), second.id());

      String job = library.submit(SLOW);
      boolean isAtFirst = worker(awaitStatus(library, job, "RUNNING")).equals(first.id());
      PackagedPeer victim = isAtFirst ? first : second;
      PackagedPeer survivor = isAtFirst ? second : first;
      victim.kill();
      assertThat(workers(awaitStatus(library, job, "SUCCEEDED")))
          .containsExactly(victim.id(), survivor.id());

      // The restarted peer has no address of any other, so the library must dial it again.
      victim.restart();
      victim.awaitReady();
      assertThat(echo(victim)).isEqualTo(library.id());

      job = survivor.submit(SLOW);
      JsonNode _ = awaitStatus(survivor, job, "RUNNING");
      library.kill();
      library.restart();
      library.awaitReady();
      assertThat(workers(awaitStatus(survivor, job, "SUCCEEDED")))
          .hasSizeGreaterThan(1)
          .containsOnly(library.id());
    }
  }

  @Test
  void startNamesAllSettingsThatTheAdapterCannotHonour() throws IOException {
    try (var library = new PackagedPeer(folder)) {
      library.start(
          ON_LIBRARY,
          "--grapevine.network.access.denied-networks=10.0.0.0/8",
          "--grapevine.network.bootstrap=/ip4/127.0.0.1/tcp/4001");

      assertThatThrownBy(library::awaitReady)
          .hasMessageContainingAll(
              "cannot run on jvm-libp2p", "does not filter connections", "Append /p2p/");
    }
  }

  /** Runs a job with a large payload, and returns the id of its worker. */
  private static String echo(PackagedPeer requester) {
    String job = requester.submit("{\"text\":\"%s\"}".formatted(TEXT));
    JsonNode finished = awaitStatus(requester, job, "SUCCEEDED");
    assertThat(requester.get(job + "/result").path("text").asString()).isEqualTo(TEXT);
    return worker(finished);
  }

  private static JsonNode awaitStatus(PackagedPeer requester, String job, String status) {
    return await()
        .atMost(LIMIT)
        .until(() -> requester.get(job), now -> now.path("status").asString().equals(status));
  }

  private static String worker(JsonNode job) {
    return workers(job).getLast();
  }

  private static List<String> workers(JsonNode job) {
    return job.path("attempts")
        .valueStream()
        .map(attempt -> attempt.path("worker").asString())
        .toList();
  }
}
