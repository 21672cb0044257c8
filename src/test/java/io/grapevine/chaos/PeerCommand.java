package io.grapevine.chaos;

import io.grapevine.testing.Programs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The command that starts a {@link ChaosPeer}. All peers share an AOT cache, which halves the cost
 * of each start. Java caches classes from jars only, so the classes of the service are packed into
 * one.
 */
final class PeerCommand {
  private static final Path FOLDER = Path.of("target", "chaos-peer").toAbsolutePath();
  private static final Path JAR = FOLDER.resolve("peer.jar");
  private static final Path CACHE = FOLDER.resolve("peer.aot");

  private PeerCommand() {}

  /** Renews jar and cache if a class has changed. For one cluster at a time. */
  static void prepare() throws IOException {
    Files.createDirectories(FOLDER);
    Map<String, Path> entries = new TreeMap<>();
    collect(Path.of("target", "classes"), "", entries);
    collect(Path.of("target", "test-classes"), "io/grapevine/chaos", entries);
    entries.remove("");
    long cached = CACHE.toFile().lastModified();
    if (entries.values().stream().anyMatch(file -> file.toFile().lastModified() > cached)) {
      pack(entries);
      train();
    }
  }

  /** The command for one peer. It works after {@link #prepare}. */
  static ProcessBuilder of(Path directory, List<String> properties) {
    return java(List.of("-XX:AOTCache=" + CACHE), directory, properties);
  }

  private static void collect(Path root, String folder, Map<String, Path> entries)
      throws IOException {
    try (Stream<Path> files = Files.walk(root.resolve(folder))) {
      files.forEach(file -> entries.put(root.toUri().relativize(file.toUri()).getPath(), file));
    }
  }

  private static void pack(Map<String, Path> entries) throws IOException {
    try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(JAR))) {
      for (Map.Entry<String, Path> entry : entries.entrySet()) {
        jar.putNextEntry(new JarEntry(entry.getKey()));
        if (Files.isRegularFile(entry.getValue())) {
          Files.copy(entry.getValue(), jar);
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
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> entry.endsWith(".jar"))
        .collect(Collectors.joining(File.pathSeparator, JAR + File.pathSeparator, ""));
  }
}
