package io.grapevine.run.supervisor;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.run.system.Linux;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * Finds what an item has left in the sandbox of an {@link ItemShell}, by comparing it with the
 * state before the first item. It cleans nothing: a sandbox with residue is thrown away, and so is
 * one that cannot be examined. For one thread.
 *
 * <p>It looks for processes, for files in the directories that go with the sandbox, and for changes
 * to what the next item would inherit from the shell. The project is left to the {@code Workspace}.
 */
final class Residue {
  private static final Path PROC = Path.of("/proc");

  /** In {@code /proc/PID/stat}, counted from the state: nice value, real-time priority, policy. */
  private static final int[] SCHEDULING_FIELDS = {16, 37, 38};

  private static final int IOPRIO_GET = Linux.IS_X86 ? 252 : 31;

  private final Processes processes;
  private final int shell;
  private final String inheritance;
  private final List<Directory> directories;
  private int latestId;

  /**
   * @param isEmpty whether it had no entry; {@code /dev} has some, and {@code /tmp} may have mount
   *     points
   */
  private record Directory(Path path, PosixFileAttributes before, boolean isEmpty) {
    static Directory of(Path path) throws IOException {
      // The clock of a file system is coarse, so a change must not fall into the step of this time.
      Files.setLastModifiedTime(path, FileTime.fromMillis(System.currentTimeMillis() - 5_000));
      return new Directory(path, attributes(path), hasNoEntry(path));
    }

    /** An item may have used the directory, if it has removed its files again. */
    boolean isAsBefore() throws IOException {
      PosixFileAttributes now = attributes(path);
      return now.fileKey().equals(before.fileKey())
          && now.permissions().equals(before.permissions())
          && (now.lastModifiedTime().equals(before.lastModifiedTime())
              || (isEmpty && hasNoEntry(path)));
    }

    private static PosixFileAttributes attributes(Path path) throws IOException {
      return Files.readAttributes(path, PosixFileAttributes.class, NOFOLLOW_LINKS);
    }

    private static boolean hasNoEntry(Path path) throws IOException {
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(path)) {
        return !entries.iterator().hasNext();
      }
    }
  }

  private Residue(Processes processes, int shell, List<Directory> directories) {
    this.processes = processes;
    this.shell = shell;
    this.directories = directories;
    this.inheritance = inheritanceOf(shell);
    this.latestId = Processes.latestId();
  }

  /**
   * Records the state of a sandbox whose shell waits for its first item.
   *
   * @param init the first process of its namespaces, if it has its own
   * @return empty if the system hides a part of that state
   */
  static Optional<Residue> baseline(Processes processes, OptionalInt init, Path temporary) {
    try (Stream<Path> below = Files.walk(temporary)) {
      List<Path> paths = new ArrayList<>(below.toList());
      if (init.isPresent()) {
        Path dev = PROC.resolve(init.getAsInt() + "/root/dev");
        paths.addAll(List.of(dev, dev.resolve("shm"), dev.resolve("mqueue")));
        // Without access they would all seem to be missing.
        dev.getFileSystem().provider().checkAccess(dev);
      }
      List<Directory> directories = new ArrayList<>();
      for (Path path : paths) {
        if (Files.isDirectory(path, NOFOLLOW_LINKS)) {
          directories.add(Directory.of(path));
        }
      }
      String commandLine = String.join("\0", ItemShell.COMMAND) + "\0";
      return processes.all().stream()
          .filter(id -> Linux.read(PROC.resolve(id + "/cmdline")).equals(commandLine))
          .findAny()
          .map(shell -> new Residue(processes, shell, directories));
    } catch (IOException hidden) {
      return Optional.empty();
    }
  }

  /** The id of the shell. */
  int shell() {
    return shell;
  }

  /** Whether a process that has started since the last call may still run. */
  boolean hasProcesses() {
    OptionalInt latest = processes.noneStartedAfter(latestId);
    latestId = latest.orElse(latestId);
    return latest.isEmpty();
  }

  /** Whether a directory or the shell may have changed. No process of an item may run. */
  boolean hasChanges() {
    try {
      for (Directory directory : directories) {
        if (!directory.isAsBefore()) {
          return true;
        }
      }
      return !inheritanceOf(shell).equals(inheritance);
    } catch (IOException removed) {
      return true;
    }
  }

  /** What another process can change, as with {@code prlimit}, {@code renice} or {@code ionice}. */
  private static String inheritanceOf(int process) {
    String stat = Linux.read(PROC.resolve(process + "/stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", -1);
    StringBuilder all = new StringBuilder(Linux.read(PROC.resolve(process + "/limits")));
    for (int field : SCHEDULING_FIELDS) {
      all.append(' ').append(field < fields.length ? fields[field] : "");
    }
    all.append(' ').append(Linux.call("syscall", IOPRIO_GET, /* IOPRIO_WHO_PROCESS */ 1, process));
    return all.append(' ').append(Linux.read(PROC.resolve(process + "/oom_score_adj"))).toString();
  }
}
