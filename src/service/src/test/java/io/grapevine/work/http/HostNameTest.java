package io.grapevine.work.http;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HostNameTest {
  @ParameterizedTest
  @CsvSource({
    "Straße.example, xn--strae-oqa.example",
    "STRAẞE.example, xn--strae-oqa.example",
    "STRASSE.example., strasse.example.",
    "stra%C3%9Fe.example, xn--strae-oqa.example",
    "ελλάς.example, xn--hxarsa0b.example",
    "ΕΛΛΆΣ.example, xn--hxarsa5b.example",
    "نامه\u200Cای.example, xn--mgba3gch31f060k.example",
    "bu\u0308cher.example, xn--bcher-kva.example",
    "ışık.example, xn--k-ekaa7p.example",
    "日本語。ＪＰ, xn--wgv71a119e.jp",
    "ex\u00ADample.com, example.com",
    "☃.example, xn--n3h.example",
    "XN--FA-HIA.example, xn--fa-hia.example",
    "web_1, web_1"
  })
  void nameHasTheFormThatBrowsersSend(String host, String ascii) throws Exception {
    assertThat(HostName.ascii(host)).contains(ascii);
    assertThat(HttpUrl.parse("http://a.example/").resolve("//" + host + "/").host())
        .isEqualTo(ascii);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        ".",
        "a..b",
        "a b",
        "a／b",
        "a＠b",
        "℀",
        "a%2Fb",
        "a%",
        "a%FFb",
        "a\u2024b",
        "a\u202Eb",
        "\u00AD",
        "ü123456789012345678901234567890123456789012345678901234567890"
      })
  void otherTextIsNoName(String host) {
    assertThat(HostName.ascii(host)).isEmpty();
  }
}
