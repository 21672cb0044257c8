package io.grapevine.cli.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.machine.AddressFile;
import io.grapevine.coordination.machine.PrivateFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.management.ManagementFactory;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Gives a peer that was started by {@code java -jar} the options that suit it. Java's defaults are
 * slow to warm up on few cores, and keep much memory. A jar cannot name such options, so the
 * process replaces itself with the same program and the options (POSIX {@code execv}). It keeps its
 * id, and whatever watches it notices nothing. It then runs from a copy of the jar, so the jar may
 * be replaced.
 */
public final class JavaOptions {
  /**
   * With the compiler C1 alone a peer is quick from its first job, and smaller. The optimising
   * compiler C2 pays for itself after some 20 000 jobs, so the image uses both, and so does a
   * server whose operator gives level 4. See docs/develop/benchmarks.md.
   */
  private static final String FIRST_COMPILER_ONLY = "-XX:TieredStopAtLevel=1";

  /** Options that decide the same matter. If the operator has set one, the others are left out. */
  private static final List<Pattern> MATTERS =
      Stream.of(
              "-XX:[+-]Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)GC|-XX:\\+AggressiveHeap",
              "-XX:[+-]?(Tiered|CompilationMode).*|-Xint|-Xcomp",
              "-XX:(Tier\\d|CompileThreshold).*",
              "-XX:(FreqInlineSize|InlineSmallCode|MaxInlineLevel).*",
              // Java does not start with a first heap that is larger than the operator's limit.
              "-Xm[sxn].*|-XX:(Max|Min|Initial)(HeapSize|RAM).*",
              "-XX:(Max)?MetaspaceSize.*",
              "-XX:SweeperThreshold.*",
              "-XX:TrimNativeHeap.*|-Xlog:trimnative.*",
              // Diagnostic options must follow the one that unlocks them.
              "-XX:[+-]?(UnlockDiagnostic|AsyncDeflation|ServiceThread).*")
          .map(Pattern::compile)
          .toList();

  /** Options with which Java cannot store its classes, or stores them elsewhere. */
  private static final Pattern OWN_CLASSES =
      Pattern.compile(
          "-XX:[+-]?(AOT|SharedArchive|ArchiveClasses).*|-Xshare.*|-javaagent.*|--(patch|upgrade|limit)-module.*");

  /** A debugger or a monitor has opened its port already, and could not open it again. */
  private static final Pattern ATTACHED =
      Pattern.compile("-agent.*|-Xrun.*|-Dcom\\.sun\\.management.*");

  /** Where a peer has its data, unless it is configured otherwise. */
  private static final Path DATA = Path.of("data");

  private JavaOptions() {}

  /**
   * Starts this process anew with each option that the operator has not set. Returns if none is
   * missing, or if the system does not allow it: then the peer runs as it is.
   */
  public static void apply() {
    ProcessHandle.Info self = ProcessHandle.current().info();
    List<String> given = new ArrayList<>(List.of(self.arguments().orElse(new String[0])));
    int jar = given.indexOf("-jar");
    if (jar < 0 || self.command().isEmpty()) {
      return;
    }
    // With those from files and from variables such as JAVA_TOOL_OPTIONS.
    List<String> chosen = ManagementFactory.getRuntimeMXBean().getInputArguments();
    List<String> missing = missing(chosen);
    if (!missing.isEmpty()) {
      List<String> command = new ArrayList<>();
      command.add(self.command().get());
      // A later Java may lack a diagnostic option. This one has checked those of the operator.
      command.add("-XX:+IgnoreUnrecognizedVMOptions");
      command.addAll(missing);
      // The operator's own archive of classes fits the given jar only.
      Optional<Path> copy =
          has(chosen, OWN_CLASSES) ? Optional.empty() : copyOf(Path.of(given.get(jar + 1)));
      if (copy.isPresent()) {
        given.set(jar + 1, copy.get().toString());
        // At its first end, the process stores its classes, which saves a third of each start.
        command.add("-XX:SharedArchiveFile=" + copy.get() + ".jsa");
        command.addAll(List.of("-XX:+AutoCreateSharedArchive", "-Xlog:cds*=off"));
      }
      command.addAll(given);
      execute(command);
    }
  }

