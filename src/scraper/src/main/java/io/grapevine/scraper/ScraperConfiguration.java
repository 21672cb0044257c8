package io.grapevine.scraper;

import io.grapevine.scraper.api.CrawlsApi;
import io.grapevine.scraper.pace.PaceProtocol;
import io.grapevine.scraper.worker.WebScrapeHandler;
import io.grapevine.scraper.worker.WebScrapeProperties;
import io.grapevine.starter.Peer;
import io.grapevine.starter.settings.LocalMachine;
import io.grapevine.work.http.NameResolver;
import java.security.NoSuchAlgorithmException;
import javax.net.ssl.SSLContext;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** The beans of the feature while it is on. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnBean(Peer.class)
@ConditionalOnBooleanProperty(name = "grapevine.scraper.enabled", matchIfMissing = true)
@Import(CrawlsApi.class)
class ScraperConfiguration {
  @Bean
  PaceProtocol grapevinePaceProtocol() {
    return new PaceProtocol();
  }

  /** The peer needs its handlers, so the handler asks for its peer only when it runs. */
  @Bean
  WebScrapeHandler grapevineWebScrapeHandler(
      WebScrapeProperties properties, PaceProtocol pace, ObjectProvider<Peer> peer)
      throws NoSuchAlgorithmException {
    return new WebScrapeHandler(
        properties.toConfig(),
        NameResolver.system(),
        SSLContext.getDefault(),
        () -> LocalMachine.addresses(peer.getObject().addresses()),
        (type, site, interval) -> pace.of(peer.getObject()).reserve(type, site, interval));
  }
}
