package io.grapevine.scraper;

import io.grapevine.starter.Peer;
import io.grapevine.starter.PeerAutoConfiguration;
import io.grapevine.starter.settings.LocalMachine;
import io.grapevine.work.http.NameResolver;
import java.security.NoSuchAlgorithmException;
import javax.net.ssl.SSLContext;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;

/** Adds the work type {@code web-scrape} to a peer. */
@AutoConfiguration(after = PeerAutoConfiguration.class)
@ConditionalOnBean(Peer.class)
@EnableConfigurationProperties({ScraperProperties.class, WebScrapeProperties.class})
public class ScraperAutoConfiguration {
  /**
   * The handler looks up the peer lazily to avoid a circular dependency, since the peer depends on
   * its handlers.
   */
  @Bean
  WebScrapeHandler grapevineWebScrapeHandler(
      ScraperProperties scraper, WebScrapeProperties properties, ObjectProvider<Peer> peer)
      throws NoSuchAlgorithmException {
    return new WebScrapeHandler(
        properties.toConfig(),
        NameResolver.system(),
        SSLContext.getDefault(),
        () -> LocalMachine.addresses(peer.getObject().addresses()),
        scraper.enabled());
  }
}
