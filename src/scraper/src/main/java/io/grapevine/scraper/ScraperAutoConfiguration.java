package io.grapevine.scraper;

import io.grapevine.scraper.worker.WebScrapeProperties;
import io.grapevine.starter.PeerAutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Import;

/** Plugs the feature into a peer. Its settings are checked also while it is off. */
@AutoConfiguration(after = PeerAutoConfiguration.class)
@EnableConfigurationProperties({ScraperProperties.class, WebScrapeProperties.class})
@Import(ScraperConfiguration.class)
public class ScraperAutoConfiguration {}
