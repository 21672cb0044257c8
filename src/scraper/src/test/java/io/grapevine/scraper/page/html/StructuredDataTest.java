package io.grapevine.scraper.page.html;

import static io.grapevine.scraper.page.html.HtmlContentTest.read;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

class StructuredDataTest {
  private static List<String> data(String html) {
    return read(html).structuredData().stream().map(JsonNode::toString).toList();
  }

  @Test
  void blocksOfJsonLdAreListed() {
    assertThat(
            data(
                """
                <script type="application/ld+json">{"@type": "Product", "offers": [{"price": 9.5}]}</script>
                <body><script type="application/ld+json; charset=utf-8">[{"@id": "a"}, {"@id": "b"}]</script>
                <script type="application/json">{"other": 1}</script>
                """))
        .containsExactly(
            "{\"@type\":\"Product\",\"offers\":[{\"price\":9.5}]}",
            "{\"@id\":\"a\"}",
            "{\"@id\":\"b\"}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<!-- {\"a\": \"b\"} -->",
        "//<![CDATA[\n{\"a\": \"b\"}\n//]]>",
        "/* <![CDATA[ */ {\"a\": \"b\"} /* ]]> */",
        "{\"a\": \"b\"};",
        "{\"a\": \"b\",}",
        "{\"a\": \"b\"} {\"c\": \"d\"}",
        "{&quot;a&quot;: &quot;b&quot;}"
      })
  void mistakesOfJsonLdAreForgiven(String block) {
    assertThat(data("<script type=application/ld+json>" + block + "</script>"))
        .containsExactly("{\"a\":\"b\"}");
  }

  @Test
  void lineBreakInJsonLdIsForgiven() {
    assertThat(read("<script type=application/ld+json>{\"a\": \"b\nc\"}</script>").structuredData())
        .first()
        .satisfies(data -> assertThat(data.get("a").asString()).isEqualTo("b\nc"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{", "{\"a\" \"b\"}", "text", "12", "null", "{\"a\": undefined}"})
  void brokenJsonLdIsLeftOut(String block) {
    String whole = "<script type=application/ld+json>{\"whole\": true}</script>";
    assertThat(data("<script type=application/ld+json>" + block + "</script>" + whole))
        .containsExactly("{\"whole\":true}");
  }

  @Test
  void jsonLdIsLimited() {
    String deep = "[".repeat(10_000) + "]".repeat(10_000);
    String long1 = "{\"a\": \"" + "x".repeat(250_000) + "\"}";
    assertThat(data("<script type=application/ld+json>{\"a\": " + deep + "}</script>")).isEmpty();
    assertThat(data("<script type=application/ld+json>" + long1 + "</script>")).isEmpty();
  }

  @Test
  void itemsOfMicrodataHaveTheFormOfJsonLd() {
    String html =
        """
        <div itemscope itemtype="https://schema.org/Product"><h1 itemprop="name">A  <b>cup</b></h1>
          <img itemprop="image" src="cup.png"><a itemprop="url" href="/cup">more</a>
          <div itemprop="offers" itemscope itemtype="http://schema.org/Offer">
            <span itemprop="price" content="9.90">9,90 €</span>
            <time itemprop="validFrom" datetime="2024-05-01">May</time>
          </div>
          <i itemprop="color">red</i><i itemprop="color">blue</i><meta itemprop="sku" content="7">
        </div>
        <div itemscope itemtype="http://v.example/Thing"><data itemprop="size" value="3">three</data></div>
        <p itemprop="lost">x</p>
        """;
    assertThat(data(html))
        .containsExactly(
            """
            {"@context":"https://schema.org","@type":"Product","name":"A cup",\
            "image":"http://h.example/a/cup.png","url":"http://h.example/cup",\
            "offers":{"@type":"Offer","price":"9.90","validFrom":"2024-05-01"},\
            "color":["red","blue"],"sku":"7"}\
            """,
            "{\"@type\":\"http://v.example/Thing\",\"size\":\"3\"}");
  }
}
