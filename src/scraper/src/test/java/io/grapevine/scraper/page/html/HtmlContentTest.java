package io.grapevine.scraper.page.html;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.scraper.page.html.HtmlContent.Heading;
import java.util.List;
import org.jsoup.Jsoup;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HtmlContentTest {
  private static final HtmlContent.Limits LIMITS = new HtmlContent.Limits(100_000, 100, 100);

  static HtmlContent read(String html) {
    return HtmlContent.of(Jsoup.parse(html, "http://h.example/a/b"), LIMITS);
  }

  @Test
  void everyValueOfRepeatedMetadataIsKept() {
    HtmlContent content =
        read(
            """
            <meta name="Author" content="Ada"><meta name="author" content="Ben">
            <meta name="" property="og:title" content="Shared">
            <meta itemprop="datePublished" content="2024-05-01">
            <meta name="twitter:card" property="og:card" content="large">
            """);
    assertThat(content.metadata())
        .containsEntry("author", List.of("Ada", "Ben"))
        .containsEntry("og:title", List.of("Shared"))
        .containsEntry("datepublished", List.of("2024-05-01"))
        .containsEntry("twitter:card", List.of("large"))
        .containsEntry("og:card", List.of("large"));
  }

  @Test
  void titleFallsBackToSharedTitlesAndFirstHeading() {
    String heading = "<h2>Other</h2><h1>Head <i>line</i></h1>";
    String twitter = "<meta name=twitter:title content=Short>" + heading;
    String shared = "<meta property=og:title content=Shared>" + twitter;
    assertThat(read("<title>Own</title>" + shared).title()).isEqualTo("Own");
    assertThat(read("<title> </title>" + shared).title()).isEqualTo("Shared");
    assertThat(read(twitter).title()).isEqualTo("Short");
    assertThat(read(heading).title()).isEqualTo("Head line");
    assertThat(read("<h3>Third</h3><h2>Second</h2><h2>Other</h2>").title()).isEqualTo("Second");
    assertThat(read("<a>stray</a><svg><title>Icon</title></svg><title>Late</title>").title())
        .isEqualTo("Late");
    assertThat(read("text").title()).isEmpty();
  }

  @Test
  void descriptionFallsBackToSharedDescription() {
    String shared = "<meta property=og:description content=Shared>";
    assertThat(read(shared + "<meta name=description content=Own>").description()).isEqualTo("Own");
    assertThat(read(shared + "<meta name=description content=''>").description())
        .isEqualTo("Shared");
  }

  @Test
  void headingsAreThoseThatReadersSee() {
    assertThat(
            read("""
            <header><h1>Site</h1></header><div style="display: none"><h2>Hidden</h2></div>
            <h2 hidden>Later</h2><h2>Usage<a href="#usage">¶</a></h2><h3><button>Is it free?</button></h3><h4></h4>
                <div role="heading" aria-level="4">Prices</div>
            """)
                .headings())
        .containsExactly(
            new Heading(1, "Site"),
            new Heading(2, "Usage"),
            new Heading(3, "Is it free?"),
            new Heading(4, "Prices"));
  }

  @Test
  void relationsNameTranslationsFeedsAndNeighbours() {
    assertThat(
            read("""
            <link rel="canonical" href="/b">
            <link rel="alternate" hreflang="de" href="/de/b">
            <link rel="ALTERNATE home" type="application/atom+xml" title="News" href="feed">
            <link rel="alternate stylesheet" href="dark.css"><link rel="icon" href="i.png">
            <a rel="next nofollow" href="?page=2">older</a><a rel="prev" href="mailto:x">-</a>
            """)
                .relations())
        .containsExactly(
            new Relation("canonical", "http://h.example/b", "", "", ""),
            new Relation("alternate", "http://h.example/de/b", "de", "", ""),
            new Relation(
                "alternate", "http://h.example/a/feed", "", "application/atom+xml", "News"),
            new Relation("next", "http://h.example/a/b?page=2", "", "", ""));
  }

  @Test
  void framesAreLinks() {
    assertThat(read("<frameset><frame src=menu><frame src=/text></frameset>").links())
        .containsExactly("http://h.example/a/menu", "http://h.example/text");
    assertThat(read("<iframe src=//v.example/1></iframe><iframe data-src=2></iframe>").links())
        .containsExactly("http://v.example/1", "http://h.example/a/2");
  }

  @Test
  void documentInAFrameIsPartOfThePage() {
    HtmlContent content =
        read("<p>a</p><iframe srcdoc='<p>b <a href=c>d</a><img src=e.png>'></iframe>");
    assertThat(content.text()).isEqualTo("a\nb d");
    assertThat(content.links()).containsExactly("http://h.example/a/c");
    assertThat(content.images()).containsExactly("http://h.example/a/e.png");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          <img src="a.png">                                                           | a.png
          <img src="data:image/gif;base64,R0" data-src="a.png">                       | a.png
          <img src="blank.gif" data-original="a.png">                                 | a.png
          <img data-lazy-src="a.png">                                                 | a.png
          <img src="s.png" srcset="m.png 1x, a.png 2x">                               | a.png
          <img srcset="m.png 400w,a.png 1200w, s.png 30w" src="m.png">                | a.png
          <img srcset="a.png, m.png 0.5x">                                            | a.png
          <img src="s.png" srcset="data:image/gif;base64,R0 9w" data-srcset="a.png 5w"> | a.png
          <picture><source srcset="w.webp"><img src="a.png"></picture>                | a.png
          <picture><source srcset="a.png 2x"><img src="data:,"></picture>             | a.png
          <noscript><img src="a.png"></noscript>                                      | a.png
          <img srcset="http://h.example/a/c,d/a.png 2x">                              | c,d/a.png
          """)
  void imageIsTheLargestVersion(String html, String expected) {
    assertThat(read(html).images()).containsExactly("http://h.example/a/" + expected);
  }

  @Test
  void imagesWithoutAddressAreLeftOut() {
    assertThat(read("<img><img src=''><img src='data:,'><img srcset=' , ,'>").images()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<div id=root></div><script src=app.js></script>",
        "<div id=app> </div><script>start()</script>",
        "<script>location = '/next'</script>",
        "<p>Loading…</p><noscript>Please enable JavaScript.</noscript><script src=a.js></script>"
      })
  void emptyPageNeedsScripts(String html) {
    assertThat(read(html).needsScripts()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<h1>It works</h1>",
        "<h1>It works</h1><script src=count.js></script>",
        "<div id=root></div>",
        "<img src=a.png><script src=count.js></script>",
        ""
      })
  void shortPageNeedsNoScripts(String html) {
    assertThat(read(html).needsScripts()).isFalse();
  }

  @Test
  void longPageNeedsNoScripts() {
    String text = "<p>" + "A page with text of its own. ".repeat(20) + "</p>";
    assertThat(read("<div id=root></div><script src=a.js></script>" + text).needsScripts())
        .isFalse();
  }
}
