package io.grapevine.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;

/** The executable jar, which Maven builds before it runs the integration tests. */
public final class PackagedJar {
  private PackagedJar() {}

  /** The absolute path of the jar. Skips the calling test if the jar was not built. */
  public static Path path() {
    Path jar = Path.of(System.getProperty("grapevine.test.jar", "target/grapevine.jar"));
    assumeTrue(Files.exists(jar), "no " + jar + ": run this test with ./mvnw verify -Dit.test=…");
    return jar.toAbsolutePath();
  }
}
