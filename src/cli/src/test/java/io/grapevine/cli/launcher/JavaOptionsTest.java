package io.grapevine.cli.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.libp2p.identity.SecretFile;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts real programs, since only the process itself shows which options it has. */
@Tag("slow")
class JavaOptionsTest {
  @TempDir private Path directory;

  /**
   * Prints its id and its options; when its input has ended, a file of its jar and its arguments.
   */
  public static final class Program {
    /** Called by Java. */
    public static void main(String[] arguments) throws IOException {
      JavaOptions.apply();
      System.out.println(ProcessHandle.current().pid());
      System.out.println(ManagementFactory.getRuntimeMXBean().getInputArguments());
      System.in.readAllBytes();
      try (InputStream file = ClassLoader.getSystemResourceAsStream("release")) {
        System.out.println(new String(requireNonNull(file).readAllBytes(), UTF_8));
      }
      System.out.println(Arrays.toString(arguments));
    }
  }

  @BeforeEach
  void makeJar() throws IOException {
    makeJar("1.9");
  }

  private void makeJar(String version) throws IOException {
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.put(Attributes.Name.MAIN_CLASS, Program.class.getName());

    attributes.putValue("Enable-Native-Access", "ALL-UNNAMED");
    attributes.put(
        Attributes.Name.CLASS_PATH,
        "%s %s %s %s %s"
            .formatted(
                place(Program.class),
                place(JavaOptions.class),
                place(PrivateFiles.class),
                place(SecretFile.class),
                optionsFolder()));
    Path jar = directory.resolve("program.jar");
    try (var out = new JarOutputStream(Files.newOutputStream(jar), manifest)) {
      out.putNextEntry(new JarEntry("release"));
      out.write(version.getBytes(UTF_8));
    }
    // As a reproducible build does.
    Files.setLastModifiedTime(jar, FileTime.fromMillis(0));
  }

  private static URL place(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }

  /** The folder or jar that has the resources, which need not be that of the classes. */
  private static String optionsFolder() {
    String file = String.valueOf(JavaOptions.class.getResource("/io/grapevine/cli/options"));
    return file.substring(0, file.length() - "io/grapevine/cli/options".length());
  }

  private Process start(String... options) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options));
    command.addAll(List.of("-jar", "program.jar", "--name=a b"));
    ProcessBuilder program = new ProcessBuilder(command).directory(directory.toFile());
    program.redirectErrorStream(true);
    program.environment().keySet().removeIf(name -> name.endsWith("JAVA_OPTIONS"));
    program.environment().remove("JAVA_TOOL_OPTIONS");
    return program.start();
  }

  private List<String> run(String... options) throws IOException, InterruptedException {
    Process process = start(options);
    process.getOutputStream().close();
    List<String> lines =
        new String(process.getInputStream().readAllBytes(), UTF_8).lines().toList();
    assertThat(process.waitFor()).as("%s", lines).isZero();
    assertThat(lines).hasSize(4).first().isEqualTo("" + process.pid());
    assertThat(lines.getLast()).isEqualTo("[--name=a b]");
    return lines;
  }

  @Test
  void optionsAreAddedToThoseOfTheOperator() throws Exception {
    assertThat(run("-Xmx100m", "-Dx=y").get(1))
        .contains("-XX:TieredStopAtLevel=1", "-Xmx100m", "-Dx=y");
  }

  @Test
  void heapOfTheOperatorMayBeSmallerThanTheUsualFirstOne() throws Exception {
    assertThat(run("-Xmx50m").get(1)).contains("-XX:TieredStopAtLevel=1", "-Xmx50m");
  }

  @Test
  void optionsOfTheOperatorForCompilersAndCollectorsAreKept() throws Exception {
    assertThat(run("-XX:+UseParallelGC").get(1))
        .contains("-XX:+UseParallelGC", "-XX:TieredStopAtLevel=1")
        .doesNotContain("Serial");
    assertThat(JavaOptions.missing(List.of("-XX:TieredStopAtLevel=4")))
        .contains("-XX:+UseSerialGC")
        .noneMatch(option -> option.contains("Tiered"));
    assertThat(JavaOptions.missing(List.of("-XX:CompileThresholdScaling=2")))
        .noneMatch(option -> option.contains("Threshold=") && option.contains("Tier"));
  }

  @Test
  void serverWithBothCompilersStillGetsTheirTuning() {
    assertThat(JavaOptions.missing(List.of("-XX:TieredStopAtLevel=4")))
        .contains("-XX:Tier3DelayOn=1", "-XX:MaxInlineLevel=6")
        .noneMatch(option -> option.contains("TieredStopAtLevel"));
  }

  @Test
  void diagnosticOptionsAreLeftToAnOperatorWhoUnlocksThem() {
    assertThat(JavaOptions.missing(List.of("-XX:+UnlockDiagnosticVMOptions")))
        .noneMatch(option -> option.matches(".*(Deflation|Cleanup).*"));
  }

  @Test
  void harmlessOptionLeavesOutNoOther() {
    assertThat(JavaOptions.missing(List.of("--enable-native-access=ALL-UNNAMED")))
        .isNotEmpty()
        .isEqualTo(JavaOptions.missing(List.of()));
  }

  @Test
  void processWithADebuggerIsNotReplaced() {
    assertThat(JavaOptions.missing(List.of("-agentlib:jdwp=server=y"))).isEmpty();
  }

  @Test
  void classesAreStoredForTheNextStartOfTheSameJar() throws Exception {
    run();
    assertThat(stored()).hasSize(2);
    List<Path> first = stored();
    run();
    assertThat(stored()).isEqualTo(first);
    makeJar("2.0");
    assertThat(run().get(2)).isEqualTo("2.0");
    assertThat(stored()).hasSize(2).doesNotContainAnyElementsOf(first);
  }

  @Test
  void processGoesOnWhileItsJarIsOverwritten() throws Exception {
    Process process = start();
    try (BufferedReader lines = process.inputReader(UTF_8)) {
      assertThat(lines.readLine()).isEqualTo("" + process.pid());

      Files.writeString(directory.resolve("program.jar"), "the first bytes of another jar");
      process.getOutputStream().close();

      assertThat(lines.lines().skip(1)).containsExactly("1.9", "[--name=a b]");
      assertThat(process.waitFor()).isZero();
    }
  }

  @Test
  void classesInADirectoryThatOthersMayWriteAreNotLoaded() throws Exception {
    Path data = Files.createDirectory(directory.resolve("data"));
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxrwxrwx"));

    assertThat(run().get(1)).doesNotContain("SharedArchiveFile");
  }

  private List<Path> stored() throws IOException {
    try (var files = Files.list(directory.resolve("data"))) {
      return files.sorted().toList();
    }
  }
}
