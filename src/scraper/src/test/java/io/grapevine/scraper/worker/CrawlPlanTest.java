package io.grapevine.scraper.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Content;
import io.grapevine.job.ListTypes;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.job.batch.LeftOut;
import io.grapevine.storage.jobs.GrowingBatch;
import io.grapevine.testing.Randomised;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

class CrawlPlanTest {
  private static final String SITE = "https://example.com/";

  private final List<GrowingBatch> open = new ArrayList<>();

  @AfterEach
  void close() {
    open.forEach(GrowingBatch::close);
    open.clear();
  }

  /** A crawl from one page, whose pages end when the test says so. */
  private final class Crawl {
    final BatchPlan plan;
    final GrowingBatch batch;

    Crawl(int depth, int maxPages, CrawlScope scope, String... urls) {
      Content payload = CrawlPlan.payload(depth, maxPages, scope, List.of(urls), "");
      plan = CrawlPlan.of(payload);
      batch = new GrowingBatch(payload, plan);
      open.add(batch);
    }

    List<String> pages() {
      return batch.items().stream().map(plan::key).toList();
    }

    void end(int number, String... links) {
      end(number, "HTML", List.of(links));
    }

    void end(int number, String kind, List<String> links) {
      end(number, Map.of("kind", kind, "links", links));
    }

    void endAt(int number, String finalUrl, String... links) {
      end(number, Map.of("finalUrl", finalUrl, "kind", "HTML", "links", links));
    }

    void end(int number, Map<String, Object> members) {
      endWith(number, JsonMapper.shared().writeValueAsString(members));
    }

    void endWith(int number, String json) {
      batch.succeed(number, Content.of(Content.JSON, json.getBytes(UTF_8)));
    }
  }

  @Test
  void pagesOfASiteAreFetchedOnce() {
    Crawl crawl = new Crawl(9, 100, CrawlScope.HOST, SITE);
    crawl.end(1, SITE + "a", SITE + "#top", SITE + "b", SITE + "a#part", "https://other.example/");
    assertThat(crawl.pages()).containsExactly(SITE, SITE + "a", SITE + "b");
    crawl.end(2, SITE, SITE + "b", SITE + "c");
    assertThat(crawl.pages()).containsExactly(SITE, SITE + "a", SITE + "b", SITE + "c");
  }

  @Test
  void pagesOfAPlainBatchTakeTurnsBySite() {
    BatchPlan plan = CrawlPlan.of(Content.of(ListTypes.ITEMS, new byte[0]));
    assertThat(plan.growth().isAllowed()).isFalse();
    assertThat(plan.group("{\"render\": true, \"url\": \"http://a.example:81/x\"}"))
        .isEqualTo("a.example:81");
  }

  @Test
  void sitesDoNotWaitForEachOther() {
    String other = "https://other.example/";
    Crawl crawl = new Crawl(9, 100, CrawlScope.ANY, SITE, other);
    crawl.end(2, other + "1", SITE + "1");
    crawl.end(3, other + "2");
    assertThat(crawl.pages()).containsExactly(SITE, other, other + "1", SITE + "1", other + "2");
    crawl.end(4, SITE + "2");

    assertThat(crawl.pages()).endsWith(SITE + "2");
  }

  @Test
  void depthCountsTheLinksFromAStartPage() {
    Crawl crawl = new Crawl(1, 100, CrawlScope.HOST, SITE);
    crawl.end(1, SITE + "1");
    crawl.end(2, SITE + "2");
    assertThat(crawl.pages()).containsExactly(SITE, SITE + "1");
  }

  @Test
  void pagesOfASitemapAreStartPages() {
    Crawl crawl = new Crawl(0, 100, CrawlScope.HOST, SITE + "sitemap.xml", SITE);
    crawl.end(1, "SITEMAP", List.of(SITE + "sitemap-1.xml"));
    crawl.end(2, SITE + "linked");
    crawl.end(3, "SITEMAP", List.of(SITE + "a", SITE + "b"));
    crawl.end(4, SITE + "linked");
    assertThat(crawl.pages())
        .containsExactly(
            SITE + "sitemap.xml", SITE, SITE + "sitemap-1.xml", SITE + "a", SITE + "b");
  }

