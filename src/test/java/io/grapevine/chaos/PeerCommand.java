package io.grapevine.chaos;

import io.grapevine.testing.Programs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The command that starts a {@link ChaosPeer}. All peers share an AOT cache, which halves the cost
 * of each start. Java caches classes from jars only, so each folder of the class path is packed
 * into one.
 */
final class PeerCommand {
  private static final Path FOLDER = Path.of("target", "chaos-peer").toAbsolutePath();
  private static final Path CACHE = FOLDER.resolve("peer.aot");

  private PeerCommand() {}

  /** Renews the jars and the cache if a class has changed. For one cluster at a time. */
  static void prepare() throws IOException {
    Files.createDirectories(FOLDER);
    long cached = CACHE.toFile().lastModified();
    for (Path entry : testClassPath()) {
      if (walk(entry).stream().anyMatch(file -> file.toFile().lastModified() > cached)) {
        for (Path folder : testClassPath().stream().filter(Files::isDirectory).toList()) {
          pack(folder);
        }
        train();
        return;
      }
    }
  }

  /** The command for one peer. It works after {@link #prepare}. */
  static ProcessBuilder of(Path directory, List<String> properties) {
    return java(List.of("-XX:AOTCache=" + CACHE), directory, properties);
  }

  private static List<Path> walk(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files.sorted().toList();
    }
  }

  private static void pack(Path folder) throws IOException {
    try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(jarOf(folder)))) {
      for (Path file : walk(folder)) {
        if (!file.equals(folder)) {
          jar.putNextEntry(new JarEntry(folder.toUri().relativize(file.toUri()).getPath()));
        }
        if (Files.isRegularFile(file)) {
          Files.copy(file, jar);
        }
      }
    }
  }

  /** Runs a peer that does one job and exits. */
  private static void train() throws IOException {
    Files.deleteIfExists(CACHE);
    Path home = Files.createTempDirectory(FOLDER, "run-");
    // With recorded profiles, a peer spends twice the processor time on each of its first jobs.
    List<String> options =
        List.of(
            "-XX:AOTCacheOutput=" + CACHE,
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:-AOTRecordTraining",
            "-D" + ChaosPeer.TRAINING + "=true");
    List<String> properties =
        List.of(
            "--server.port=0", "--grapevine.access.open=true", "--grapevine.network.mdns=false");
    Programs.run(home, java(options, home, properties).command());
  }

  private static ProcessBuilder java(
      List<String> options, Path directory, List<String> properties) {
    List<String> command = Programs.java("-Xms96m", "-Xmx192m", "-Xlog:aot=off");
    command.addAll(options);
    command.addAll(List.of("--enable-native-access=ALL-UNNAMED", "-cp", classPath()));
    command.addAll(List.of(ChaosPeer.class.getName(), directory.toString()));
    command.addAll(properties);
    return new ProcessBuilder(command).redirectErrorStream(true);
  }

  private static String classPath() {
    return testClassPath().stream()
        .map(entry -> jarOf(entry).toString())
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static Path jarOf(Path entry) {
    return Files.isDirectory(entry)
        ? FOLDER.resolve(testClassPath().indexOf(entry) + ".jar")
        : entry;
  }

  private static List<Path> testClassPath() {
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> !entry.isEmpty())
        .map(Path::of)
        .filter(Files::exists)
        .toList();
  }
}
