package io.grapevine.scraper.worker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PageUrlTest {
  @ParameterizedTest
  @CsvSource({
    "HTTP://Example.COM, http://example.com/",
    "https://example.com:443/a#part, https://example.com/a",
    "http://example.com:80?q=1, http://example.com/?q=1",
    "http://example.com:443/, http://example.com:443/",
    "http://example.com:/x, http://example.com/x",
    "https://example.com/A?B=C#D#E, https://example.com/A?B=C",
    "http://[::1]:8080/a, http://[::1]:8080/a",
    "http://a.example/\"x\" y, http://a.example/%22x%22%20y",
    "https://bücher.example/ü, https://xn--bcher-kva.example/%C3%BC",
    "http://example.com/%7eann/%41%2d?%7E=%c3%bc, http://example.com/~ann/A-?~=%C3%BC",
    "http://example.com/a%2fb%3F?c%26d%3d, http://example.com/a%2Fb%3F?c%26d%3D",
    "http://example.com/%%34%31, http://example.com/%2541",
    "http://example.com/x/./z/%2E%2e/y/., http://example.com/x/y/",
    "http://example.com/../a//b?c/../d\\, http://example.com/a//b?c/../d%5C",
    "http://example.com/q?#part, http://example.com/q",
    "http://example.com/q?a?, http://example.com/q?a?",
    "http://example.com:080/, http://example.com/",
  })
  void sameAddressHasOneForm(String text, String url) {
    assertThat(PageUrl.normalised(text)).contains(url);
    assertThat(PageUrl.normalised(url)).as("once more").contains(url);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "/a",
        "ftp://example.com/",
        "mailto:a@example.com",
        "http://",
        "http:///a",
        "http://user@example.com/",
        "http://user:pass@example.com/",
        "http://example.com:x/",
        "http://example.com/\u0000",
      })
  void otherTextIsNoPage(String text) {
    assertThat(PageUrl.normalised(text)).isEmpty();
  }

  @Test
  void longUrlIsNoPage() {
    assertThat(PageUrl.normalised("http://example.com/" + "a".repeat(3_000))).isEmpty();
    assertThat(PageUrl.normalised("http://example.com/" + "\"".repeat(2_000))).isEmpty();
  }
}
