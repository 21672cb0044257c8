/**
 * The built-in work type {@code web-scrape}, {@link io.grapevine.web.WebScrapeHandler}. {@code
 * PageFetcher} dials only addresses that {@link io.grapevine.work.http.TargetPolicy} allows, and
 * follows redirects; {@code DocumentReader} extracts the content as a {@link
 * io.grapevine.web.ScrapedPage}.
 */
@NullMarked
package io.grapevine.web;

import org.jspecify.annotations.NullMarked;
