/**
 * The work type {@code web-scrape}, which fetches one page.
 *
 * <p>{@code WebScrapeHandler} handles one page. {@code PageFetcher} dials only addresses that
 * {@link io.grapevine.work.http.TargetPolicy} allows and follows redirects, and {@code ScrapedPage}
 * reads the content with jsoup.
 */
@NullMarked
package io.grapevine.scraper;

import org.jspecify.annotations.NullMarked;
