package io.grapevine.work.web;

import io.grapevine.work.web.page.Body;
import io.grapevine.work.web.page.DocumentKind;
import io.grapevine.work.web.page.DocumentReader;
import io.grapevine.work.web.page.HtmlContent;
import io.grapevine.work.web.page.PlainText;
import io.grapevine.work.web.page.WebDocument;
import org.apache.hc.core5.http.HttpHeaders;

/** Extracts the content of a page. Everything collected has a limit. */
final class PageReader {
  private static final int HEADER_LENGTH_MAX = 2_000;

  private final ScrapeConfig config;

  PageReader(ScrapeConfig config) {
    this.config = config;
  }

  /** Reads the page that was fetched for a URL. */
  ScrapedPage read(String url, FetchedPage page) throws InterruptedException {
    String address = page.address().toString();
    WebDocument document =
        new DocumentReader(address, page.type(), config.limits())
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
