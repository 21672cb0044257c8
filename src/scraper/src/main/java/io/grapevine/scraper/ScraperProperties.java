package io.grapevine.scraper;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Enables or disables the work type {@code web-scrape}.
 *
 * @param enabled whether this machine's worker fetches web pages for the network; a requester
 *     accepts such jobs regardless of this setting
 */
@ConfigurationProperties("grapevine.scraper")
public record ScraperProperties(@DefaultValue("false") boolean enabled) {}
