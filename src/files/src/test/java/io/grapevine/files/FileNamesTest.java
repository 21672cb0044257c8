package io.grapevine.files;

import static io.grapevine.os.OperatingSystem.LINUX;
import static io.grapevine.os.OperatingSystem.MACOS;
import static io.grapevine.os.OperatingSystem.WINDOWS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FileNamesTest {
  @ParameterizedTest
  @CsvSource({
    "log-12:30.txt, log-12_30.txt",
    "a.txt::$DATA, a.txt__$DATA",
    "C:x, C_x",
    "..\\x, .._x",
    "a|b?, a_b_",
    "end., end_",
    "'.. ', .._",
    "..., .._",
    "CON, CON_",
    "con., con_",
    "a~1.b., a_1.b_",
    "aux.tar.gz, aux_.tar.gz",
    "'nul .txt', 'nul_ .txt'",
    "COM\u00b9, COM\u00b9_",
    "CONOUT$, CONOUT$_",
    "GIT~1, GIT_1",
    "GI7EBA~1, GI7EBA_1",
    "PEER~1.KEY, PEER_1.KEY"
  })
  void nameThatWindowsCannotHaveBecomesOneThatItCan(String name, String possible) {
    assertThat(FileNames.possibleOn(WINDOWS, name)).isEqualTo(possible);
    assertThat(FileNames.isPossibleOn(WINDOWS, "dir/" + name + "/file")).isFalse();
    assertThat(FileNames.isPossibleOn(WINDOWS, possible)).isTrue();
    assertThat(FileNames.possibleOn(LINUX, name)).isEqualTo(name);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "../a b/.c",
        "console",
        "a.con",
        "com10",
        "a.txt.~1~",
        "lib_1.0~2.deb",
        "日本😀"
      })
  void ordinaryPathIsPossibleOnWindows(String path) {
    assertThat(FileNames.isPossibleOn(WINDOWS, path)).isTrue();
  }

  @Test
  void byteThatIsNoUtf8IsReplacedOnMacOs() {
    assertThat(FileNames.possibleOn(MACOS, "M\udcfcller:😀")).isEqualTo("M_ller:😀");
  }
}
