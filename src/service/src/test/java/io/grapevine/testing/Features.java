package io.grapevine.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** The features of the product. A build may leave out the folder of any of them. */
public final class Features {
  /** The names of all features, which are also those of their packages. */
  public static final Set<String> ALL = Set.of("run", "models", "web");

  private Features() {}

  /** Skips a test that describes the whole product, if the folder of a feature was deleted. */
  public static void assumeAllAreBuilt() {
    for (String feature : ALL) {
      assumeTrue(
          Files.isDirectory(Path.of("src/main/java/io/grapevine", feature)),
          "needs the feature " + feature);
    }
  }
}
