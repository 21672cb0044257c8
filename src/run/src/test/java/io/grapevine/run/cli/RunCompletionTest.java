package io.grapevine.run.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.commands.Completion;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RunCompletionTest {
  private static final Path NOWHERE = Path.of("/nowhere");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          lo                | logs
          run --o           | --on --os --out
          run --os l        | linux
          run --with x      | :files
          run -d -- ls --o  | :files
          run ls --os l     | :files
          lend --to nas --o | --off
          help ret          | retry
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
