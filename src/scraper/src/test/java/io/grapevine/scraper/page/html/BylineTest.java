package io.grapevine.scraper.page.html;

import static io.grapevine.scraper.page.html.HtmlContentTest.read;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BylineTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"author\": [{\"name\": \"Ada\"}, \"Ben\", {\"name\": \"\"}], \"datePublished\":"
            + " \"2024-05-01\"}",
        "{\"@graph\": [{}, {\"author\": [\"Ada\", \"Ben\"], \"datePublished\": \"2024-05-01\"}]}",
        "{\"mainEntity\": {\"author\": [\"Ada\", \"Ben\"], \"datePublished\": \"2024-05-01\"}}"
      })
  void structuredDataComeFirst(String json) {
    String metadata = "<meta name=author content=Web><meta name=date content=2020-01-01>";
    HtmlContent content = read("<script type=application/ld+json>" + json + "</script>" + metadata);
    assertThat(content.authors()).containsExactly("Ada", "Ben");
    assertThat(content.published()).isEqualTo("2024-05-01");
  }

  @Test
  void metadataAreTheFallback() {
    HtmlContent content =
        read(
            """
            <meta name="author" content="https://h.example/ada">
            <meta name="citation_author" content="Ada"><meta name="citation_author" content="Ben">
            <meta property="article:published_time" content="2024-05-01T10:00:00Z">
            """);
    assertThat(content.authors()).containsExactly("Ada", "Ben");
    assertThat(content.published()).isEqualTo("2024-05-01T10:00:00Z");
    assertThat(read("x").authors()).isEmpty();
  }
}
