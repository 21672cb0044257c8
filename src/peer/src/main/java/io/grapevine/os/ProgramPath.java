package io.grapevine.os;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/** Finds programs as a shell would. */
public final class ProgramPath {
  private ProgramPath() {}

  /**
   * Symlinks are not resolved, because a virtual environment's Python locates its packages by its
   * own path.
   */
  public static Optional<Path> find(String name, Path directory) {
    String path = name.contains(File.separator) ? "" : System.getenv().getOrDefault("PATH", "");
    return Arrays.stream(path.split(File.pathSeparator, -1))
        .map(folder -> directory.resolve(folder).resolve(name))
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
        .findFirst();
  }

  public static boolean has(String name) {
    return find(name, Path.of("")).isPresent();
  }
}
