package io.grapevine.run.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tests of the page's module {@code sweep-rows.js}, which needs no browser. */
class SweepRowsTest {
  @TempDir private Path folder;

  @Test
  void modulePassesItsTestsInNode() throws Exception {
    // Node.js takes only files with this extension for modules.
    copy("static/sweep-rows.js", "sweep-rows.mjs");
    Path tests = copy("sweep-rows.test.mjs", "sweep-rows.test.mjs");
    Path log = folder.resolve("log");

    Process node = start(tests, log);
    try {
      assertThat(node.waitFor(Duration.ofMinutes(2))).as("Node.js ends").isTrue();
    } finally {
      node.destroyForcibly();
    }

    assertThat(node.exitValue()).as(Files.readString(log)).isZero();
  }

  private static Process start(Path tests, Path log) {
    ProcessBuilder node = new ProcessBuilder("node", tests.toString());
    try {
      return node.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    } catch (IOException missing) {
      return abort("needs Node.js 18 or later");
    }
  }

  private Path copy(String resource, String name) throws IOException {
    try (InputStream in = Objects.requireNonNull(RunApi.class.getResourceAsStream(resource))) {
      return Files.write(folder.resolve(name), in.readAllBytes());
    }
  }
}
