package io.grapevine.scraper.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.JobTrees;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.fuzz.Records;
import io.grapevine.network.TestPeer;
import io.grapevine.scraper.pace.SharedRateLimit;
import io.grapevine.testing.RawServer;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.work.http.AllowedTarget;
import io.grapevine.work.http.NameResolver;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Crawls a site on loopback with {@code web-scrape}, whose results must have what a crawl reads.
 */
@Tag("nightly")
class SiteCrawlTest {
  private static final WorkType TYPE = new WorkType("web-scrape");
  private static final Duration PATIENCE = Duration.ofSeconds(40);

  private final Map<String, Integer> fetched = new ConcurrentHashMap<>();

  /** Each page without a name of its own links to one that is deeper, so the site has no end. */
  private void answer(String request, OutputStream out) throws IOException {
    String path = request.split(" ", 3)[1];
    fetched.merge(path, 1, Integer::sum);
    String type = "text/html";
    String body =
        switch (path) {
          case "/" -> links("/a#part", "/a", "/private", "/many", "https://other.example/");
          case "/many" ->
              links(IntStream.range(0, 5_000).mapToObj(i -> "/n" + i).toArray(String[]::new));
          case "/robots.txt" -> {
            type = "text/plain";
            yield "User-agent: *\nDisallow: /private\nSitemap: ORIGIN/pages.xml\n";
          }
          case "/pages.xml" -> {
            type = "application/xml";
            yield "<urlset><url><loc>ORIGIN/hidden</loc></url></urlset>";
          }
          default -> links(path + "/next");
        };
    String origin = server.url("");
    out.write(
        RawServer.response(
            "200 OK\r\nContent-Type: " + type, body.replace("ORIGIN", origin).getBytes(UTF_8)));
  }

  private static String links(String... paths) {
    return Stream.of(paths)
        .map("<a href='%s'>link</a>"::formatted)
        .collect(Collectors.joining("\n", "<title>page</title>", ""));
  }

  private final RawServer server;

  SiteCrawlTest() throws IOException {
    server = new RawServer(this::answer);
  }

  @Test
  void crawlOfASiteWithoutEndHasItsFirstPages() throws Exception {
    String origin = server.url("");
    List<String> start = new ArrayList<>(PageUrl.sitemaps(origin + "/"));
    start.add(origin + "/");
    try (server;
        WebScrapeHandler handler = handler(Duration.ZERO, (type, site, interval) -> Duration.ZERO);
        TestPeer peer = peer(handler, 4)) {
      Content plan = CrawlPlan.payload(CrawlPlan.MAX_PAGES, 60, CrawlScope.HOST, start, "");
      // Otherwise a page that takes two seconds, as the first may in a cold JVM, is fetched again.
      JobOptions once = JobOptions.builder().maxAttempts(1).build();
      JobId crawl = accepted(peer.coordination.submit(new JobRequest(TYPE, plan, once, "", null)));
      assertThat(peer.coordination.await(crawl, PATIENCE).orElseThrow().status())
          .isEqualTo(JobStatus.SUCCEEDED);
      Map<String, String> pages = pages(peer, crawl, origin);
      assertThat(pages)
          .hasSize(60)
          .containsKeys("/", "/robots.txt", "/pages.xml", "/hidden", "/a", "/many", "/n0");
      assertThat(pages)
          .hasEntrySatisfying("/private", code -> assertThat(code).isEqualTo("WORK_FAILED"));
      fetched.remove("/robots.txt"); // Also read for its rules.
      assertThat(fetched.values()).containsOnly(1);
    }
  }

  @Test
  void pageWithSeveralSpellingsHasOneLine() throws Exception {
    String page = links("/~ann", "/%7Eann", "/x/y", "/x/z/../y", "/q", "/q?", "/docs", "/docs/");
    RawServer.Answer site =
        (request, out) ->
            out.write(
                RawServer.response(
                    request.startsWith("GET /docs ") ? "301 Moved\r\nLocation: /docs/" : "200 OK",
                    page.getBytes(UTF_8)));
    try (server;
        RawServer spelled = new RawServer(site);
        WebScrapeHandler handler = handler(Duration.ZERO, (_, _, _) -> Duration.ZERO);
        TestPeer peer = peer(handler, 1)) {
      JobId crawl =
          submit(peer, CrawlPlan.payload(9, 60, CrawlScope.HOST, List.of(spelled.url("/")), ""));
      peer.coordination.await(crawl, PATIENCE);
      assertThat(pages(peer, crawl, spelled.url("")))
          .containsOnlyKeys("/", "/~ann", "/x/y", "/q", "/docs/");
    }
  }

  /** The slow site would keep both slots of the worker if its pages waited there. */
  @Test
  void siteWithALongDelayDoesNotHoldUpOthers() throws Exception {
    List<String> pages = new ArrayList<>();
    try (RawServer slow = new RawServer(this::answer)) {
      for (int i = 0; i < 10; i++) {
        pages.add(slow.url("/slow" + i));
        pages.add(server.url("/quick" + i));
      }
      Set<String> begun = ConcurrentHashMap.newKeySet();
      SharedRateLimit pace =
          (type, site, interval) ->
              site.endsWith(":" + slow.port()) && !begun.add(site)
                  ? Duration.ofMinutes(5)
                  : Duration.ZERO;
      try (server;
          WebScrapeHandler handler = handler(Duration.ofSeconds(1), pace);
          TestPeer peer = peer(handler, 2)) {
        JobId crawl = submit(peer, CrawlPlan.payload(0, 20, CrawlScope.HOST, pages, ""));
        await().atMost(PATIENCE).until(() -> peer.counts(crawl).succeeded() == 11);
        assertThat(fetched.keySet()).filteredOn(path -> path.contains("quick")).hasSize(10);
      }
    }
  }

  private static WebScrapeHandler handler(Duration interval, SharedRateLimit pace)
      throws Exception {
    return new WebScrapeHandler(
        Records.with(
            ScrapeConfig.DEFAULT,
            Map.of(
                "allowedTargets",
                List.of(AllowedTarget.parse("127.0.0.0/8")),
                "politeness",
                new ScrapeConfig.Politeness("", interval, true))),
        NameResolver.system(),
        SSLContext.getDefault(),
        Set::of,
        pace);
  }

  private static TestPeer peer(WebScrapeHandler handler, int slots) throws IOException {
    TreeMap<WorkType, Integer> types = new TreeMap<>(Map.of(TYPE, slots));
    HandlerCatalog catalog = new HandlerCatalog(List.of(handler));
    return TestPeer.withStore(
        setup ->
            setup
                .catalog(catalog)
                .worker(Settings.worker(types).config(), Runners.of(catalog, types)));
  }

  private static JobId submit(TestPeer peer, Content pages) {
    return accepted(
        peer.coordination.submit(new JobRequest(TYPE, pages, JobOptions.DEFAULTS, "", null)));
  }

  private static JobId accepted(Submission answer) {
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().id();
  }

  /** The failure code of each page by its path; empty for a result. */
  private static Map<String, String> pages(TestPeer peer, JobId crawl, String origin) {
    Map<String, String> pages = new TreeMap<>();
    for (JobTrees.Ended page : peer.ended(crawl, 0)) {
      pages.put(
          requireNonNull(page.key()).substring(origin.length()),
          page.failure() == null ? "" : page.failure().code().name());
    }
    return pages;
  }
}
