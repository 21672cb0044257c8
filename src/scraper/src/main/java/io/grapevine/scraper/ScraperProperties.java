package io.grapevine.scraper;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The switch of the feature that fetches web pages.
 *
 * @param enabled whether this peer has the work type web-scrape and the calls for crawls
 */
@ConfigurationProperties("grapevine.scraper")
public record ScraperProperties(@DefaultValue("true") boolean enabled) {}
