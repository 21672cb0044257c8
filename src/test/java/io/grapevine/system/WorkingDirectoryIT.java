package io.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.GrapevineApplication;
import io.grapevine.testing.Programs;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A peer that starts in a directory where an attacker has left files. That takes a process. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "files have no modes there")
@Tag("nightly")
class WorkingDirectoryIT {
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final String OPEN = "grapevine.access.open: true";

  @TempDir private Path directory;
  private final List<Process> processes = new ArrayList<>();

  @AfterEach
  void stop() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  void plantedFilesHaveNoEffect() throws Exception {
    for (String name :
        List.of(
            "application.yaml",
            "application.properties",
            "application-default.yaml",
            "config/application.yaml",
            "config/more/application.yaml")) {
      write(name, OPEN);
    }
    write("logback.xml", "<configuration/>");
    write("public/planted.js", "");
    write("own.yaml", "grapevine.name: chosen");

    Process peer =
        start(
            "peer.log",
            "--spring.config.import=own.yaml",
            "--server.port=0",
            "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
            "--grapevine.network.mdns=false");
    await().atMost(PATIENCE).until(() -> !peer.isAlive() || read("peer.log").contains("Try "));

    assertThat(read("peer.log"))
        .contains("chosen is ready", "config/application.yaml in the working directory is ignored");
    String key = read("data/access.key").strip();
    assertThat(read("peer.log")).doesNotContain(key);
    assertThat(status("/api/v1/jobs", "any")).isEqualTo(401);
    assertThat(status("/planted.js", key)).isEqualTo(404);
    assertThat(start("command.log", "doctor").onExit()).succeedsWithin(PATIENCE);
    assertThat(read("command.log")).contains("OK ");
  }

  @Test
  void variantOfTheNamedFileThatOthersMayWriteStopsTheStart() throws Exception {
    write("own.yaml", "server.port: 0");
    Files.setPosixFilePermissions(
        write("own-default.yaml", OPEN), PosixFilePermissions.fromString("rw-rw-rw-"));

    assertThat(start("peer.log", "--spring.config.import=own.yaml").onExit())
        .succeedsWithin(PATIENCE);

    assertThat(read("peer.log"))
        .contains("Other users may write to", "own-default.yaml")
        .doesNotContain("\tat ");
  }

  private int status(String path, String key) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(read("data/address") + path))
            .header("Authorization", "Bearer " + key)
            .timeout(PATIENCE)
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request, BodyHandlers.discarding()).statusCode();
    }
  }

  private Process start(String log, String... arguments) throws IOException {
    // An empty entry would be the working directory.
    String classes =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .map(entry -> Path.of(entry).toAbsolutePath().toString())
            .collect(Collectors.joining(File.pathSeparator));
    List<String> command = Programs.java("-cp", classes);
    // As in a container whose user has only a number.
    command.add("-Duser.name=?");
    command.add(GrapevineApplication.class.getName());
    command.addAll(List.of(arguments));
    processes.add(
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(log).toFile())
            .start());
    return processes.getLast();
  }

  private Path write(String name, String text) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  private String read(String name) throws IOException {
    return Files.readString(directory.resolve(name));
  }
}
