package io.grapevine.scraper;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The switch of the work type {@code web-scrape}.
 *
 * @param enabled whether the worker of this machine fetches web pages for the network; a requester
 *     accepts such jobs in any case
 */
@ConfigurationProperties("grapevine.scraper")
public record ScraperProperties(@DefaultValue("false") boolean enabled) {}
