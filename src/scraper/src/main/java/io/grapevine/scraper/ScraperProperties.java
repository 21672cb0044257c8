package io.grapevine.web;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The switch of the feature that fetches web pages.
 *
 * @param enabled whether this peer has the work type web-scrape and the calls for crawls; in an
 *     application that embeds a peer, the default is false
 */
@ConfigurationProperties("grapevine.web")
public record WebProperties(@DefaultValue("true") boolean enabled) {}
