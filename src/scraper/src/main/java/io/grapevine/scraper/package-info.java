/**
 * The feature {@code web}: the work type {@code web-scrape}, and crawls. {@link
 * io.grapevine.scraper.ScraperAutoConfiguration} plugs it in; the service does not know it.
 *
 * <p>{@link io.grapevine.scraper.worker.WebScrapeHandler} handles one page. {@code PageFetcher}
 * dials only addresses that {@link io.grapevine.work.http.TargetPolicy} allows and follows
 * redirects, and the package {@code page} extracts the content. {@link
 * io.grapevine.scraper.worker.CrawlPlan} decides at the requester which links become further pages,
 * and the package {@code api} has the HTTP calls.
 */
@NullMarked
package io.grapevine.scraper;

import org.jspecify.annotations.NullMarked;
