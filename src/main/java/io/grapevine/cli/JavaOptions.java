package io.grapevine.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.PrivateFiles;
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
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Gives a peer that was started by {@code java -jar} the options that suit it. Java's defaults are
 * for programs that run the same code for hours; with them, a peer starts and does its first
 * thousand jobs in twice the time. A jar cannot name such options, so the process replaces itself
 * with the same program and the options (POSIX {@code execv}). It keeps its id, and whatever
 * watches it notices nothing.
 */
public final class JavaOptions {
  /** Options that decide the same matter. If the operator has set one, the others are left out. */
  private static final List<Pattern> MATTERS =
      Stream.of(
              "-XX:[+-]Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)GC|-XX:\\+AggressiveHeap",
              "-XX:[+-]?(Tiered|CompileThreshold|CompilationMode).*|-Xint|-Xcomp",
              // Java does not start with a first heap that is larger than the operator's limit.
              "-Xm[sxn].*|-XX:(Max|Min|Initial)(HeapSize|RAM).*",
              "-XX:(Max)?MetaspaceSize.*",
              "-XX:SweeperThreshold.*")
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
    List<String> given = List.of(self.arguments().orElse(new String[0]));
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
      command.addAll(missing);
      if (!has(chosen, OWN_CLASSES)) {
        command.addAll(classes(Path.of(given.get(jar + 1))));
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
   * At its first end, the process stores the classes that it has loaded, which saves a third of
   * each later start. The file is of use for one jar only. Java runs the code in it, so it must not
   * be one that another user has planted.
   */
  private static List<String> classes(Path jar) {
    try {
      PrivateFiles.createDirectories(DATA);
      int version = Objects.hash(jar, Files.size(jar), Files.getLastModifiedTime(jar));
      Path file = DATA.resolve("java-%08x.jsa".formatted(version));
      try (DirectoryStream<Path> earlier = Files.newDirectoryStream(DATA, "java-*.jsa")) {
        for (Path other : earlier) {
          if (!other.equals(file)) {
            Files.delete(other);
          }
        }
      }
      return List.of(
          "-XX:SharedArchiveFile=" + file, "-XX:+AutoCreateSharedArchive", "-Xlog:cds*=off");
    } catch (IOException unwritableOrUnsafe) {
      return List.of();
    }
  }

  /** The file is for {@code java @options}, too. */
  private static List<String> options() {
    try (InputStream file = JavaOptions.class.getResourceAsStream("options")) {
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
