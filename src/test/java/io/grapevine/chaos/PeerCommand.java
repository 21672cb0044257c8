package io.grapevine.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The command that starts a {@link ChaosPeer}. All peers share an archive of loaded classes, which
 * nearly halves the cost of each start. Java archives classes from jars only, so the classes of the
 * service are packed into one.
 */
final class PeerCommand {
  private static final Path FOLDER = Path.of("target", "chaos-peer").toAbsolutePath();
  private static final Path JAR = FOLDER.resolve("peer.jar");
  private static final Path ARCHIVE = FOLDER.resolve("peer.jsa");
  private static final Duration ARCHIVING_MAX = Duration.ofMinutes(3);

  private PeerCommand() {}

  /** Renews jar and archive if a class has changed. For one cluster at a time. */
  static void prepare() throws IOException {
    Files.createDirectories(FOLDER);
    Map<String, Path> entries = new TreeMap<>();
    collect(Path.of("target", "classes"), "", entries);
    collect(Path.of("target", "test-classes"), "io/grapevine/chaos", entries);
    // Bean definitions that the build has generated lack the work type of these tests.
    entries.keySet().removeIf(name -> name.isEmpty() || name.matches(".*__.*[.]class"));
    long archived = ARCHIVE.toFile().lastModified();
    if (entries.values().stream().anyMatch(file -> file.toFile().lastModified() > archived)) {
      pack(entries);
      archive();
    }
  }

  /** The command for one peer. It works after {@link #prepare}. */
  static ProcessBuilder of(Path directory, List<String> properties) {
    return java(List.of("-XX:SharedArchiveFile=" + ARCHIVE), directory, properties);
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

  /** Runs a peer that exits as soon as it has its beans. */
  private static void archive() throws IOException {
    Files.deleteIfExists(ARCHIVE);
    Path home = Files.createTempDirectory(FOLDER, "run-");
    Path log = home.resolve("log");
    List<String> options =
        List.of("-XX:ArchiveClassesAtExit=" + ARCHIVE, "-Dspring.context.exit=onRefresh");
    Process peer =
        java(options, home, List.of("--server.port=0", "--grapevine.network.mdns=false"))
            .directory(home.toFile())
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(peer.onExit()).as("see %s", log).succeedsWithin(ARCHIVING_MAX);
      assertThat(peer.exitValue()).as("see %s", log).isZero();
    } finally {
      peer.destroyForcibly();
    }
  }

  private static ProcessBuilder java(
      List<String> options, Path directory, List<String> properties) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xms96m", "-Xmx192m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    // Without these two, new classes and new code cause full collections.
    command.addAll(List.of("-XX:MetaspaceSize=192m", "-XX:SweeperThreshold=100"));
    command.add("-Xlog:cds*=off");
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
