package io.grapevine.scraper.worker;

import io.grapevine.work.http.AllowedTarget;
import java.time.Duration;
import java.util.List;

/**
 * Limits of {@code web-scrape}.
 *
 * @param allowedTargets targets that are fetched from although they are not public
 * @param maxBodySize the largest page in bytes, as sent and after decompression
 * @param fetchTimeout the timeout of the whole fetch: names, connections, redirects and bodies
 */
public record ScrapeConfig(
    List<AllowedTarget> allowedTargets,
    int maxBodySize,
    Duration fetchTimeout,
    Politeness politeness) {

  /**
   * How the scraper limits its load on sites.
   *
   * @param contact where the operators of sites reach the operator of this worker: a URL or an
   *     e-mail address, or empty
   * @param interval the time between two pages of one site
   * @param robots whether robots.txt is obeyed
   */
  public record Politeness(String contact, Duration interval, boolean robots) {}

  /** Public targets only. */
  public static final ScrapeConfig DEFAULT =
      new ScrapeConfig(
          List.of(),
          5 << 20,
          Duration.ofSeconds(20),
          new Politeness("", Duration.ofSeconds(1), true));

  public ScrapeConfig {
    allowedTargets = List.copyOf(allowedTargets);
  }
}
