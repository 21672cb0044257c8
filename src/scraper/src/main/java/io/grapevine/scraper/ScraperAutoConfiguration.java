package io.grapevine.web;

import io.grapevine.config.PeerAutoConfiguration;
import io.grapevine.web.worker.WebScrapeProperties;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Import;

/** Plugs the feature into a peer. Its settings are checked also while it is off. */
@AutoConfiguration(after = PeerAutoConfiguration.class)
@EnableConfigurationProperties({WebProperties.class, WebScrapeProperties.class})
@Import(WebConfiguration.class)
public class WebAutoConfiguration {}
