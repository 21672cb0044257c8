package io.grapevine.run.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.cli.client.Json;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

class LendingSummaryTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          ['2'] | 'isolated' | laptop | true  | Commands of your machines run here, isolated.
          ['1','2'] | 'isolated' | laptop | true | Commands of your machines run here, isolated.
          ['2'] | 'none'     | laptop | false | Commands of laptop run here, without a sandbox.
          []    | 'isolated' | laptop | true  | To allow them: grapevine lend --to laptop
          []    | null       | laptop | true  | all your rights: grapevine lend --to laptop --no-sandbox
          []    | 'isolated' | $(x)   | false | grapevine lend --to NAME
          """)
  void summarySaysWhoseCommandsRunOrHowToLend(
      String to, String level, String name, boolean isMine, String end) {
    JsonNode lending = json("{'to':%s,'sandbox':{'level':%s}}".formatted(to, level));
    JsonNode other = json("{'peerId':'2','name':'%s','mine':%s}".formatted(name, isMine));

    assertThat(LendingSummary.of(lending, List.of(json("{'peerId':'1','self':true}"), other)))
        .endsWith(end);
  }

  private static JsonNode json(String text) {
    return Json.read(text.replace('\'', '"').getBytes(UTF_8));
  }
}
