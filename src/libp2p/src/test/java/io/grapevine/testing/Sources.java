package io.grapevine.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The sources of all modules. Tests run in the root of the repository. */
public final class Sources {
  private Sources() {}

  /**
   * The files whose path below {@code src} matches a regular expression, with slashes on every
   * system.
   */
  public static List<Path> matching(String expression) throws IOException {
    Pattern wanted = Pattern.compile("src/(?![^/]+/target/|.*/node_modules/)(" + expression + ")");
    try (Stream<Path> files = Files.walk(Path.of("src"))) {
      return files
          .filter(file -> wanted.matcher(file.toString().replace('\\', '/')).matches())
          .filter(Files::isRegularFile)
          .toList();
    }
  }
}
