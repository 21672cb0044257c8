package io.grapevine.scraper.worker;

import io.grapevine.job.Content;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.JsonText;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.limits.HeapBudget;
import io.grapevine.scraper.page.html.PlainText;
import io.grapevine.work.PayloadInspector;
import io.grapevine.work.ReadinessReporter;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.work.http.HttpUrl;
import io.grapevine.work.http.NameResolver;
import java.net.InetAddress;
import java.nio.charset.UnsupportedCharsetException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import javax.net.ssl.SSLContext;
import tools.jackson.databind.node.ObjectNode;

/**
 * Fetches a web page and extracts its content as a {@link ScrapedPage}. Most statuses are results,
 * 404 for example. If this worker cannot reach the site, or the site refuses it with 403, 429 or
 * 503, another worker tries.
 */
public final class WebScrapeHandler implements ReadinessReporter, PayloadInspector, AutoCloseable {

  /** Most runs wait: for a site, or for their turn. */
  static final int CONCURRENCY = 16;

  /** The tree of a page takes about this many times its bytes. */
  private static final int TREE_FACTOR = 12;

  /** The name of this work type. */
  public static final WorkType TYPE = new WorkType("web-scrape");

  /** Characters of a page with which a site refused. */
  private static final int MAX_SEEN_LENGTH = 200;

  private static final String SCHEMA =
      """
      {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "type": "object",
        "required": ["url"],
        "additionalProperties": false,
        "properties": {
          "url": {
            "description": "The page to fetch: an absolute http or https URL without a user name.",
            "type": "string",
            "maxLength": 2048,
            "pattern": "^[hH][tT][tT][pP][sS]?://[^/?#\\\\s]",
            "errorMessage": {
              "pattern": "must be an absolute http or https URL"
            }
          },
          "headers": {
            "description": "Headers of the request, such as Cookie, Authorization, User-Agent or If-None-Match.",
            "type": "object",
            "maxProperties": 50,
            "propertyNames": {"pattern": "^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}$"},
            "additionalProperties": {
              "type": "string",
              "maxLength": 8192,
              "pattern": "^[\\t -~]*$",
              "not": {"const": "***"},
              "errorMessage": {"not": "is the hidden value of an earlier job; enter the real one"}
            }
          },
          "maxBytes": {
            "description": "Bytes of the page that are read; the rest is cut off. If absent 5 MiB, and up to 50 MiB of a sitemap or feed.",
            "type": "integer",
            "minimum": 1,
            "maximum": 20971520
          },
          "render": {
            "description": "Runs the scripts of the page first. Needs a worker with Chromium.",
            "type": "boolean"
          }
        }
      }
      """;

  private final PageFetcher fetcher;
  private final ScrapeConfig config;
  private final Readiness readiness;
  private final boolean isEnabled;

  /**
   * Bodies are on the heap. The slots limit those of the usual size, and this limits the others.
   */
  private final HeapBudget largeBodies = HeapBudget.ofHeap(8);

  /**
   * @param tls the TLS context for https targets, usually the platform's default
   * @param own the present addresses of this machine, which are refused
   * @param isEnabled whether this machine's worker offers the type
   */
  public WebScrapeHandler(
      ScrapeConfig config,
      NameResolver resolver,
      SSLContext tls,
      Supplier<Set<InetAddress>> own,
      boolean isEnabled) {
    this.isEnabled = isEnabled;
    this.fetcher = new PageFetcher(config, resolver, tls, own);
    this.config = config;
    this.readiness =
        fetcher.renders()
            ? new Readiness(Attributes.of(Map.of("browser", "chromium")))
            : Readiness.READY;
  }

  @Override
  public WorkType type() {
    return TYPE;
  }

  @Override
  public String description() {
    return "Fetches a web page and returns its title, text, headings, links, images and metadata.";
  }

  @Override
  public String payloadSchema() {
    return SCHEMA;
  }

  @Override
  public String example() {
    return "{\"url\": \"https://example.com/\"}";
  }

  @Override
  public int concurrency() {
    return CONCURRENCY;
  }

  @Override
  public Readiness readiness(Requirements wanted) {
    return readiness;
  }

  @Override
  public boolean isOfferedByDefault() {
    return isEnabled;
  }

  /** The pages of a batch are grouped by their host and port. */
  @Override
  public String group(Content page) {
    try {
      return HttpUrl.parse(JsonText.members(page.bytes(), Set.of("url")).getOrDefault("url", ""))
          .uri()
          .getRawAuthority();
    } catch (WorkFailedException malformed) {
      return ""; // The worker tells the client what is wrong with the URL.
    }
  }

  /** A site can take a credential in a header of any name, so all values count as secret. */
  @Override
  public Set<String> secrets() {
    return Set.of("headers");
  }

  @Override
  public WorkResult run(WorkContext job) throws InterruptedException {
    PageRequest request = job.payloadAs(PageRequest.class);
    job.progress(0, "fetching " + request.url());
    PageRequest list = request.forLargestList(config);
    try (HeapBudget.Reserved memory = reserve(request)) {
      int maxList = list.maxSize(config);
      ToIntFunction<FetchedPage> larger =
          start -> request.wantsMoreOf(start, config) && memory.tryGrowTo(maxList) ? maxList : 0;
      FetchedPage page = fetcher.fetch(request, larger, job);
      if (!request.wantsMoreOf(page, config)) {
        return result(request, page, job);
      }
    }
    // Others had the memory. A wait for it during the fetch would have used up its time.
    try (var _ = reserve(list)) {
      return result(request, fetcher.fetch(list, _ -> 0, job), job);
    }
  }

  private HeapBudget.Reserved reserve(PageRequest request) throws InterruptedException {
    int size = request.maxSize(config);
    return largeBodies.await(size > config.maxBodySize() ? size : 0);
  }

  private WorkResult result(PageRequest request, FetchedPage page, WorkContext job)
      throws InterruptedException {
    job.progress(80, "reading " + page.body().size() + " bytes");
    ObjectNode read;
    Bytes body = page.body();
    try (var _ = HeapBudget.PARSING.await(body.isLarge() ? TREE_FACTOR * body.size() : 0)) {
      read = ScrapedPage.read(request.url(), page, config.limits());
    } catch (UnsupportedCharsetException missing) {
      throw WorkFailedException.unreachable(
              ("The page has the encoding %s, which the Java of this worker lacks. Use a worker"
                      + " that runs the jar on a Java with the module jdk.charsets.")
                  .formatted(missing.getCharsetName()))
          .after(Duration.ofDays(1));
    }
    String seen = read.path("title").asString() + " " + read.path("text").asString();
    fetcher.checkRefusal(page, PlainText.shorten(seen.strip(), MAX_SEEN_LENGTH));
    return WorkResult.json(read);
  }

  @Override
  public void close() {
    fetcher.close();
  }
}