  @Test
  void robotsFileNamesSitemaps() {
    Crawl crawl = new Crawl(0, 100, CrawlScope.HOST, PageUrl.sitemaps(SITE).getFirst(), SITE);

    String robots =
        "User-agent: *\\nSitemap: %sa.xml\\n sitemap:%sb.xml\\nSitemap: /c.xml"
            .formatted(SITE, SITE);
    for (int page = 1; page <= 2; page++) {
      String json =
          "{\"url\":\"%s\",\"text\":\"%s\"}".formatted(crawl.pages().get(page - 1), robots);
      crawl.endWith(page, json);
    }

    assertThat(crawl.pages())
        .containsExactly(SITE + "robots.txt", SITE, SITE + "a.xml", SITE + "b.xml");
  }

  @Test
  void scopeDecidesWhichLinksAreFollowed() {
    String[] links = {
      "http://www.example.com/",
      "https://a.example.com/",
      "https://notexample.com/",
      "https://example.com.evil.example/",
      "https://example.com:8443/",
    };
    Map<CrawlScope, Integer> followed = new HashMap<>();
    for (CrawlScope scope : CrawlScope.values()) {
      Crawl crawl = new Crawl(9, 100, scope, SITE);
      crawl.end(1, links);
      followed.put(scope, crawl.pages().size() - 1);
    }
    assertThat(followed)
        .isEqualTo(Map.of(CrawlScope.HOST, 1, CrawlScope.DOMAIN, 2, CrawlScope.ANY, 5));
  }

  @Test
  void mediaAreNotFetched() {
    Crawl crawl = new Crawl(9, 100, CrawlScope.ANY, SITE);
    crawl.end(1, SITE + "a.JPG", SITE + "b.zip?x=1", SITE + "c.html", SITE + "d?file=e.png");
    assertThat(crawl.pages()).containsExactly(SITE, SITE + "c.html", SITE + "d?file=e.png");
  }

  @Test
  void foundPagesGetTheSettingsOfTheStartPages() {
    Content payload =
        CrawlPlan.payload(9, 9, CrawlScope.HOST, List.of(SITE), "\"headers\":{\"X\":\"}\\\"\"}");
    BatchPlan plan = CrawlPlan.of(payload);
    assertThat(plan.item(SITE + "a"))
        .isEqualTo("{\"url\":\"https://example.com/a\",\"headers\":{\"X\":\"}\\\"\"}}");
  }

  @Test
  void crawlStopsAtItsMostPages() {
    Crawl crawl = new Crawl(CrawlPlan.MAX_PAGES, 50, CrawlScope.HOST, SITE, SITE + "trap");
    crawl.end(1, IntStream.range(0, 5_000).mapToObj(i -> SITE + i).toArray(String[]::new));
    assertThat(crawl.pages()).hasSize(50).endsWith(SITE + 47);
    crawl.end(2, SITE + 1, SITE + 48, SITE + "more");
    assertThat(crawl.batch.leftOut())
        .containsExactly(new LeftOut(LeftOut.MAX_ITEMS, 4_953, SITE + 48));
  }

