import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * Writes the version for the manifests of the jars: {@code java WriteVersion.java VERSION FILE}.
 *
 * <p>All builds between two releases have the same number, although their messages may differ. So a
 * checksum of the sources takes the place of {@code -SNAPSHOT}, as in {@code 0.1.0+5f0c21ab}. The
 * id of the commit would not do: it ignores uncommitted changes, and the image is built without
 * git. The time of the build would make the jar irreproducible.
 */
final class WriteVersion {
  /** The poms, the contract, and the main sources of each module. */
  private static final Pattern SOURCES =
      Pattern.compile("pom.xml|openapi/.*|src/[^/]+/(pom.xml|src/main/.*)");

  private WriteVersion() {}

  public static void main(String[] arguments) throws IOException {
    String version = arguments[0];
    if (version.endsWith("-SNAPSHOT")) {
      version = version.replace("-SNAPSHOT", "+%08x".formatted(checksum()));
    }
    Path file = Path.of(arguments[1]).toAbsolutePath();
    Files.createDirectories(file.getParent());
    Files.writeString(file, "Implementation-Version: " + version + "\n");
  }

  private static long checksum() throws IOException {
    CRC32 checksum = new CRC32();
    for (String file : files()) {
      checksum.update(file.getBytes(UTF_8));
      checksum.update(Files.readAllBytes(Path.of(file)));
    }
    return checksum.getValue();
  }

  /** The same paths in the same order on each system, without what editors and Python leave. */
  private static SortedSet<String> files() throws IOException {
    SortedSet<String> paths = new TreeSet<>();
    for (String source : List.of("pom.xml", "openapi", "src")) {
      try (Stream<Path> found = Files.walk(Path.of(source))) {
        found
            .filter(Files::isRegularFile)
            .map(file -> file.toString().replace('\\', '/'))
            .filter(SOURCES.asMatchPredicate())
            .filter(path -> !path.contains("/.") && !path.contains("/__pycache__/"))
            .forEach(paths::add);
      }
    }
    return paths;
  }
}
