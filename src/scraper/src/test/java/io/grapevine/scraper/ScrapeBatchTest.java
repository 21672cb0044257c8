package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.fuzz.Records;
import io.grapevine.network.TestPeer;
import io.grapevine.testing.RawServer;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.work.http.NameResolver;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A batch with the pages of a slow site and a quick one, at a real peer. */
@Tag("slow")
class ScrapeBatchTest extends ScrapeFixture {
  private static final Duration PATIENCE = Duration.ofSeconds(40);
  private static final String OK = "200 OK\r\nContent-Type: text/plain";
  private static final byte[] TEXT = "hello".getBytes(UTF_8);
  private static final int PAGES = 10;

  @Test
  void batchRunsFourPagesOfAHostAtOnce() throws Exception {
    RawServer slow =
        server(
            (_, out) -> {
              try {
                end.await();
              } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
              }
              out.write(RawServer.response(OK, TEXT));
            });
    try (TestPeer peer = peer(handler(LOOPBACK, NameResolver.system(), PATIENCE), 2 * PAGES)) {
      // With further attempts, a page that takes long would be fetched a second time.
      JobOptions once = JobOptions.builder().maxAttempts(1).build();
      JobId batch = submit(peer, once, slow, serverOf(OK, TEXT));

      await()
          .atMost(PATIENCE)
          .until(() -> peer.counts(batch).succeeded() == PAGES && slow.requests().size() >= 4);
      assertThat(slow.requests()).hasSize(4);

      end.countDown();
      await().atMost(PATIENCE).until(() -> peer.counts(batch).succeeded() == 2 * PAGES);
    }
  }

  /** The slow site would keep both slots of the worker if its pages waited there. */
  @Test
  void siteWithALongDelayDoesNotHoldUpOthers() throws Exception {
    RawServer slow = serverOf(OK, "User-agent: *\nCrawl-delay: 300".getBytes(UTF_8));
    RawServer quick = serverOf(OK, TEXT);
    ScrapeConfig.Politeness robotsOnly = new ScrapeConfig.Politeness("", Duration.ZERO, true);
    ScrapeConfig config =
        Records.with(
            ScrapeConfig.DEFAULT, Map.of("allowedTargets", LOOPBACK, "politeness", robotsOnly));
    try (TestPeer peer = peer(handler(config, NameResolver.system()), 2)) {
      JobId batch = submit(peer, JobOptions.DEFAULTS, slow, quick);

      await().atMost(PATIENCE).until(() -> peer.counts(batch).succeeded() == PAGES + 1);
      assertThat(slow.requests()).as("robots.txt and one page").hasSize(2);
    }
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

  /** Submits all pages of one site before those of the next. */
  private static JobId submit(TestPeer peer, JobOptions options, RawServer... sites) {
    String lines =
        Stream.of(sites)
            .flatMap(site -> IntStream.range(0, PAGES).mapToObj(page -> site.url("/" + page)))
            .map(url -> payload(url) + "\n")
            .collect(Collectors.joining());
    Content pages = Content.of(ListTypes.ITEMS, lines.getBytes(UTF_8));
    Submission answer = peer.coordination.submit(new JobRequest(TYPE, pages, options, "", null));
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().id();
  }
}
