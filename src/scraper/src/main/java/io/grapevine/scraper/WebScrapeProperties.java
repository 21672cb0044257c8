package io.grapevine.scraper;

import io.grapevine.starter.settings.Bounds;
import io.grapevine.starter.settings.Matches;
import io.grapevine.work.http.AllowedTarget;
import java.time.Duration;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings of {@code web-scrape}.
 *
 * @param allowedNetworks private or local networks, such as 192.168.0.0/16, or single ports, such
 *     as 127.0.0.1/32:8080, that web-scrape is allowed to fetch from
 * @param contact URL or e-mail address sent in the User-Agent header, so that site operators can
 *     reach you
 * @param interval minimum time between two pages that this machine fetches from the same site; a
 *     site's robots.txt can require a longer one. 0 sets no limit
 * @param robots whether web-scrape obeys the robots.txt of each site
 */
@ConfigurationProperties("grapevine.web-scrape")
public record WebScrapeProperties(
    @DefaultValue List<AllowedTarget> allowedNetworks,
    @DefaultValue("")
        @Matches(regexp = "[!-'*-~]{0,200}", message = "must be a URL or an e-mail address")
        String contact,
    @Bounds(min = 0, max = 300_000) @DefaultValue("1s") Duration interval,
    @DefaultValue("true") boolean robots) {
  ScrapeConfig toConfig() {
    ScrapeConfig usual = ScrapeConfig.DEFAULT;
    return new ScrapeConfig(
        allowedNetworks,
        usual.maxBodySize(),
        usual.fetchTimeout(),
        new ScrapeConfig.Politeness(contact, interval, robots));
  }
}
