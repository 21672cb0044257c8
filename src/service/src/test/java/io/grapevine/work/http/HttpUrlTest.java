package io.grapevine.work.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.FailureCode;
import io.grapevine.testing.Randomised;
import io.grapevine.work.WorkFailedException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HttpUrlTest {
  @ParameterizedTest
  @CsvSource({
    "http://example.com,http://example.com/",
    "HTTP://Example.COM:8080/A?b#c,http://example.com:8080/A?b",
    "https://example.com?q=1,https://example.com/?q=1",
    "http://bücher.example/ä b?ö=<>,http://xn--bcher-kva.example/%C3%A4%20b?%C3%B6=%3C%3E",
    "http://[::1]:80/,http://[::1]:80/",
    "http://example.com/%41%zz,http://example.com/%41%25zz",
    "http://example.com/a|b[c],http://example.com/a%7Cb%5Bc%5D",
    "' http://example.com/x ',http://example.com/x",
    "http://example.com\\@internal/,http://example.com/@internal/",
    "http://example.com:/x,http://example.com/x",
    "http://image_resizer:9000/,http://image_resizer:9000/",
    "http://My_Project_web_1/x,http://my_project_web_1/x",
    "http://example.com./,http://example.com./",
    "http://[fe80::1%25eth0]:9000/,http://[fe80::1%25eth0]:9000/"
  })
  void urlIsNormalised(String text, String expected) throws Exception {
    assertThat(HttpUrl.parse(text)).hasToString(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "example.com",
        "/path",
        "ftp://example.com/",
        "file:///etc/passwd",
        "javascript:alert(1)",
        "http:example.com",
        "http://",
        "http:///x",
        "http://user@example.com/",
        "http://user:secret@example.com/",
        "http://@example.com/",
        "http://example.com@127.0.0.1/",
        "http://example.com:0/",
        "http://example.com:65536/",
        "http://example.com:99999999/",
        "http://example.com:x/",
        "http://exa mple.com/",
        "http://[::1%25a/b]/",
        "http://a_b.1/",
        "http://[::1/",
        "http://a..b/",
        "http://\u0000/"
      })
  void invalidUrlIsRefused(String text) {
    assertThatThrownBy(() -> HttpUrl.parse(text))
        .isInstanceOfSatisfying(
            WorkFailedException.class,
            refused -> {
              assertThat(refused.failure().code()).isEqualTo(FailureCode.INPUT_REJECTED);
              assertThat(refused.failure().retryable()).isFalse();
            });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0177.0.0.1",
        "127.0.0.01",
        "0x7f.1",
        "0X7F000001",
        "0x",
        "2130706433",
        "0",
        "127.1",
        "1.2.3.4.",
        "2130706433.",
        "256.0.0.1",
        "example.0x1",
        "%30177.0.0.1",
        "０１７７。0。0。1",
        "[::ffff:0177.0.0.1]",
        "[::ffff:127.0.0.01%25lo]"
      })
  void ambiguousNumericHostIsRefusedInAUrlAndInARedirect(String host) throws Exception {
    HttpUrl page = HttpUrl.parse("http://example.com/");

    assertThatThrownBy(() -> HttpUrl.parse("http://" + host + ":8080/"))
        .isInstanceOf(WorkFailedException.class);
    assertThatThrownBy(() -> page.resolve("//" + host + "/"))
        .isInstanceOf(WorkFailedException.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0.0.0.0",
        "255.249.199.10",
        "[::ffff:127.0.0.1]",
        "[2001:db8::0177]",
        "0177.example",
        "0xg",
        "worker1",
        "cafe."
      })
  void hostThatHasOnlyOneReadingIsAccepted(String host) throws Exception {
    assertThat(HttpUrl.parse("http://" + host + "/")).hasToString("http://" + host + "/");
  }

  @Test
  void lengthIsLimited() throws Exception {
    String longest = "http://example.com/";
    longest += "a".repeat(HttpUrl.MAX_LENGTH - longest.length());
    assertThat(HttpUrl.parse(longest)).hasToString(longest);
    String tooLong = longest + "a";
    assertThatThrownBy(() -> HttpUrl.parse(tooLong)).isInstanceOf(WorkFailedException.class);
  }

  @ParameterizedTest
  @CsvSource({
    "/x,http://h.example/x",
    "x,http://h.example/a/x",
    "../x,http://h.example/x",
    "?y=2,http://h.example/a/b?y=2",
    "'',http://h.example/a/b?q=1",
    "#frag,http://h.example/a/b?q=1",
    "//other.example/z,http://other.example/z",
    "https://other.example/z,https://other.example/z",
    "///other.example/z,http://other.example/z",
    "\\\\other.example\\z,http://other.example/z",
    "https:other.example/z,https://other.example/z",
    "http:/x,http://h.example/x",
    "http:x,http://h.example/a/x",
    "../../../x,http://h.example/x",
    "/a/%2e%2E/x/.,http://h.example/x/",
    "/ä ö,http://h.example/%C3%A4%20%C3%B6"
  })
  void redirectIsResolved(String location, String expected) throws Exception {
    assertThat(HttpUrl.parse("http://h.example/a/b?q=1").resolve(location)).hasToString(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"file:///etc/passwd", "ftp://h/", "//user@h/", "data:text/html,x"})
  void redirectToAnotherSchemeIsRefused(String location) throws Exception {
    HttpUrl from = HttpUrl.parse("http://h.example/a/b?q=1");
    assertThatThrownBy(() -> from.resolve(location)).isInstanceOf(WorkFailedException.class);
  }

  @Test
  void arbitraryTextIsReadOrRefused() {
    String alphabet = "htps:/?#[]@%\\.a1-_ \u0000\u00e9\ud800<>\"{}|^`";
    Randomised.runs(10_000)
        .check(
            random -> {
              StringBuilder text = new StringBuilder(random.nextBoolean() ? "http://h" : "");
              int length = random.nextInt(20);
              for (int index = 0; index < length; index++) {
                text.append(alphabet.charAt(random.nextInt(alphabet.length())));
              }
              try {
                HttpUrl.parse(text.toString()).resolve(text.substring(Math.min(8, text.length())));
              } catch (WorkFailedException expected) {
                assertThat(expected.failure().retryable()).isFalse();
              }
            });
  }
}
