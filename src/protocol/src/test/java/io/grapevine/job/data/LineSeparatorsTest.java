package io.grapevine.job.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LineSeparatorsTest {
  private static final String RAW = "\"\u2028…\u2029£\u0085Å\u2027🍇\"\n";
  private static final String ESCAPED = "\"\\u2028…\\u2029£\\u0085Å\u2027🍇\"\n";

  @Test
  void separatorsAreEscapedAndOtherCharactersStay() {
    assertThat(LineSeparators.escape(RAW.getBytes(UTF_8))).asString(UTF_8).isEqualTo(ESCAPED);
  }
}
