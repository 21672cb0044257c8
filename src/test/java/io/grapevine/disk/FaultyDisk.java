package io.grapevine.disk;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.files.Disk;
import io.grapevine.testing.Programs;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.cryptomator.jfuse.api.Fuse;
import org.cryptomator.jfuse.api.FuseBuilder;

/**
 * A mounted {@link MemoryFileSystem}. A process of its own serves it, and ends with its input: a
 * JVM that dies with files open on its own file system could never finish dying.
 */
public final class FaultyDisk implements AutoCloseable {
  private static final String READY = "ready";

  private final Path root;
  private final Process server;

  /** Mounts an empty disk, or skips the test where FUSE is not to be had. */
  FaultyDisk(Path root) throws IOException {
    assumeTrue(
        library().isPresent()
            && Files.isWritable(Path.of("/dev/fuse"))
            && Programs.onPath("fusermount3").isPresent(),
        "needs FUSE 3 on Linux");
    this.root = Files.createDirectories(root).toRealPath();
    List<String> command = Programs.java("--enable-native-access=ALL-UNNAMED", "-cp");
    command.addAll(List.of(System.getProperty("java.class.path"), FaultyDisk.class.getName()));
    command.add(this.root.toString());
    server = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    assumeTrue(READY.equals(server.inputReader().readLine()), "needs the right to mount with FUSE");
  }

  private static Optional<Path> library() {
    return Stream.of("lib/x86_64-linux-gnu", "lib/aarch64-linux-gnu", "lib64", "lib")
        .map(folder -> Path.of("/usr", folder, "libfuse3.so.3"))
        .filter(Files::exists)
        .findFirst();
  }

  /** Where the disk is mounted. */
  public Path root() {
    return root;
  }

  /** Makes a directory durable, with all that is below it and with its own path. */
  public void sync(Path directory) throws IOException {
    try (Stream<Path> below = Files.walk(directory)) {
      for (Path path : below.toList()) {
        Disk.sync(path);
      }
    }
    for (Path at = directory; at != null && at.startsWith(root); at = at.getParent()) {
      Disk.sync(at);
    }
  }

  /** Lets a fault strike after so many further steps. */
  void arm(Fault fault, int step) {
    ask("arm " + fault + " " + step);
  }

  /** Ends a fault other than a loss of power, and counts the steps anew. */
  void heal() {
    ask("heal");
  }

  /** Comes back from a loss of power. The seed chooses what survives although it was not synced. */
  void restart(long seed) {
    ask("restart " + seed);
  }

  int steps() {
    return Integer.parseInt(ask("steps"));
  }

  /** The call at which the fault struck; empty until then. */
  String struck() {
    return ask("struck");
  }

  private synchronized String ask(String command) {
    try {
      server.outputWriter().append(command).append('\n').flush();
      return server.inputReader().readLine();
    } catch (IOException gone) {
      throw new UncheckedIOException(gone);
    }
  }

  @Override
  public void close() throws IOException {
    server.outputWriter().close();
    server.onExit().join();
    // The mount stays if its server has ended while files were open.
    new ProcessBuilder("fusermount3", "-uzq", root.toString()).start().onExit().join();
  }

  /** Serves the directory that the argument names, and answers each line of the input. */
  public static void main(String[] arguments) throws Exception {
    FuseBuilder builder = Fuse.builder();
    builder.setLibraryPath(library().orElseThrow().toString());
    MemoryFileSystem files = new MemoryFileSystem(builder.errno());
    // Without the kernel's caches, the file system may change behind its back.
    String options = "-oattr_timeout=0,entry_timeout=0,auto_unmount";
    builder.build(files).mount("faulty-disk", Path.of(arguments[0]), options);
    System.out.println(READY);
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    input.lines().forEach(line -> System.out.println(answer(files, line.split(" ", -1))));
    Runtime.getRuntime().halt(0);
  }

  private static String answer(MemoryFileSystem files, String[] words) {
    switch (words[0]) {
      case "arm" -> files.arm(Fault.valueOf(words[1]), Integer.parseInt(words[2]));
      case "heal" -> files.arm(null, 0);
      case "restart" -> files.restart(new Random(Long.parseLong(words[1])));
      default -> {}
    }
    return words[0].equals("steps") ? Integer.toString(files.steps()) : files.struck();
  }
}
