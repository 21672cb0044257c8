package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.libp2p.fuzz.Records;
import io.grapevine.testing.RawServer;
import io.grapevine.work.TestContext;
import io.grapevine.work.http.NameResolver;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

@Tag("slow")
class PolitenessPolicyTest extends ScrapeFixture {
  private static final String OK = "200 OK\r\nContent-Type: text/plain";

  /** What the site answers by path, besides 404. */
  private final Map<String, byte[]> site = new ConcurrentHashMap<>();

  private WebScrapeHandler polite() throws Exception {
    return polite(Duration.ofSeconds(1));
  }

  private WebScrapeHandler polite(Duration interval) throws Exception {
    ScrapeConfig.Politeness politeness =
        new ScrapeConfig.Politeness("ops@example.org", interval, true);
    return handler(
        Records.with(
            ScrapeConfig.DEFAULT, Map.of("allowedTargets", LOOPBACK, "politeness", politeness)),
        NameResolver.system());
  }

  private RawServer site() throws IOException {
    return server(
        (line, out) ->
            out.write(
                site.getOrDefault(path(line), RawServer.response("404 Not Found", new byte[0]))));
  }

  private void page(String path, String head, String body) {
    site.put(path, RawServer.response(head, body.getBytes(UTF_8)));
  }

  private static String path(String request) {
    return request.split(" ", 3)[1];
  }

  private static List<String> paths(RawServer server) {
    return server.requests().stream().map(PolitenessPolicyTest::path).toList();
  }

  @Test
  void robotsTxtIsReadOnceAndObeyed() throws Exception {
    page(
        "/robots.txt", OK, "User-agent: grapevine\nDisallow: /private\n\nUser-agent: *\nDisallow:");
    page("/open", OK, "hello");
    RawServer server = site();
    WebScrapeHandler handler = polite();
    assertThat(scrape(handler, server.url("/open")).path("text").asString()).isEqualTo("hello");
    Failure failure = failureOf(handler, server.url("/private/x"));
    assertThat(failure.code()).isEqualTo(FailureCode.WORK_FAILED);
    assertThat(failure.detail()).contains("robots.txt").contains("does not allow");
    assertThat(paths(server)).containsExactly("/robots.txt", "/open");
  }

  @Test
  void largeRulesOfManySitesPushTheOldestOutOfTheCache() throws Exception {
    page("/robots.txt", OK, "User-agent: *\nDisallow: /\n#" + "x".repeat(490 << 10));
    WebScrapeHandler handler = polite();
    RawServer first = site();
    failureOf(handler, first.url("/"));
    for (int i = 0; i < 50; i++) {
      failureOf(handler, site().url("/"));
    }

    assertThat(failureOf(handler, first.url("/")).detail()).contains("does not allow");
    assertThat(paths(first)).containsExactly("/robots.txt", "/robots.txt");
  }

  @Test
  void redirectToAForbiddenPageIsNotFollowed() throws Exception {
    page("/robots.txt", OK, "User-agent: *\nDisallow: /private");
    page("/open", "302 Found\r\nLocation: /private", "");
    RawServer server = site();
    assertThat(failureOf(polite(), server.url("/open")).detail()).contains("does not allow");
    assertThat(paths(server)).containsExactly("/robots.txt", "/open");
  }

  @Test
  void redirectedRobotsTxtIsObeyedWhateverItsContentType() throws Exception {
    page("/robots.txt", "301 Moved\r\nLocation: /rules", "");
    page(
        "/rules", "200 OK\r\nContent-Type: application/octet-stream", "User-agent: *\nDisallow: /");

    assertThat(failureOf(polite(), site().url("/open")).detail()).contains("does not allow");
  }

  @Test
  void siteWithoutRulesCanBeFetched() throws Exception {
    page("/", OK, "hello");
    RawServer server = site();
    assertThat(scrape(polite(), server.url("/")).path("text").asString()).isEqualTo("hello");
  }

