package io.grapevine.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;

/**
 * The files that hold what a release has stored or sent, and that every later build must read.
 * {@code docs/develop/compatibility.md} says when to record them.
 */
public final class Fixtures {
  private Fixtures() {}

  /**
   * Reads a fixture. With {@code -Dfixtures.record=true}, a missing one is recorded first. An
   * existing one is never overwritten, because that would hide the change that it should detect.
   */
  public static String read(Path file, Callable<String> recorder) throws Exception {
    if (Boolean.getBoolean("fixtures.record") && Files.notExists(file)) {
      Files.writeString(file, recorder.call());
    }
    assertThat(file).as("The fixture is missing. Record it with -Dfixtures.record=true.").exists();
    return Files.readString(file);
  }
}
