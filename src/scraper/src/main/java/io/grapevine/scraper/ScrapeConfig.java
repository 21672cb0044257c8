package io.grapevine.scraper;

import io.grapevine.work.http.AllowedTarget;
import java.time.Duration;
import java.util.List;

/**
 * Limits of {@code web-scrape}.
 *
 * @param allowedTargets non-public targets that may be fetched
 * @param maxBodySize the maximum page size in bytes, both as sent and after decompression
 * @param fetchTimeout the total timeout of a fetch, including DNS lookups, connections, redirects
 *     and bodies
 */
record ScrapeConfig(
    List<AllowedTarget> allowedTargets,
    int maxBodySize,
    Duration fetchTimeout,
    Politeness politeness) {

  /**
   * How the scraper limits its load on sites.
   *
   * @param contact a URL or e-mail address at which site operators can reach this worker's
   *     operator, or empty
   * @param interval the minimum time between two requests to the same site
   * @param robots whether robots.txt is obeyed
   */
  record Politeness(String contact, Duration interval, boolean robots) {}

  /** The default configuration, which allows only public targets. */
  static final ScrapeConfig DEFAULT =
      new ScrapeConfig(
          List.of(),
          5 << 20,
          Duration.ofSeconds(20),
          new Politeness("", Duration.ofSeconds(1), true));

  ScrapeConfig {
    allowedTargets = List.copyOf(allowedTargets);
  }
}
