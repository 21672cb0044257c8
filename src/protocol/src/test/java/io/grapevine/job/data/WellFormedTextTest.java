package io.grapevine.job.data;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WellFormedTextTest {
  @ParameterizedTest
  @ValueSource(strings = {"", "plain", "\t\n\u0001", "😀", "a😀b", "\uFFFD"})
  void wellFormedTextStaysAsItIs(String text) {
    assertThat(WellFormedText.isWellFormed(text)).isTrue();
    assertThat(WellFormedText.of(text)).isSameAs(text);
  }

  @Test
  void invalidCharactersAreReplacedOneByOne() {
    String text = "\0a\ud83d\ud83d\ude00\ude00\0";

    assertThat(WellFormedText.isWellFormed(text)).isFalse();
    assertThat(WellFormedText.of(text)).isEqualTo("\uFFFDa\uFFFD😀\uFFFD\uFFFD");
  }

  @Test
  void shortenedTextHasNoHalfOfASurrogatePair() {
    assertThat(WellFormedText.shortened("ab😀cd", 6)).isEqualTo("ab😀cd");
    assertThat(WellFormedText.shortened("😀abc😀", 5)).isEqualTo("😀…😀");
    assertThat(WellFormedText.shortened("a😀b😀c", 5)).isEqualTo("a…c");
    assertThat(WellFormedText.shortened("a\0bcd", 4)).isEqualTo("a\uFFFD…d");
  }
}