  @Test
  void siteThatThisWorkerMayNotFetchIsNotTriedAgainHere() throws Exception {
    RawServer target = forbidden("127.0.0.2", 0);
    Failure failure = failureOf(polite(), target.url("/"));
    assertThat(failure.detail()).contains("leads to a loopback address");
    assertThat(failure.retryAfter()).hasDays(1);
    assertThat(target.connections()).isZero();
  }

  @Test
  void robotsTxtIsNotFollowedToAForbiddenAddress() throws Exception {
    RawServer target = forbidden("127.0.0.2", 0);
    page("/robots.txt", "301 Moved\r\nLocation: " + target.url("/robots.txt"), "");

    assertThat(failureOf(polite(), site().url("/")).detail()).contains("loopback address");
    assertThat(target.connections()).isZero();
  }

  @Test
  void siteIsNotFetchedUntilItsRobotsTxtArrivesWhole() throws Exception {
    page("/robots.txt", OK, "User-agent: *\nDisallow: /private");
    byte[] whole = site.getOrDefault("/robots.txt", new byte[0]);
    site.put("/robots.txt", Arrays.copyOf(whole, whole.length - "Disallow: /private".length()));
    RawServer server = site();
    WebScrapeHandler handler = polite();

    assertThat(failureOf(handler, server.url("/private")).retryable()).isTrue();
    site.put("/robots.txt", whole);
    assertThat(failureOf(handler, server.url("/private")).detail()).contains("does not allow");
    assertThat(paths(server)).containsExactly("/robots.txt", "/robots.txt");
  }

  @Test
  void siteIsNotFetchedWhileItsRobotsTxtReturnsAServerError() throws Exception {
    page("/robots.txt", "503 Down", "");
    page("/", OK, "hello");
    RawServer server = site();
    WebScrapeHandler handler = polite();
    assertThat(failureOf(handler, server.url("/")).code()).isEqualTo(FailureCode.UNREACHABLE);
    assertThat(failureOf(handler, server.url("/")).retryAfter()).isPositive();
    assertThat(paths(server)).containsExactly("/robots.txt");
  }

  @ParameterizedTest
  @CsvSource({"300, 100", "100, 300", "0, 300"})
  void nextPageIsDeferredForTheLongerOfIntervalAndCrawlDelay(int interval, int delay)
      throws Exception {
    page("/robots.txt", OK, "User-agent: *\nCrawl-delay: " + delay);
    RawServer server = site();
    WebScrapeHandler handler = polite(Duration.ofSeconds(interval));
    scrape(handler, server.url("/first"));

    Failure failure = failureOf(handler, server.url("/second"));

    assertThat(failure.code()).isEqualTo(FailureCode.DEFERRED);
    assertThat(failure.retryAfter()).isBetween(Duration.ofSeconds(200), Duration.ofSeconds(300));
    assertThat(paths(server)).containsExactly("/robots.txt", "/first");
  }

  @Test
  void shortIntervalIsAwaitedAtTheWorker() throws Exception {
    Duration interval = Duration.ofMillis(200);
    RawServer server = site();
    WebScrapeHandler handler = polite(interval);
    scrape(handler, server.url("/warm-up"));
    long start = System.nanoTime();

    for (int page = 0; page < 2; page++) {
      scrape(handler, server.url("/" + page));
    }

    assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(interval);
  }

  @Test
  void intervalDelaysNeitherARedirectWithinASiteNorAnotherSite() throws Exception {
    page("/old", "301 Moved\r\nLocation: /new", "");
    page("/new", OK, "hello");
    WebScrapeHandler handler = polite(Duration.ofMinutes(5));

    for (RawServer server : List.of(site(), site())) {
      assertThat(scrape(handler, server.url("/old")).path("text").asString()).isEqualTo("hello");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 503})
  void refusalByASiteFailsAsUnreachableWithItsStatusAndPageText(int status) throws Exception {
    page("/", status + " No\r\nContent-Type: text/html", "<title>Robots?</title><p>Go away");
    RawServer server = site();
    Failure failure = failureOf(polite(), server.url("/"));
    assertThat(failure.code()).isEqualTo(FailureCode.UNREACHABLE);
    assertThat(failure.detail()).contains("status " + status).contains("Robots? Go away");
    assertThat(failure.retryAfter()).isNull();
  }

