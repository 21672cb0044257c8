package io.grapevine.scraper.worker;

import io.grapevine.job.Content;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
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
 * Fetches a web page and extracts its content as a {@link ScrapedPage}. Most statuses are results,
 * 404 for example. If this worker cannot reach the site, or the site refuses it with 403, 429 or
 * 503, another worker tries.
 */
public final class WebScrapeHandler implements PayloadInspector, AutoCloseable {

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
            "description": "Bytes of the page that are read; the rest is cut off. The default is 5 MiB.",
            "type": "integer",
            "minimum": 1,
            "maximum": 20971520
          },
          "render": {
            "description": "Rendering has been removed, so this can only be false.",
            "const": false,
            "errorMessage": {"const": "has been removed; to run the scripts of a page, use a browser in a work type of your own"}
          }
        }
      }
      """;

  private final PageFetcher fetcher;
  private final ScrapeConfig config;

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
    try (var _ = HeapBudget.PARSING.await(size > Bytes.MAX_PIECE ? TREE_FACTOR * size : 0)) {
      read = ScrapedPage.read(request.url(), page);
    }
    String seen = read.path("title").asString() + " " + read.path("text").asString();
    fetcher.checkRefusal(page, WellFormedText.shortened(seen.strip(), MAX_SEEN_LENGTH));
    return WorkResult.json(read);
  }

  @Override
  public void close() {
    fetcher.close();
  }
}
