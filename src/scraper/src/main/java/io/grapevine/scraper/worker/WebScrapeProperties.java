package io.grapevine.scraper.worker;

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
 * @param allowedNetworks networks, such as 192.168.0.0/16, or ports, such as 127.0.0.1/32:8080,
 *     from which web-scrape may fetch although they are private or belong to this machine
 * @param contact URL or e-mail address that sites see in the requests, so that their operators can
 *     reach you
 * @param interval shortest time between two pages that this machine fetches from one site; a site
 *     can ask for more in its robots.txt. 0 sets no limit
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
  public ScrapeConfig toConfig() {
    ScrapeConfig usual = ScrapeConfig.DEFAULT;
    return new ScrapeConfig(
        allowedNetworks,
        usual.maxBodySize(),
        usual.fetchTimeout(),
        new ScrapeConfig.Politeness(contact, interval, robots));
  }
}
