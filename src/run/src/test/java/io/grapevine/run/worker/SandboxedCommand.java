package io.grapevine.run.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.run.sandbox.Sandbox;
import io.grapevine.run.sandbox.SandboxLevel;
import io.grapevine.run.sandbox.SandboxLevels;
import io.grapevine.run.supervisor.LinuxSupervisor;
import io.grapevine.run.supervisor.Processes;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.ReadablePaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** A shell script that runs at one level, without a peer. Closing it ends its processes. */
public final class SandboxedCommand implements AutoCloseable {
  public static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final Map<SandboxLevel, Optional<String>> FAULTS = new ConcurrentHashMap<>();

  public final LinuxSupervisor supervisor;
  public final Processes processes;

  /** The directories below {@code run} are created, or used as an earlier command has left them. */
  public SandboxedCommand(
      SandboxLevel level, Path run, Optional<String> path, ReadablePaths readable, String script)
      throws IOException {
    this(level, run, path, readable, payload(script));
  }

  /** Why a level does not work on this machine; empty if it does. */
  static Optional<String> fault(SandboxLevel level) {
    return FAULTS.computeIfAbsent(level, SandboxLevels.ofThisMachine(false)::fault);
  }

  public static ObjectNode payload(String script) {
    ObjectNode payload = JsonMapper.shared().createObjectNode();
    payload.putArray("command").add("sh").add("-c").add(script);
    payload.putObject("env").put("JAVA_HOME", System.getProperty("java.home"));
    return payload;
  }

  public SandboxedCommand(
      SandboxLevel level, Path run, Optional<String> path, ReadablePaths readable, JsonNode payload)
      throws IOException {
    Optional<String> fault = fault(level);
    assumeTrue(
        fault.isEmpty(), () -> "the level " + level + " does not work: " + fault.orElseThrow());
    long mark = Supervisor.newMark();
    Sandbox.Layout layout = layout(Supervisor.nameOf(mark), run, path, readable);
    Sandbox.Entrance entrance = level.sandbox().prepare(layout);
    supervisor = new LinuxSupervisor(layout.attempt(), mark, 0);

    supervisor.start(
        Launches.inSandbox(RunPayload.of(payload), OptionalInt.empty(), List.of(), entrance));
    processes = supervisor.processes();
    supervisor.release();
  }

  public static Sandbox.Layout layout(
      String name, Path run, Optional<String> path, ReadablePaths readable) throws IOException {
    return new Sandbox.Layout(
        name,
        Files.createTempDirectory(Files.createDirectories(run), "attempt"),
        Files.createDirectories(run.resolve("project")),
        path,
        Files.createDirectories(run.resolve("home")),
        Files.createDirectories(run.resolve("tmp")),
        readable,
        List.of());
  }

  public int exitStatus() {
    return await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(5))
        .until(supervisor::status, OptionalInt::isPresent)
        .orElseThrow();
  }

  /** Waits until the command has succeeded, and returns what it has printed. */
  public String output() throws IOException {
    int status = exitStatus();
    processes.end(PATIENCE);
    String output = Files.readString(supervisor.stdout());
    assertThat(status).as(output + Files.readString(supervisor.stderr())).isZero();
    return output;
  }

  public void awaitOutput(String text) {
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(5))
        .until(() -> Files.readString(supervisor.stdout()).contains(text));
  }

  @Override
  public void close() {
    supervisor.end(Duration.ZERO);
    supervisor.dispose();
  }
}
