package io.grapevine.run.request;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MissingProgramTest {
  @ParameterizedTest
  @CsvSource({
    "PYTHONPATH=src/lib, --env PYTHONPATH=",
    "pytest tests/a.py, sh -c",
    "CI=1 npm test, sh -c",
    "make&&make, sh -c",
    "source, bash -c"
  })
  void syntaxOfAShellIsRefusedWithWhatToWrite(String word, String advice) {
    assertThatThrownBy(() -> MissingProgram.requireNoShellSyntax(word))
        .hasMessageContaining(advice);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sh", "./my script.sh", "out/rate=0.1/run"})
  void nameOrPathOfAProgramPasses(String word) {
    assertThatCode(() -> MissingProgram.requireNoShellSyntax(word)).doesNotThrowAnyException();
  }
}
