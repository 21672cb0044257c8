package io.grapevine.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ThisProcessTest {
  private static final List<String> DECODED = List.of("run", "", "M\ufffdller", "");

  @Test
  void argumentsAreTheLastWordsOfTheCommandLine() {
    assertThat(ThisProcess.arguments(DECODED, "java\0-jar\0a.jar\0run\0\0M\udcfcller\0\0"))
        .containsExactly("run", "", "M\udcfcller", "");
  }

  @Test
  void argumentsStayIfTheCommandLineDoesNotHaveThem() {
    assertThat(ThisProcess.arguments(DECODED, "")).isEqualTo(DECODED);
    assertThat(ThisProcess.arguments(DECODED, "java\0-Da\0-Db\0@file\0")).isEqualTo(DECODED);
  }
}
