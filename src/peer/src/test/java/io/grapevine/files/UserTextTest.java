package io.grapevine.files;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UserTextTest {
  private static final String TEXT = "Zoë, 字\r\n";

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void byteOrderMarkIsNoPartOfTheText(Charset charset) throws IOException {
    byte[] saved = ("\uFEFF" + TEXT).getBytes(charset);
    var copy = new ByteArrayOutputStream();
    UserText.copy(new ByteArrayInputStream(saved), copy);

    assertThat(UserText.of(saved)).isEqualTo(TEXT);
    assertThat(copy.toByteArray()).isEqualTo(TEXT.getBytes(UTF_8));
  }

  @ParameterizedTest
  @ValueSource(strings = {"windows-1252", "UTF-16LE"})
  void otherEncodingIsReadOnlyIfItIsDeclared(Charset charset) throws IOException {
    byte[] saved = (charset.equals(UTF_16LE) ? "Zoe" : "Zoë").getBytes(charset);

    assertThat(UserText.of(saved, "text/plain; charset=" + charset))
        .isEqualTo(new String(saved, charset));
    assertThatThrownBy(() -> UserText.of(saved, "text/plain")).hasMessageContaining("not UTF-8");
  }

  @Test
  void unknownCharsetIsRefused() {
    assertThatThrownBy(() -> UserText.of(new byte[] {'a'}, "text/csv;charset=x"))
        .isInstanceOf(UserText.NotTextException.class);
  }
}