  @Test
  void linkBackToASecureSiteIsFollowedSecurely() {
    Crawl crawl = new Crawl(9, 100, CrawlScope.ANY, SITE);
    crawl.end(1, "http://example.com/a", SITE + "a", "http://other.example/a");
    assertThat(crawl.pages()).containsExactly(SITE, SITE + "a", "http://other.example/a");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"[1]", "{\"links\":{\"a\":1}}", "{\"links\":[1,[\"x\"],{},null]}", "1", "x"})
  void resultThatIsNoPageHasNoLinks(String json) {
    Crawl crawl = new Crawl(9, 100, CrawlScope.HOST, SITE);
    crawl.endWith(1, json);
    assertThat(crawl.pages()).containsExactly(SITE);
  }

  /** A site of random links, crawled with pages that end in any order. */
  @Test
  @Tag("nightly")
  void orderOfResultsMakesNoDifference() {
    Randomised.runs(20)
        .check(
            random -> {
              Map<String, List<String>> site = site(random);

              Crawl plain = new Crawl(100, 100, CrawlScope.HOST, SITE + 0);
              for (int page = 1; page <= plain.pages().size(); page++) {
                plain.end(page, "HTML", links(site, plain, page));
              }
              Crawl crawl = new Crawl(100, 100, CrawlScope.HOST, SITE + 0);
              List<Integer> open = new ArrayList<>(List.of(1));
              while (!open.isEmpty()) {
                int known = crawl.pages().size();
                Collections.shuffle(open, Random.from(random));
                int page = open.removeLast();
                crawl.end(page, "HTML", links(site, crawl, page));
                for (int found = known + 1; found <= crawl.pages().size(); found++) {
                  open.add(found);
                }
              }
              assertThat(crawl.pages()).containsExactlyInAnyOrderElementsOf(plain.pages());
              assertThat(crawl.batch.leftOut()).isEqualTo(plain.batch.leftOut());
            });
  }

  private static List<String> links(Map<String, List<String>> site, Crawl crawl, int page) {
    return site.getOrDefault(crawl.pages().get(page - 1), List.of());
  }

  private static Map<String, List<String>> site(RandomGenerator random) {
    int size = 1 + random.nextInt(80);
    Map<String, List<String>> site = new LinkedHashMap<>();
    for (int page = 0; page < size; page++) {
      site.put(
          SITE + page,
          IntStream.range(0, random.nextInt(8))
              .mapToObj(_ -> SITE + random.nextInt(size))
              .toList());
    }
    return site;
  }

  @Test
  void crawlSaysWhatItHasLeftOut() {
    Crawl crawl = new Crawl(0, 100, CrawlScope.HOST, SITE, SITE + "sitemap.xml");
    crawl.end(1, SITE + "ü", SITE + "listed");
    crawl.end(2, Map.of("kind", "SITEMAP", "truncated", true, "links", List.of(SITE + "listed")));
    assertThat(crawl.batch.leftOut())
        .containsExactly(
            new LeftOut(LeftOut.MAX_DEPTH, 1, SITE + "%C3%BC"),
            new LeftOut(CrawlPlan.TRUNCATED, 1, SITE + "sitemap.xml"));
  }

  @Test
  void startPageThatRedirectsMovesTheScopeAndLaterPagesDoNot() {
    String moved = "https://new.example/";
    String other = "https://other.example/";
    Crawl crawl = new Crawl(9, 100, CrawlScope.HOST, SITE);
    crawl.endAt(1, moved, moved + "a", "http://new.example/b", other);
    crawl.endAt(2, moved + "a", moved, moved + "c");
    crawl.endAt(3, other, other + "x");
    assertThat(crawl.pages()).containsExactly(SITE, moved + "a", moved + "b", moved + "c");
  }

  @Test
  void targetOfARedirectIsNotFetchedAgain() {
    Crawl crawl = new Crawl(9, 100, CrawlScope.HOST, SITE);
    crawl.end(1, SITE + "old");
    crawl.endAt(2, SITE + "new", SITE + "new", SITE + "a");
    assertThat(crawl.pages()).containsExactly(SITE, SITE + "old", SITE + "a");
    assertThat(crawl.batch.leftOut()).isEmpty();
  }

  @Test
  void redirectsToAKnownPageAreCountedButNotThoseToAnError() {
    Crawl crawl = new Crawl(9, 100, CrawlScope.HOST, SITE);
    crawl.end(1, SITE + "a", SITE + "b", SITE + "c", SITE + "d");
    crawl.endAt(2, SITE);
    crawl.endAt(3, SITE);
    crawl.end(4, Map.of("finalUrl", SITE + "lost", "statusCode", 404));
    crawl.end(5, Map.of("finalUrl", SITE + "lost", "statusCode", 404));
    assertThat(crawl.batch.leftOut())
        .containsExactly(new LeftOut(LeftOut.DUPLICATE, 2, SITE + "a"));
  }

  @Test
  void sitemapsOnAnotherHostGiveOnlyPagesOfTheSiteThatNamesThem() {
    String cdn = "https://cdn.example/";
    String owner = "#sitemap-of=example.com";
    Crawl crawl = new Crawl(0, 100, CrawlScope.HOST, SITE + "robots.txt");
    crawl.end(1, Map.of("kind", "TEXT", "text", "Sitemap: " + cdn + "index"));
    crawl.end(2, Map.of("kind", "SITEMAP", "sitemapIndex", true, "links", List.of(cdn + "1.gz")));
    crawl.end(3, "SITEMAP", List.of(cdn + "page", SITE + "hidden", "https://other.example/"));
    assertThat(crawl.pages())
        .containsExactly(
            SITE + "robots.txt", cdn + "index" + owner, cdn + "1.gz" + owner, SITE + "hidden");
  }

  @Test
  void pageInPlaceOfASitemapOnAnotherHostDoesNotMoveTheScope() {
    Crawl crawl = new Crawl(9, 100, CrawlScope.HOST, SITE + "robots.txt");
    crawl.end(1, Map.of("text", "Sitemap: https://cdn.example/map.xml"));
    crawl.endAt(2, "https://cdn.example/", "https://cdn.example/prices");
    assertThat(crawl.pages()).hasSize(2);
  }

  @Test
  void missingSitemapDoesNotMoveTheScope() {
    Crawl crawl = new Crawl(9, 100, CrawlScope.HOST, SITE + "sitemap.xml");
    crawl.endAt(1, "https://hoster.example/", "https://hoster.example/prices");
    assertThat(crawl.pages()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "http://a.example/x, true", "https://a.example/x, true", "http://b.example/x, false",
    "https://www.a.example/x, false", "http://a.example:81/x, false", "https://new.example/x, false"
  })
  void secretHeadersGoOnlyToTheHostsOfTheStartPages(String url, boolean hasSecrets) {
    String settings = "\"headers\":{\"Cookie\":\"secret\",\"Accept\":\"*/*\"},\"maxBytes\":5";
    List<String> start = List.of("http://a.example/", "https://b.example/");
    BatchPlan plan = CrawlPlan.of(CrawlPlan.payload(9, 9, CrawlScope.HOST, start, settings));
    assertThat(plan.item(url))
        .isEqualTo(
            "{\"url\":\""
                + url
                + "\","
                + (hasSecrets ? settings : settings.replace("\"Cookie\":\"secret\",", ""))
                + "}");
  }

  /** The site has the same links at every address. A plus stands for the page's own URL. */
  @ParameterizedTest
  @CsvSource({
    "infra/www/index.html, 4", "a/, 4", "1/, 7", "a/b/c/d/e/f/g/, 4", "a/ b/, 69",
    "news/ shop/ help/ team/ jobs/, 76", "+?a=1, 4", "+&amp;, 4", "+x, 7", "+%3Fto%253D, 5"
  })
  void endlessLinksComeToAnEnd(String links, int pages) {
    Crawl crawl = new Crawl(99, 500, CrawlScope.HOST, SITE + "?");
    for (int page = 1; page <= crawl.pages().size(); page++) {
      String url = crawl.pages().get(page - 1);
      crawl.end(
          page,
          Stream.of(links.split(" "))
              .map(
                  link ->
                      link.startsWith("+")
                          ? url + link.substring(1)
                          : URI.create(url).resolve(link).toString())
              .toArray(String[]::new));
    }
    assertThat(crawl.pages()).hasSizeBetween(3, pages);
    assertThat(crawl.batch.leftOut())
        .extracting(LeftOut::reason)
        .containsExactly(CrawlPlan.REPETITION);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2024/01/ 2024/01/01/",
        "1/1/1/ 1/1/1/1/",
        "docs/docs/ docs/docs/docs/",
        "x a/a/a/a/a/",
        "a/a/a/a/1 a/a/a/a/2",
        "?id=1 ?id=1&id=2&id=3&id=4&id=5",
        "?p=100 ?p=1000"
      })
  void linkThatOnlyLooksEndlessIsFollowed(String pageAndLink) {
    String[] paths = pageAndLink.split(" ", -1);
    Crawl crawl = new Crawl(9, 100, CrawlScope.HOST, SITE + paths[0]);
    crawl.end(1, SITE + paths[1]);
    assertThat(crawl.pages()).endsWith(SITE + paths[1]);
  }
}
