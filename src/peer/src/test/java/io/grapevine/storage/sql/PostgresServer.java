package io.grapevine.storage.sql;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.testing.Ports;
import io.grapevine.testing.Programs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;

/**
 * A PostgreSQL server with its own data, which a test can crash, freeze and start again at the same
 * port. It is the installed one. Without one, or with {@code -Dpostgres.image=NAME}, it runs in a
 * container.
 */
public final class PostgresServer implements AutoCloseable {
  private static final String IMAGE_PROPERTY = "postgres.image";
  private static final int CONTAINER_PORT = 5432;
  private static final Optional<Path> INSTALLED =
      System.getProperty(IMAGE_PROPERTY) == null ? findPrograms() : Optional.empty();

  private final @Nullable GenericContainer<?> container;
  private final int port;
  private final String data;

  private PostgresServer() {
    container = INSTALLED.isPresent() ? null : startContainer();
    port = container == null ? Ports.reserve() : container.getMappedPort(CONTAINER_PORT);
    data = shell("mktemp -d").strip();
  }

  /** Starts a server with an empty database; skips the test where there can be none. */
  public static PostgresServer start() {
    assumeAvailable();
    PostgresServer server = new PostgresServer();
    server.inData(
        """
        initdb -D . -U postgres -A trust -E UTF-8 --no-locale --no-sync
        echo 'host all stranger all scram-sha-256' >pg_hba.conf
        echo 'host all all all trust' >>pg_hba.conf
        echo 'fsync = off # Tests crash the server, never the machine.' >>postgresql.conf
        """);
    server.startAgain();
    return server;
  }

  static void assumeAvailable() {
    assumeTrue(
        INSTALLED.isEmpty() || !"?".equals(System.getProperty("user.name")),
        "PostgreSQL does not start for a user that has only a number");
    assumeTrue(
        INSTALLED.isPresent() || DockerClientFactory.instance().isDockerAvailable(),
        "PostgreSQL is not installed, and no Docker engine answers");
  }

  /** Where it listens on loopback. */
  public int port() {
    return port;
  }

  /** The address of one of its databases, for a user that needs no password. */
  public String url(String database) {
    return "jdbc:postgresql://127.0.0.1:%d/%s?user=postgres".formatted(port, database);
  }

  /** The address of a database with a wrong password. */
  String strangersUrl(String database) {
    return "jdbc:postgresql://127.0.0.1:%d/%s?user=stranger&password=wrong"
        .formatted(port, database);
  }

  /** Starts it with what it has committed, and waits until it accepts connections. */
  public void startAgain() {
    String address = container == null ? "-h 127.0.0.1 -p " + port : "-h 0.0.0.0";
    inData(
        "pg_ctl -D . -l log -o '-c unix_socket_directories= " + address + "' start || ! cat log");
  }

  /** Ends all of it at once, so that it has to recover when it starts again. */
  public void crash() {
    inData("[ ! -e postmaster.pid ] || pg_ctl -D . -m immediate stop");
  }

  /** Stops all its processes without ending them: connections stay open, nothing answers. */
  public void freeze() {
    signal("STOP");
  }

  /** Resumes the frozen processes. */
  public void thaw() {
    signal("CONT");
  }

  /** Stops it, and deletes its data. */
  @Override
  public void close() {
    if (container == null) {
      thaw();
      crash();
      shell("rm -rf '" + data + "'");
    } else {
      container.stop();
    }
  }

  private void signal(String signal) {
    inData(
        """
        [ -e postmaster.pid ] || exit 0
        read server <postmaster.pid
        kill -%1$s $server
        pkill -%1$s -P $server
        """
            .formatted(signal));
  }

  private void inData(String script) {
    shell("cd '" + data + "'\n" + script);
  }

  /** Runs a script where the server runs, and never as root, which PostgreSQL refuses. */
  private String shell(String script) {
    if (container != null) {
      try {
        var result = container.execInContainer("sh", "-ec", script);
        if (result.getExitCode() != 0) {
          throw new IllegalStateException(script + " failed: " + result);
        }
        return result.getStdout();
      } catch (IOException | InterruptedException failed) {
        throw new IllegalStateException(script + " failed", failed);
      }
    }
    List<String> command = new ArrayList<>();
    if ("root".equals(System.getProperty("user.name"))) {
      command.addAll(
          List.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--reset-env"));
    }
    command.addAll(List.of("sh", "-ec", "PATH='" + INSTALLED.orElseThrow() + "':$PATH\n" + script));
    return Programs.run(Path.of("/"), command);
  }

  /** Debian keeps the server's programs off the path. */
  private static Optional<Path> findPrograms() {
    return Stream.ofNullable(new File("/usr/lib/postgresql").listFiles())
        .flatMap(Arrays::stream)
        .map(version -> version.toPath().resolve("bin/initdb"))
        .filter(Files::isExecutable)
        .max(Comparator.naturalOrder())
        .or(() -> Programs.onPath("initdb"))
        .map(Path::getParent);
  }

  /** The container outlives its server, so that the port stays the same after a crash. */
  private static GenericContainer<?> startContainer() {
    var container =
        new GenericContainer<>(System.getProperty(IMAGE_PROPERTY, "postgres:17-alpine"));
    container
        .withCreateContainerCmdModifier(
            create -> create.withUser("postgres").withEntrypoint("sleep"))
        .withCommand("1d")
        .withExposedPorts(CONTAINER_PORT)
        .waitingFor(Wait.forSuccessfulCommand("true"))
        .start();
    return container;
  }
}
