package io.grapevine.testing;

import static java.util.Objects.requireNonNullElse;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Finds and runs programs of this machine. */
public final class Programs {
  private static final int MAX_MINUTES = 15;

  private Programs() {}

  /**
   * A command for a JVM that needs little processor time: the second compiler costs more than it
   * saves within a minute, and large pages make all code faster where Linux has them.
   *
   * @return a list that the caller may add to
   */
  public static List<String> java(String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xlog:pagesize=off"));
    command.addAll(List.of("-XX:+IgnoreUnrecognizedVMOptions", "-XX:+UseTransparentHugePages"));
    // Without these two, new classes and new code cause full collections.
    command.addAll(List.of("-XX:MetaspaceSize=192m", "-XX:SweeperThreshold=100"));
    // The profile coverage also measures the JVMs that tests start.
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(it -> it.matches("-javaagent:.*jacoco.*"))
        .forEach(command::add);
    command.addAll(List.of(arguments));
    return command;
  }

  /** The first program of this name on the path. */
  public static Optional<Path> onPath(String name) {
    return Arrays.stream(
            requireNonNullElse(System.getenv("PATH"), "").split(File.pathSeparator, -1))
        .map(folder -> Path.of(folder, name))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /**
   * Runs a command to its end, and returns its output and its errors.
   *
   * @throws IllegalStateException with the output, if the command fails or takes over 15 minutes
   */
  public static String run(Path folder, List<String> command) {
    try {
      Path log = Files.createTempFile("grapevine-", ".log");
      Process process =
          new ProcessBuilder(command)
              .directory(folder.toFile())
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      try {
        if (!process.waitFor(MAX_MINUTES, TimeUnit.MINUTES) || process.exitValue() != 0) {
          throw new IllegalStateException(command.getFirst() + " failed: " + Files.readString(log));
        }
        return Files.readString(log);
      } finally {
        process.destroyForcibly();
        Files.delete(log);
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", stopped);
    }
  }
}
