package io.grapevine.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class WindowsCommandLineTest {
  @Test
  void quotesAndBackslashesFollowTheCRuntime() {
    assertThat(WindowsCommandLine.split(" \"x y\"\t*.txt  \"\" 日本 "))
        .containsExactly("x y", "*.txt", "", "日本");
    assertThat(WindowsCommandLine.split("x\\\\y p\"q r\"s dir\\"))
        .containsExactly("x\\\\y", "pq rs", "dir\\");
    assertThat(WindowsCommandLine.split("x\\\\\\\"y \"dir\\\\\" z"))
        .containsExactly("x\\\"y", "dir\\", "z");
    assertThat(WindowsCommandLine.split("\"say \"\"hi\"\"\" \"open end"))
        .containsExactly("say \"hi\"", "open end");
  }

  @Test
  void joinedWordsAreSplitAsTheyWere() {
    List<String> words = List.of("C:\\a b\\", "", "\"", "\\\"\\\\", "\"\"", "a\nb\n", "\\ \\");

    assertThat(WindowsCommandLine.split(WindowsCommandLine.join(words))).isEqualTo(words);
  }
}
