package io.grapevine.packaging;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.testing.PackagedJar;
import io.grapevine.testing.Programs;
import java.io.IOException;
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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts the executable jar, whose nested jars need Spring Boot's class loader. */
class PackagedJarIT {
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final Pattern SERVICE = Pattern.compile("(http://\\S+)/api/v1/jobs");

  @TempDir private Path directory;
  private final List<Process> processes = new ArrayList<>();

  @AfterEach
  void stop() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  /** A job needs the store, the handshake between peers, and signatures. */
  @Test
  void peersFromTheJarRunAJob() throws Exception {
    Process peers = start("-Dspring.profiles.active=local");
    await().atMost(PATIENCE).until(() -> !peers.isAlive() || SERVICE.matcher(log()).find());
    Matcher service = SERVICE.matcher(log());
    assertThat(service.find()).as(log()).isTrue();

    HttpRequest job =
        HttpRequest.newBuilder(URI.create(service.group()))
            .header("Content-Type", "application/json")
            .header("Prefer", "wait=50")
            .timeout(PATIENCE)
            .POST(BodyPublishers.ofString("{\"type\":\"echo\",\"payload\":\"hello\"}"))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      assertThat(client.send(job, BodyHandlers.ofString()).body())
          .contains("\"status\":\"SUCCEEDED\"", "\"json\":\"hello\"");
    }
  }

  @Test
  void startOnAnotherPlatformSaysWhatToDo() throws Exception {
    Process peer = start("-Dorg.sqlite.osinfo.architecture=sparc");

    assertThat(peer.waitFor(PATIENCE)).as(log()).isTrue();
    assertThat(peer.exitValue()).isNotZero();
    assertThat(log()).contains("no SQLite library for", "sparc", "org.sqlite.lib.path");
  }

  private Process start(String... options) throws IOException {
    List<String> command = Programs.java(options);
    command.addAll(List.of("-jar", PackagedJar.path().toString()));
    command.addAll(
        List.of(
            "--server.port=0",
            "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
            "--grapevine.network.mdns=false"));
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile())
            .start();
    processes.add(process);
    return process;
  }

  private String log() throws IOException {
    return new String(Files.readAllBytes(directory.resolve("log")), ISO_8859_1);
  }
}
