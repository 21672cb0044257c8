/**
 * The built-in work type {@code web-scrape}, {@link io.grapevine.work.web.WebScrapeHandler}. {@code
 * PageFetcher} dials only addresses that {@link io.grapevine.work.http.TargetPolicy} allows, and
 * follows redirects; {@code DocumentReader} extracts the content as a {@link
 * io.grapevine.work.web.ScrapedPage}.
 */
@NullMarked
package io.grapevine.work.web;

import org.jspecify.annotations.NullMarked;
