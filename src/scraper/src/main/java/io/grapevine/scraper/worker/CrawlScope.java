package io.grapevine.scraper.worker;

/** Which links a crawl follows. A leading {@code www.} makes no difference. */
public enum CrawlScope {
  /** Links to the hosts of the start pages. */
  HOST,
  /** Links to the hosts of the start pages and to their subdomains. */
  DOMAIN,
  /** All links. */
  ANY
}
