package io.grapevine.run.receive;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.run.rules.Project;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SingleLandingTest {
  @ParameterizedTest
  @CsvSource({
    "PYTHONPATH=src, --env PYTHONPATH=",
    "pytest -q, sh -c",
    "CI=1 npm test, sh -c",
    "make&&make, sh -c"
  })
  void adviceForALineOfAShellSaysWhatToWrite(String program, String advice) {
    assertThat(SingleLanding.adviceOnShellSyntax(program).orElseThrow()).contains(advice);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sh", "./missing.sh", "out/rate=0.1/run"})
  void adviceIsNotGivenForTheNameOfAProgram(String program) {
    assertThat(SingleLanding.adviceOnShellSyntax(program)).isEmpty();
  }

  @Test
  void scriptWithCrlfIsNamedAsTheCause(@TempDir Path root) throws IOException {
    Files.writeString(root.resolve("go.sh"), "#!/bin/sh\r\necho\r\n");
    Files.createFile(root.resolve("a.txt"));
    Project project = new Project(root, "");

    assertThat(
            SingleLanding.adviceOnLineEnds(project, "." + File.separator + "go.sh").orElseThrow())
        .contains("CRLF");
    assertThat(SingleLanding.adviceOnLineEnds(project, "a.txt")).isEmpty();
  }
}
