package io.grapevine.work.web;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.grapevine.work.web.page.Body;
import io.grapevine.work.web.page.DocumentKind;
import io.grapevine.work.web.page.DocumentReader;
import io.grapevine.work.web.page.FeedEntry;
import io.grapevine.work.web.page.HtmlContent;
import io.grapevine.work.web.page.PlainText;
import io.grapevine.work.web.page.Relation;
import io.grapevine.work.web.page.WebDocument;
import java.util.List;
import java.util.Map;
import org.apache.hc.core5.http.HttpHeaders;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The result of {@code web-scrape}. A missing text is empty.
 *
 * @param url as requested
 * @param finalUrl that answered, after redirects
 * @param statusCode of the final answer, 404 for example
 * @param contentType header of the final answer
 * @param kind what the document is, whatever the header says
 * @param byteCount size of the final answer's body after decompression; of media, which are not
 *     downloaded, the announced size
 * @param truncated whether a part of the document is missing: the connection broke, the document is
 *     damaged, or it is longer than the limits
 * @param language BCP 47 tag that the page names
 * @param authors by the structured data, else by the metadata
 * @param published when, as the page writes it; most write a date of ISO 8601
 * @param metadata the values of the page's meta elements by name, in lower case
 * @param headings in the order of the page
 * @param text the main text, one line per block
 * @param markdown the main text with its structure, links and images
 * @param links absolute http and https URLs, each once
 * @param images likewise
 * @param relations pages that this one names as related, such as its translations
 * @param structuredData blocks of JSON-LD, and items of microdata in the same form
 * @param needsScripts whether there is hardly any text because scripts would write it
 * @param etag of this version of the page: sent as the header If-None-Match of a later job, it
 *     gives status 304 if the page is still the same; left out if there is none
 * @param entries of a feed; left out if there are none
 * @param json the value of a JSON document; left out for others
 */
record ScrapedPage(
    String url,
    String finalUrl,
    int statusCode,
    String contentType,
    DocumentKind kind,
    long byteCount,
    boolean truncated,
    String title,
    String language,
    String description,
    List<String> authors,
    String published,
    Map<String, List<String>> metadata,
    List<HtmlContent.Heading> headings,
    String text,
    String markdown,
    List<String> links,
    List<String> images,
    List<Relation> relations,
    List<JsonNode> structuredData,
    boolean needsScripts,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) String etag,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<FeedEntry> entries,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable JsonNode json) {
  private static final int HEADER_LENGTH_MAX = 2_000;

  /** Reads the page that was fetched for a URL. */
  static ScrapedPage read(String url, FetchedPage page, HtmlContent.Limits limits)
      throws InterruptedException {
    String address = page.address().toString();
    WebDocument document =
        new DocumentReader(address, page.type(), limits)
            .read(new Body(page.body().array(), page.truncated()));
    HtmlContent content = document.content();
    return new ScrapedPage(
        url,
        address,
        page.statusCode(),
        header(page, HttpHeaders.CONTENT_TYPE),
        document.kind(),
        page.size(),
        document.truncated(),
        content.title(),
        content.language().isEmpty()
            ? header(page, HttpHeaders.CONTENT_LANGUAGE)
            : content.language(),
        content.description(),
        content.authors(),
        content.published(),
        content.metadata(),
        content.headings(),
        document.text(),
        document.kind() == DocumentKind.MARKDOWN ? document.text() : content.markdown(),
        content.links(),
        content.images(),
        content.relations(),
        content.structuredData(),
        content.needsScripts(),
        header(page, HttpHeaders.ETAG),
        document.entries(),
        document.json());
  }

  private static String header(FetchedPage page, String name) {
    return PlainText.shorten(page.header(name), HEADER_LENGTH_MAX);
  }
}
