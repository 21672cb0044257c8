package io.grapevine.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.cli.client.FakeTerminal;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CompletionTest {
  private static final Path NOWHERE = Path.of("/nowhere");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          inv               | invite
          unin              | uninstall
          start --f         | --foreground
          help doc          | doctor
          remove x          | ''
          """)
  void wordIsCompletedFromTheTables(String line, String expected) {
    Completion completion = new Completion(new FakeTerminal(NOWHERE).in(NOWHERE));

    assertThat(
            completion.complete(List.of(line.split(" "))).stream()
                .map(it -> it.split("\t", 2)[0])
                .collect(Collectors.joining(" ")))
        .isEqualTo(expected);
  }
}
