package io.grapevine.scraper.worker;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.JobTrees;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.network.Networks;
import io.grapevine.network.TestPeer;
import io.grapevine.storage.jobs.JobStoreConfig;
import io.grapevine.storage.jobs.JobStores;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.work.BatchPlanner;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Crawls over several workers, also when the requester dies. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class CrawlTest {
  private static final WorkType PAGE = new WorkType("page");
  private static final String SITE = "https://example.com/";
  private static final int SLOTS = 4;
  private static final int PAGES_BEFORE_GATE = 900;
  private static final Duration PATIENCE = Duration.ofSeconds(40);

  private static final JobStoreConfig KEPT =
      JobStores.config(Duration.ofDays(1), 10_000, 1 << 28, Duration.ofSeconds(15));

  private final KeyPair identity = KeyPair.generate(new SecureRandom());
  private final Map<String, Integer> fetched = new ConcurrentHashMap<>();
  private final List<AutoCloseable> open = new ArrayList<>();
  private final List<TestPeer> workers = new ArrayList<>();

  /** Keeps a crawl from ending before the test has interrupted it. */
  private final CountDownLatch gate = new CountDownLatch(1);

  @TempDir private Path directory;

  /**
   * A site without an end: page n links to the pages 3n + 1 to 3n + 3 and to the first one. Each
   * seventh page is missing.
   */
  private final class Site implements BatchPlanner {
    @Override
    public WorkType type() {
      return PAGE;
    }

    @Override
    public String description() {
      return "Fetches a page.";
    }

    @Override
    public String payloadSchema() {
      return "{}";
    }

    @Override
    public String example() {
      return "{\"url\": \"" + SITE + "0\"}";
    }

    @Override
    public int concurrency() {
      return SLOTS;
    }

    @Override
    public BatchPlan plan(Content pages) {
      return CrawlPlan.of(pages);
    }

    @Override
    public WorkResult run(WorkContext job) throws InterruptedException {
      String url = job.payloadAs(Payload.class).url();
      fetched.merge(url, 1, Integer::sum);
      if (fetched.size() > PAGES_BEFORE_GATE) {
        gate.await();
      }
      int page = Integer.parseInt(url.substring(SITE.length()));
      if (page % 7 == 6) {
        throw WorkFailedException.permanent("there is no such page");
      }
      List<String> links = IntStream.rangeClosed(0, 3).mapToObj(i -> link(page, i)).toList();
      return WorkResult.json(Map.of("url", url, "links", links, "text", "x".repeat(200)));
    }

    private static String link(int page, int number) {
      return SITE + (number == 0 ? 0 : 3 * page + number);
    }
  }

  private record Payload(String url) {}

  @BeforeEach
  void start() throws IOException {
    TreeMap<WorkType, Integer> types = new TreeMap<>(Map.of(PAGE, SLOTS));
    HandlerCatalog catalog = new HandlerCatalog(List.of(new Site()));
    for (int i = 0; i < 2; i++) {
      workers.add(
          TestPeer.of(
              Networks.OWN,
              setup -> setup.worker(Settings.worker(types).config(), Runners.of(catalog, types))));
    }
  }

  @AfterEach
  void stop() throws Exception {
    gate.countDown();
    for (AutoCloseable one : open.reversed()) {
      one.close();
    }
    workers.forEach(TestPeer::close);
  }

  @Test
  void crawlFetchesEachPageOnce() throws Exception {
    TestPeer requester = requester(database());
    JobId crawl = submit(requester, CrawlPlan.MAX_PAGES, 300);
    Job job = requester.coordination.await(crawl, PATIENCE).orElseThrow();
    assertThat(job.status()).as("although pages are missing").isEqualTo(JobStatus.SUCCEEDED);
    Map<String, String> pages = results(requester, crawl);
    assertThat(pages).hasSize(300).containsOnlyKeys(fetched.keySet());
    assertThat(fetched.values()).containsOnly(1);
    assertThat(pages)
        .hasEntrySatisfying(SITE + 6, line -> assertThat(line).contains("no such page"));
    assertThat(requester.counts(crawl).total()).isEqualTo(300);
  }

  @Test
  void restartedRequesterContinuesTheCrawl() throws Exception {
    Database database = database();
    TestPeer before = requester(database);
    JobId crawl = submit(before, CrawlPlan.MAX_PAGES, 1_000);
    await().atMost(PATIENCE).until(() -> before.counts(crawl).succeeded() > 200);
    Map<String, String> delivered = results(before, crawl);
    database.close();
    before.kill();
    gate.countDown();

    TestPeer again = requester(database());
    assertThat(again.coordination.await(crawl, PATIENCE).orElseThrow().status())
        .isEqualTo(JobStatus.SUCCEEDED);
    assertThat(results(again, crawl)).hasSize(1_000).containsAllEntriesOf(delivered);
    assertThat(delivered).hasSizeGreaterThan(200);
    assertThat(delivered.keySet()).allMatch(url -> fetched.getOrDefault(url, 0) == 1);
  }

  @Test
  void cancelledCrawlKeepsItsPages() throws Exception {
    TestPeer requester = requester(database());
    JobId crawl = submit(requester, CrawlPlan.MAX_PAGES, CrawlPlan.MAX_PAGES);
    await().atMost(PATIENCE).until(() -> requester.counts(crawl).succeeded() > 50);
    requester.coordination.cancel(crawl, "enough");
    assertThat(requester.coordination.await(crawl, PATIENCE).orElseThrow().status())
        .isEqualTo(JobStatus.CANCELLED);
    assertThat(results(requester, crawl)).hasSizeGreaterThan(50);
  }

  private static JobId submit(TestPeer requester, int depth, int maxPages) {
    Submission answer =
        requester.coordination.submit(
            new JobRequest(
                PAGE,
                CrawlPlan.payload(depth, maxPages, CrawlScope.HOST, List.of(SITE + 0), ""),
                JobOptions.DEFAULTS,
                "",
                null));
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().id();
  }

  /** All lines by their pages, of which none has two. */
  private static Map<String, String> results(TestPeer requester, JobId crawl) {
    Map<String, String> pages = new TreeMap<>();
    for (JobTrees.Ended page : requester.ended(crawl, 0)) {
      String text =
          page.failure() == null ? page.result().get().bytes().text() : page.failure().detail();
      assertThat(pages.put(requireNonNull(page.key()), text)).as(page.key()).isNull();
    }
    return pages;
  }

  private TestPeer requester(Database database) throws IOException {
    SqlJobStore jobs = JobStores.open(database, identity.peerId(), KEPT, InstantSource.system());
    HandlerCatalog catalog = new HandlerCatalog(List.of(new Site()));
    TestPeer requester =
        TestPeer.of(() -> Networks.own(identity), setup -> setup.store(jobs).catalog(catalog));
    requester.startParentWatch(jobs);
    open.add(jobs);
    open.add(requester);
    for (TestPeer worker : workers) {
      worker.connect(requester);
    }
    return requester;
  }

  private Database database() {
    Database database =
        Database.open(DatabaseConfig.of("jdbc:sqlite:" + directory.resolve("jobs.db")));
    open.add(database);
    return database;
  }
}
