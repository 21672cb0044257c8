package io.grapevine.scraper.page;

import static org.assertj.core.api.Assertions.assertThat;

import org.jsoup.Jsoup;
import org.jsoup.parser.Parser;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

class FeedTest {
  private static Feed feed(String xml) {
    return Feed.of(Jsoup.parse(xml, "", Parser.xmlParser()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "entry|<title>if a&lt;b then List&lt;String&gt;</title>|if a<b then List<String>",
        "entry|<summary>Use &lt;b&gt;x&lt;/b&gt; &amp;amp;</summary>|Use <b>x</b> &amp;",
        "entry|<summary type='html'>&lt;p&gt;a &amp;lt; b</summary>|a < b",
        "entry|<content type='xhtml'><div>The <b>&lt;p&gt;</b> tag</div></content>|The <p> tag",
        "entry|<content type='xhtml'><div><p>One</p><p>two<br/>3</p></div></content>|One two 3",
        "item|<title>The &lt;br&gt; in Map&lt;K, V&gt;</title>|The <br> in Map<K, V>",
        "item|<title><![CDATA[It&#8217;s AT&T]]></title>|It’s AT&T",
        "item|<title><![CDATA[On <i>Ulysses</i>]]></title>|On Ulysses",
        "item|<description>if a&lt;b then c</description>|if a<b then c",
        "item|<description>a&lt;br&gt;b &amp;lt;c&amp;gt;</description>|a b <c>",
        "item|<description><![CDATA[<img src='a.png'>Text]]></description>|Text"
      })
  void markupIsRemovedOnlyFromHtml(String entry, String content, String text) {
    assertThat(feed("<" + entry + ">" + content).text()).isEqualTo(text);
  }

  @Test
  void textOfAJsonFeedIsPlain() {
    String json = "{\"items\":[{\"summary\":\"a<b\"},{\"content_text\":\"<p>\"}]}";
    assertThat(Feed.of(JsonMapper.shared().readTree(json)).text()).isEqualTo("a<b\n<p>");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "Thu, 24 Dec 26 10:00:00 +0000|2026-12-24T10:00Z",
        "24 Dec 99 10:00 EST|1999-12-24T10:00-05:00",
        "Mon, 24 December 2026 9:05:07 +01:00|2026-12-24T09:05:07+01:00",
        "Thursday, 24-Dec-26 10:00:00 GMT|2026-12-24T10:00Z",
        "thu,  3 sept 2026 10:00:00 +0200 (CEST)|2026-09-03T10:00+02:00",
        "Dec 24, 2026 12:30 AM GMT+1|2026-12-24T00:30+01:00",
        "24 Dec 2026|2026-12-24",
        "2026-12-24 10:00:00|2026-12-24T10:00",
        "2026-12-24T10:00:00.5-0500|2026-12-24T10:00:00.500-05:00",
        "31 Feb 2026 10:00 GMT|31 Feb 2026 10:00 GMT",
        "24 Dec 2026 10:00 IST|24 Dec 2026 10:00 IST",
        "yesterday|yesterday"
      })
  void dateIsIso8601OrStaysAsItIs(String written, String published) {
    assertThat(feed("<item><pubDate>" + written).entries().getFirst().published())
        .isEqualTo(published);
  }
}