  @ParameterizedTest
  @CsvSource({"/, 429 No", "/robots.txt, 429 No", "/, '503 Busy\r\nRetry-After: 1'"})
  void limitOfASiteDefersThePage(String path, String head) throws Exception {
    page(path, head, "");

    Failure failure = failureOf(polite(), site().url("/"));

    assertThat(failure.code()).isEqualTo(FailureCode.DEFERRED);
    assertThat(failure.retryAfter()).hasSeconds(1);
  }

  @Test
  void siteIsLeftAloneForAsLongAsItAsks() throws Exception {
    page("/", "429 Slow down\r\nRetry-After: 1000", "");
    page("/other", OK, "hello");
    RawServer server = site();
    WebScrapeHandler handler = polite();
    assertThat(failureOf(handler, server.url("/")).retryAfter()).hasSeconds(1000);
    Failure second = failureOf(handler, server.url("/other"));
    assertThat(second.detail()).contains("asked this worker to slow down");
    assertThat(second.code()).isEqualTo(FailureCode.DEFERRED);
    assertThat(second.retryAfter()).isBetween(Duration.ofSeconds(900), Duration.ofSeconds(1000));
    assertThat(paths(server)).containsExactly("/robots.txt", "/");
  }

  @Test
  void headersOfTheJobAreSentToItsSiteOnly() throws Exception {
    RawServer other = serverOf(OK, "there".getBytes(UTF_8));
    page("/", "302 Found\r\nLocation: " + other.url("/"), "");
    RawServer server = site();
    String payload =
        JsonMapper.shared()
            .writeValueAsString(
                Map.of(
                    "url",
                    server.url("/"),
                    "headers",
                    Map.of("Cookie", "a=1", "X-Key", "k", "User-Agent", "me")));
    handler().run(TestContext.of(payload));
    assertThat(server.requests())
        .singleElement()
        .satisfies(
            sent -> assertThat(sent).contains("Cookie: a=1\n", "X-Key: k\n", "User-Agent: me\n"));
    assertThat(other.requests())
        .singleElement()
        .satisfies(
            sent ->
                assertThat(sent).contains("User-Agent: me\n").doesNotContain("Cookie", "X-Key"));
  }

  @Test
  void requestNamesTheContact() throws Exception {
    RawServer server = serverOf(OK, "hello".getBytes(UTF_8));
    scrape(polite(), server.url("/"));
    assertThat(server.requests())
        .allSatisfy(
            sent ->
                assertThat(sent)
                    .contains("User-Agent: Mozilla/5.0 (compatible; Grapevine; +ops@example.org)"));
  }

  @Test
  void pageThatHasNotChangedIsNotSentAgain() throws Exception {
    RawServer server =
        serverOf("200 OK\r\nContent-Type: text/plain\r\nETag: \"v1\"", "hello".getBytes(UTF_8));
    assertThat(scrape(handler(), server.url("/")).path("etag").asString()).isEqualTo("\"v1\"");
    RawServer later = serverOf("304 Not Modified", new byte[0]);
    String payload =
        JsonMapper.shared()
            .writeValueAsString(
                Map.of("url", later.url("/"), "headers", Map.of("If-None-Match", "\"v1\"")));
    byte[] result = handler().run(TestContext.of(payload)).content().bytes().array();
    assertThat(JsonMapper.shared().readTree(result).path("statusCode").asInt()).isEqualTo(304);
    assertThat(later.requests())
        .singleElement()
        .satisfies(sent -> assertThat(sent).contains("If-None-Match: \"v1\"\n"));
  }
}
