package io.grapevine.scraper.page;

import io.grapevine.scraper.page.html.HtmlContent;
import io.grapevine.scraper.page.html.Omission;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A document of the web, read as what it is.
 *
 * @param content the title, links and whatever else it says of itself
 * @param text what a person reads; of JSON only the beginning of a value that is too long
 * @param leftOut why parts of the document are missing
 * @param entries the entries of a feed
 * @param json the value of a JSON document
 * @param isSitemapIndex whether the links are further sitemaps
 */
public record WebDocument(
    DocumentKind kind,
    HtmlContent content,
    String text,
    Set<Omission> leftOut,
    List<FeedEntry> entries,
    @Nullable JsonNode json,
    boolean isSitemapIndex) {
  /** Whether a part of the document is missing. */
  public boolean truncated() {
    return !leftOut.isEmpty();
  }
}
