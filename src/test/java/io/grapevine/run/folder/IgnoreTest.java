package io.grapevine.run.folder;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IgnoreTest {
  @ParameterizedTest
  @CsvSource({
    "*.log,a/b.log,true",
    "*.log,a.logs,false",
    "/data,a/data,false",
    "data/,a/data/x,true",
    "a/*.c,a/b/c.c,false",
    "a/**/c.c,a/c.c,true",
    "a/**/c.c,a/b/b/c.c,true",
    "a/**/c.c,a/xc.c,false",
    "?.txt,ab.txt,false",
    "#x,#x,false",
    "x,.GIT/hooks,true",
    "!.env,.env,false"
  })
  void ruleLeavesOutWhatItMatches(String rule, String path, boolean isLeftOut) {
    assertThat(Ignore.of(List.of(rule)).test(path)).isEqualTo(isLeftOut);
  }
}
