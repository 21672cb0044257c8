package io.grapevine.scraper;

import io.grapevine.job.Content;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.JsonText;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.limits.HeapBudget;
import io.grapevine.work.PayloadInspector;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.work.http.HttpUrl;
import io.grapevine.work.http.NameResolver;
import java.net.InetAddress;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import tools.jackson.databind.node.ObjectNode;

/**
 * Fetches a web page and extracts its content as a {@link ScrapedPage}. Most status codes,
 * including 404, are returned as results. If this worker cannot reach the site, or the site refuses
 * it with 403, 429 or 503, another worker tries.
 */
final class WebScrapeHandler implements PayloadInspector, AutoCloseable {

  /**
   * Number of concurrent jobs. They spend most of their time waiting for a response or a rate
   * limit.
   */
  static final int CONCURRENCY = 16;

  /** The name of this work type. */
  static final WorkType TYPE = new WorkType("web-scrape");

  /** Maximum number of characters of a refusal page that are quoted in the error message. */
  private static final int MAX_EXCERPT_LENGTH = 200;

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
              "errorMessage": {"not": "is a masked value from an earlier job; enter the real value"}
            }
          },
          "maxBytes": {
            "description": "Maximum number of bytes to read; a longer page is truncated. The default is 5 MiB.",
            "type": "integer",
            "minimum": 1,
            "maximum": 20971520
          }
        }
      }
      """;

  private final PageFetcher fetcher;
  private final ScrapeConfig config;

  private final boolean isEnabled;

  /**
   * Limits the heap used by jobs that raise {@code maxBytes} above the default. Memory for other
   * jobs is bounded by the number of slots.
   */
  private final HeapBudget largeBodies = HeapBudget.ofHeap(8);

  /**
   * @param tls the TLS context for https targets, usually the platform's default
   * @param own supplies this machine's current addresses, which must not be fetched
   * @param isEnabled whether this machine's worker offers the type
   */
  WebScrapeHandler(
      ScrapeConfig config,
      NameResolver resolver,
      SSLContext tls,
      Supplier<Set<InetAddress>> own,
      boolean isEnabled) {
    this.isEnabled = isEnabled;
    this.fetcher = new PageFetcher(config, resolver, tls, own);
    this.config = config;
  }

  @Override
  public WorkType type() {
    return TYPE;
  }

  @Override
  public String description() {
    return "Fetches a web page and returns its status, title, text, links and metadata.";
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
      return ""; // The worker reports the invalid URL when the job runs.
    }
  }

  /** Treats all header values as secret, because any header could carry a credential. */
  @Override
  public Set<String> secrets() {
    return Set.of("headers");
  }

  @Override
  public WorkResult run(WorkContext job) throws InterruptedException {
    PageRequest request = job.payloadAs(PageRequest.class);
    job.progress(0, "fetching " + request.url());
    int maxSize = request.maxSize(config);
    try (var _ = largeBodies.await(maxSize > config.maxBodySize() ? maxSize : 0)) {
      return result(request, fetcher.fetch(request, job), job);
    }
  }

  private WorkResult result(PageRequest request, FetchedPage page, WorkContext job)
      throws InterruptedException {
    long size = page.body().bytes().length;
    job.progress(80, "reading " + size + " bytes");
    ObjectNode read;
    try (var _ = HeapBudget.PARSING.await(ScrapedPage.memoryFor(page))) {
      read = ScrapedPage.read(request.url(), page);
    }
    String excerpt = read.path("title").asString() + " " + read.path("text").asString();
    fetcher.checkRefusal(page, WellFormedText.shortened(excerpt.strip(), MAX_EXCERPT_LENGTH));
    return WorkResult.json(read);
  }

  @Override
  public void close() {
    fetcher.close();
  }
}
