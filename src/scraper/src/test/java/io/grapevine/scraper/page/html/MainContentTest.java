package io.grapevine.scraper.page.html;

import static io.grapevine.scraper.page.html.HtmlContentTest.read;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MainContentTest {
  /** Paragraphs of 190 letters with a number in front. */
  private static String paragraphs(int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(number -> "<p>" + number + sentence() + "</p>")
        .collect(Collectors.joining());
  }

  private static String sentence() {
    return " birds were counted on the lake this spring, and most of them had come back early."
        .repeat(2);
  }

  private static String numbers(String text) {
    return text.replaceAll("[^\\d\\n]", "").replace('\n', ' ');
  }

  @Test
  void articleIsFoundAmongWhatSurroundsIt() {
    String html =
        """
        <div class="cookie-banner"><p>We use cookies to make this site better for you, and our
          partners use them too. You can agree, or choose which of them you would like to have.</p></div>
        <div id="top"><a href="/">Home</a> <a href="/news">News</a> <a href="/sport">Sport</a></div>
        <div class="layout-with-sidebar"><article>
          <h1>The birds are back</h1><div class="byline">By Ada One</div>
          <p>A lead.</p>
          <div class="text">%s
            <div class="newsletter-box"><p>%s</p></div>
            <figure><img src="lake.jpg"><figcaption>The lake</figcaption></figure>
            <h2>How they count</h2>%s<h2>Read more</h2><ul><li><a href="/b">Other birds</a></ul>
          </div>
          <div class="share">Share this</div>
        </article>
        <div class="right"><h3>Latest</h3><ul><li><a href="/1">A storm is near</a> today</ul></div></div>
        <div id="comments"><p>99%s</p></div>
        """
            .formatted(paragraphs(1, 4), sentence(), paragraphs(4, 6), sentence());
    HtmlContent content = read(html);
    assertThat(content.text())
        .startsWith("A lead.\n1 birds")
        .contains("\nHow they count\n4 birds")
        .doesNotContain("cookies", "Home", "Ada", "The lake", "Read more", "Share", "storm", "99");
    assertThat(numbers(content.text())).isEqualTo(" 1 2 3  4 5");
    assertThat(content.markdown())
        .startsWith("# The birds are back\n\nA lead.")
        .contains("![](http://h.example/a/lake.jpg)\n\nThe lake");
  }

  @Test
  void contributionsToForumAreItsText() {
    String posts =
        IntStream.range(1, 6)
            .mapToObj(number -> "<div class=comment>" + paragraphs(number, number + 1) + "</div>")
            .collect(Collectors.joining());
    assertThat(numbers(read("<h1>Birds</h1>" + posts + "<p>Log in.</p>").text()))
        .contains("1 2 3 4 5");
  }

  @Test
  void repliesInForumAreItsText() {
    String thread = paragraphs(1, 4) + "<div class=reply>" + paragraphs(4, 6) + "</div>";
    assertThat(numbers(read(thread).text())).isEqualTo("1 2 3");
    assertThat(numbers(read("<base href='http://h.example/forum/7'>" + thread).text()))
        .isEqualTo("1 2 3 4 5");
  }

  @Test
  void longTextWithoutScriptsIsThePage() {
    assertThat(
            numbers(read("<div id=app></div><noscript>" + paragraphs(1, 4) + "</noscript>").text()))
        .isEqualTo("1 2 3");
  }

  @Test
  void pageThatWaitsForScriptToShowItIsRead() {
    String hidden = "<div style='visibility: hidden'>" + paragraphs(1, 16) + "</div>";
    assertThat(numbers(read("<p>Loading</p>" + hidden).text())).endsWith("13 14 15");
  }

  @Test
  void partsThatReactSentLaterAreInTheirPlaces() {
    String html =
        """
        <main>%s<!--$?--><template id="B:1a"></template><!--/$-->%s</main>
        <div hidden id="S:1a">%s</div><script>$RC("B:1a","S:1a")</script>
        """
            .formatted(paragraphs(1, 3), paragraphs(5, 7), paragraphs(3, 5));
    assertThat(numbers(read(html).text())).isEqualTo("1 2 3 4 5 6");
  }

  @Test
  void listOfLinksIsKeptWhole() {
    String cards =
        IntStream.range(10, 60)
            .mapToObj(
                number ->
                    "<div class=card><a href=/%d><h3>Story %d</h3></a>Short.</div>"
                        .formatted(number, number))
            .collect(Collectors.joining());
    assertThat(numbers(read("<main><h1>All</h1>" + cards + "</main>").text())).contains("10", "59");
  }

  @Test
  void textBesideSmallMainElementIsKept() {
    String beside = "<div class=content>" + paragraphs(1, 6) + "</div>";
    assertThat(numbers(read("<main id=skip><h1>Head</h1></main>" + beside).text()))
        .contains("1 2 3 4 5");
  }

  @Test
  void sectionsOfDocumentationAreKept() {
    String sections =
        IntStream.range(1, 5)
            .mapToObj(
                number ->
                    "<section><h2>Part %d</h2>%s<pre>run --fast</pre></section>"
                        .formatted(number, paragraphs(number, number + 1)))
            .collect(Collectors.joining());
    assertThat(read("<nav>Menu</nav><div class=doc>" + sections + "</div>").text())
        .contains("Part 1\n1 birds", "Part 4\n4 birds")
        .endsWith("run --fast")
        .doesNotContain("Menu");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<p>x</p>",
        "<div><p>one two three four five six seven eight nine ten eleven twelve thirteen</p>",
        "<p class='share comment nav'>x",
        "<table><tr><td>",
        "<ul><li class=comment>x",
        "<blockquote>x",
        "<a href=x><b><div>x",
        "<noscript>x",
        "<h1><span>x",
        "<code><b>x",
        "<div itemscope itemprop=a>x"
      })
  @Timeout(60)
  @Tag("nightly")
  void hostilePageTakesLinearTime(String unit) {
    int tags = (int) unit.chars().filter(character -> character == '<').count();
    HtmlContent content = read(unit.repeat(250_000 / tags));
    assertThat(content.text().length()).isLessThanOrEqualTo(100_000);
    assertThat(content.markdown().length()).isLessThanOrEqualTo(100_000);
  }
}
