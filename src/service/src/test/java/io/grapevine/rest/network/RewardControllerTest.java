package io.grapevine.rest.network;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RewardControllerTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "gpu-1,a | gpu-1,a",
        "=A1 | '=A1",
        "+1 | '+1",
        "-1 | '-1",
        "@A1 | '@A1",
        "` =A1` | ' =A1",
        "a;=A1 | a;'=A1",
        "\"=A1 | '\"\"=A1"
      })
  void cellIsQuotedAndNeverAFormula(String text, String escaped) {
    assertThat(RewardController.cell(text)).isEqualTo('"' + escaped + '"');
  }
}
