package io.grapevine.run.command;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SingleRunResultTest {
  @ParameterizedTest
  @CsvSource({
    "PYTHONPATH=src, --env PYTHONPATH=",
    "pytest -q, sh -c",
    "CI=1 npm test, sh -c",
    "make&&make, sh -c"
  })
  void adviceForALineOfAShellSaysWhatToWrite(String program, String advice) {
    assertThat(SingleRunResult.adviceOnShellSyntax(program).orElseThrow()).contains(advice);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sh", "./missing.sh", "out/rate=0.1/run"})
  void adviceIsNotGivenForTheNameOfAProgram(String program) {
    assertThat(SingleRunResult.adviceOnShellSyntax(program)).isEmpty();
  }
}
