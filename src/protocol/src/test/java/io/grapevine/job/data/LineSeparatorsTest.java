package io.grapevine.job.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class LineSeparatorsTest {
  private static final String RAW = "\"\u2028…\u2029£\u0085Å\u2027🍇\"\n";
  private static final String ESCAPED = "\"\\u2028…\\u2029£\\u0085Å\u2027🍇\"\n";

  @Test
  void separatorsAreEscapedWhereverTheStreamIsCut() {
    byte[] raw = RAW.getBytes(UTF_8);
    for (int size = 1; size <= raw.length; size++) {
      LineSeparators stream = new LineSeparators();
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      for (int at = 0; at < raw.length; at += size) {
        out.writeBytes(
            stream.escapeNext(Arrays.copyOfRange(raw, at, Math.min(raw.length, at + size))));
      }
      assertThat(out.toString(UTF_8)).as("pieces of %d", size).isEqualTo(ESCAPED);
    }
  }
}
