package io.grapevine.run.workspace;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.grapevine.files.IoAction;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/**
 * Random operations on files, which do the same in equal directories, for root and for other users.
 * There are few names, so that operations meet. One that does not fit what it finds does nothing.
 */
record RandomCommand(List<Operation> operations) {
  /** The latest time, in nanoseconds, that an operation sets on purpose. */
  static final long SET_TIME_MAX = SECONDS.toNanos(1_000_000);

  private static final List<String> NAMES = List.of("a", "b", "a.b", "a-wal");
  private static final List<Integer> FILE_MODES = List.of(0600, 0644, 0755, 0444, 0666, 0700);
  private static final List<Integer> FOLDER_MODES = List.of(0700, 0755, 0775);

  /** What an operation does, named after the shell's command. */
  enum Kind {
    WRITE,
    APPEND,
    REPLACE,
    TRUNCATE,
    MKDIR,
    RM,
    MV,
    CP,
    SYMLINK,
    LN,
    CHMOD,
    TOUCH
  }

  record Operation(Kind kind, String path, String other, int number) {
    @Override
    public String toString() {
      boolean hasTwoPaths = List.of(Kind.MV, Kind.CP, Kind.SYMLINK, Kind.LN).contains(kind);
      return kind + " " + path + " " + (hasTwoPaths ? other : number);
    }
  }

  static RandomCommand of(RandomGenerator random, int length) {
    Kind[] kinds = Kind.values();
    return new RandomCommand(
        Stream.generate(
                () ->
                    new Operation(
                        random.nextInt(5) == 0 ? Kind.WRITE : kinds[random.nextInt(kinds.length)],
                        path(random),
                        path(random),
                        random.nextInt(100)))
            .limit(length)
            .toList());
  }

  /** A tree has no hard links, so a project that has some behaves differently on a worker. */
  RandomCommand withoutHardLinks() {
    return new RandomCommand(operations.stream().filter(it -> it.kind() != Kind.LN).toList());
  }

  private static String path(RandomGenerator random) {
    String name = NAMES.get(random.nextInt(NAMES.size()));
    return random.nextInt(5) < 2 ? name + "/" + path(random) : name;
  }

  void runIn(Path root) throws IOException {
    for (Operation operation : operations) {
      Path path = root.resolve(operation.path());
      Path other = root.resolve(operation.other());
      if (makeParents(root, path)) {
        switch (operation.kind()) {
          case MV, CP, LN -> {
            if (Files.exists(path, NOFOLLOW_LINKS)
                && !other.startsWith(path)
                && !path.startsWith(other)
                && makeParents(root, other)) {
              transfer(operation.kind(), path, other);
            }
          }
          default -> change(operation, path);
        }
      }
    }
  }

  /** Returns false if a file or a symlink is in the way. */
  private static boolean makeParents(Path root, Path path) throws IOException {
    Path at = root;
    for (Path name : root.relativize(path)) {
      if (!Files.exists(at, NOFOLLOW_LINKS)) {
        Files.createDirectory(at);
      } else if (!Files.isDirectory(at, NOFOLLOW_LINKS)) {
        return false;
      }
      at = at.resolve(name);
    }
    return true;
  }

  private static void transfer(Kind kind, Path from, Path to) throws IOException {
    if (kind == Kind.MV || Files.isRegularFile(from, NOFOLLOW_LINKS)) {
      remove(to);
      switch (kind) {
        case MV -> Files.move(from, to);
        case CP -> Files.copy(from, to, StandardCopyOption.COPY_ATTRIBUTES);
        default -> Files.createLink(to, from);
      }
    }
  }

  private static void change(Operation operation, Path path) throws IOException {
    int number = operation.number();
    boolean isAbsent = !Files.exists(path, NOFOLLOW_LINKS);
    boolean isFile = Files.isRegularFile(path, NOFOLLOW_LINKS);
    boolean isWritable =
        isAbsent || (isFile && ((int) Files.getAttribute(path, "unix:mode") & 0200) != 0);
    // Contents of one size, and sometimes equal ones, are the hard case for an index.
    String text = "%02d".formatted(number);
    switch (operation.kind()) {
      case WRITE -> when(isWritable, () -> Files.writeString(path, text));
      case APPEND ->
          when(
              isFile && isWritable, () -> Files.writeString(path, text, StandardOpenOption.APPEND));
      case TRUNCATE ->
          when(isWritable, () -> resize(path, number < 90 ? number % 3 : number << 14));
      case REPLACE -> Files.writeString(remove(path), text);
      case MKDIR ->
          when(!Files.isDirectory(path, NOFOLLOW_LINKS), () -> Files.createDirectory(remove(path)));
      case RM -> remove(path);
      case SYMLINK -> Files.createSymbolicLink(remove(path), Path.of(operation.other()));
      case CHMOD -> {
        List<Integer> modes = isFile ? FILE_MODES : FOLDER_MODES;
        int mode = modes.get(number % modes.size());
        when(
            !isAbsent && !Files.isSymbolicLink(path),
            () -> Files.setAttribute(path, "unix:mode", mode));
      }
      case TOUCH ->
          when(
              isFile,
              () -> Files.setLastModifiedTime(path, FileTime.from(1000L + number, SECONDS)));
      default -> throw new IllegalArgumentException(operation.toString());
    }
  }

  private static void when(boolean fits, IoAction action) throws IOException {
    if (fits) {
      action.run();
    }
  }

  private static void resize(Path path, long size) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.setLength(size);
    }
  }

  private static Path remove(Path path) throws IOException {
    if (Files.isDirectory(path, NOFOLLOW_LINKS)) {
      FileSystemUtils.deleteRecursively(path);
    }
    Files.deleteIfExists(path);
    return path;
  }

  @Override
  public String toString() {
    return operations.toString();
  }
}