  /** The options to add to those that Java was started with. */
  static List<String> missing(List<String> chosen) {
    if (has(chosen, ATTACHED)) {
      return List.of();
    }
    List<String> missing = new ArrayList<>(options());
    missing.add(FIRST_COMPILER_ONLY);
    missing.removeAll(chosen);
    MATTERS.stream()
        .filter(matter -> has(chosen, matter))
        .forEach(matter -> missing.removeIf(matter.asMatchPredicate()));
    return missing;
  }

  private static boolean has(List<String> options, Pattern kind) {
    return options.stream().anyMatch(kind.asMatchPredicate());
  }

  /**
   * The peer's own copy of a jar. Java reads classes as it needs them, and hangs or crashes when a
   * new version is written into the file. Java runs the copy, so it must not be one that another
   * user has planted.
   */
  private static Optional<Path> copyOf(Path jar) {
    try {
      PrivateFiles.createDirectories(DATA);
      String version = versionOf(jar);
      Path copy = DATA.resolve(version + "-grapevine.jar").toAbsolutePath();
      // A peer that runs here still needs its own.
      if (AddressFile.find(DATA.resolve("access.key")).isEmpty()) {
        deleteAllBut(version);
      }
      if (Files.notExists(copy)) {
        Path part = Files.createTempFile(DATA, "java-", ".part");
        try (FileChannel file = FileChannel.open(part, StandardOpenOption.WRITE)) {
          Files.copy(jar, Channels.newOutputStream(file));
          file.force(true);
          if (!versionOf(jar).equals(version)) {
            return Optional.empty();
          }
          Files.move(part, copy, StandardCopyOption.ATOMIC_MOVE);
        } finally {
          Files.deleteIfExists(part);
        }
      }
      return Optional.of(copy);
    } catch (IOException unwritableOrUnsafe) {
      return Optional.empty();
    }
  }

  /** Two builds can have one size and date, but no program can set the time of the last change. */
  private static String versionOf(Path jar) throws IOException {
    return "java-%08x".formatted(Files.readAttributes(jar, "unix:ctime,ino,size").hashCode());
  }

  private static void deleteAllBut(String version) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(DATA, "java-*.{jar,jsa,part}")) {
      for (Path file : files) {
        if (!String.valueOf(file.getFileName()).startsWith(version)) {
          Files.deleteIfExists(file);
        }
      }
    }
  }

  /**
   * The options of a server. The file is for {@code java @options}, too. It lets C1 compile twenty
   * times earlier than usual, put off profiling while C2 has a queue, and C2 inline less, so that
   * C2 has done most of its work after a minute of load on two cores.
   */
  static List<String> options() {
    try (InputStream file = JavaOptions.class.getResourceAsStream("/io/grapevine/cli/options")) {
      return new String(Objects.requireNonNull(file).readAllBytes(), UTF_8).lines().toList();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  /** Returns only if that fails. */
  @SuppressWarnings("restricted") // the manifest of the jar allows native access
  private static void execute(List<String> command) {
    Linker linker = Linker.nativeLinker();
    Optional<MemorySegment> execv = linker.defaultLookup().find("execv");
    if (execv.isEmpty()) {
      return;
    }
    MethodHandle call =
        linker.downcallHandle(
            execv.get(),
            FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.ADDRESS));
    try (Arena memory = Arena.ofConfined()) {
      // A null pointer ends the list.
      MemorySegment arguments = memory.allocate(ValueLayout.ADDRESS, command.size() + 1L);
      for (int i = 0; i < command.size(); i++) {
        arguments.setAtIndex(ValueLayout.ADDRESS, i, memory.allocateFrom(command.get(i)));
      }
      int _ = (int) call.invokeExact(memory.allocateFrom(command.getFirst()), arguments);
    } catch (Throwable impossible) {
      throw new IllegalStateException("execv cannot be called", impossible);
    }
  }
}
