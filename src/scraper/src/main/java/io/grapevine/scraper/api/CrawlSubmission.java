package io.grapevine.scraper.api;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.PayloadError;
import io.grapevine.job.Content;
import io.grapevine.limits.HeapBudget;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.binding.RawJson;
import io.grapevine.rest.binding.RequestRecord;
import io.grapevine.scraper.worker.CrawlPlan;
import io.grapevine.scraper.worker.CrawlScope;
import io.grapevine.scraper.worker.PageUrl;
import io.grapevine.scraper.worker.WebScrapeHandler;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Size;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.hibernate.validator.constraints.Range;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The start pages and the limits of a crawl.
 *
 * @param page further members of each page's payload
 */
record CrawlSubmission(
    @NotNull(message = "is required: a list of URLs")
        @Size(min = 1, message = "must have at least one URL")
        @Size(max = MAX_URLS, message = "must have at most {max} URLs")
        List<String> urls,
    @Range(max = CrawlPlan.MAX_PAGES, message = IN_RANGE) @Nullable Integer depth,
    @Range(min = 1, max = CrawlPlan.MAX_PAGES, message = IN_RANGE) @Nullable Integer maxPages,
    @Nullable CrawlScope scope,
    @Nullable Boolean sitemap,
    @Nullable RawJson page)
    implements RequestRecord {
  static final int MAX_URLS = 10_000;
  private static final int MAX_URL_LENGTH = 2_048;
  private static final int PAGES_DEFAULT = 10_000;

  /** The heap that a tree of JSON can take, as a multiple of the length of its text. */
  private static final long TREE_COPIES = 50;

  /** Each page has the settings in its payload, in memory. */
  private static final int MAX_SETTINGS_LENGTH = 64 << 20;

  @Override
  public void check(Errors errors) {
    for (int i = 0; !errors.has("urls") && i < urls.size(); i++) {
      String url = requireNonNullElse(urls.get(i), "");
      if (url.length() > MAX_URL_LENGTH) {
        errors.add("must have at most %s characters".formatted(MAX_URL_LENGTH), "urls", i);
      } else if (PageUrl.normalised(url).isEmpty()) {
        errors.add("must be an absolute http or https URL without a user name", "urls", i);
      }
    }
    String objection = JsonBody.objection(settings());
    if (objection != null) {
      throw errors.malformed("The value of page " + objection);
    }
    if (!settings().startsWith("{")) {
      errors.add("must be an object", "page");
    } else if (withSettings(it -> it.has("url"))) {
      errors.add("is set for each page; use urls", "page", "url");
    }
  }

  private <T> T withSettings(Function<JsonNode, T> action) {
    try (var _ = HeapBudget.PARSING.reserve(TREE_COPIES * settings().length())) {
      return action.apply(JsonBody.VALUES.readTree(settings()));
    }
  }

  private String settings() {
    return page == null || page.equals(RawJson.NULL) ? "{}" : page.text();
  }

  /**
   * The payload of the crawl's batch.
   *
   * @throws ProblemException if the members do not fit together
   */
  Content toPayload() {
    return withSettings(this::toPayload);
  }

  private Content toPayload(JsonNode members) {
    List<PayloadError> errors = new ArrayList<>();
    CrawlScope reach = requireNonNullElse(scope, CrawlScope.HOST);

    for (String header : members.path("headers").propertyNames()) {
      if (reach != CrawlScope.HOST
          && !WebScrapeHandler.HEADERS_FOR_ALL_SITES.contains(header.toLowerCase(Locale.ROOT))) {
        errors.add(
            new PayloadError(
                "/page/headers/" + header,
                "would be sent to sites that you do not know; use the scope HOST"));
      }
    }
    List<String> pages = startPages();
    int limit = requireNonNullElse(maxPages, Math.max(PAGES_DEFAULT, pages.size()));
    if (pages.size() > limit) {
      errors.add(
          new PayloadError(
              "/maxPages", "must be at least %s, since so many start".formatted(pages.size())));
    }
    String settings = members.toString();
    if ((long) limit * settings.length() > MAX_SETTINGS_LENGTH) {
      errors.add(new PayloadError("/page", "is too long for so many pages; lower maxPages"));
    }
    if (!errors.isEmpty()) {
      throw refusal(errors);
    }
    return CrawlPlan.payload(
        requireNonNullElse(depth, CrawlPlan.MAX_PAGES),
        limit,
        reach,
        pages,
        settings.substring(1, settings.length() - 1));
  }

  /** The start pages, each once. Sitemaps come first, so that their pages have the least depth. */
  private List<String> startPages() {
    List<String> pages = urls.stream().map(url -> PageUrl.normalised(url).orElseThrow()).toList();
    Set<String> all = new LinkedHashSet<>();
    if (Objects.equals(sitemap, true)) {
      pages.forEach(url -> all.addAll(PageUrl.sitemaps(url)));
    }
    all.addAll(pages);
    return List.copyOf(all);
  }
}
