package io.grapevine.web;

import io.grapevine.config.ConditionalOnFeature;
import io.grapevine.config.LocalMachine;
import io.grapevine.config.Peer;
import io.grapevine.web.api.CrawlsApi;
import io.grapevine.work.http.NameResolver;
import java.security.NoSuchAlgorithmException;
import javax.net.ssl.SSLContext;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** The beans of the feature while it is on, and its optional libraries are on the class path. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnFeature("web")
@ConditionalOnClass(
    name = {
      "crawlercommons.robots.SimpleRobotRulesParser",
      "io.airlift.compress.zstd.ZstdInputStream",
      "org.apache.hc.client5.http.impl.classic.HttpClients",
      "org.apache.pdfbox.Loader",
      "org.brotli.dec.BrotliInputStream",
      "org.jsoup.Jsoup",
      "org.mozilla.universalchardet.UniversalDetector"
    })
@Import(CrawlsApi.class)
class WebConfiguration {
  /** The peer needs its handlers, so the handler asks for its peer only when it runs. */
  @Bean
  WebScrapeHandler grapevineWebScrapeHandler(
      WebScrapeProperties properties, ObjectProvider<Peer> peer) throws NoSuchAlgorithmException {
    return new WebScrapeHandler(
        properties.toConfig(),
        NameResolver.system(),
        SSLContext.getDefault(),
        () -> LocalMachine.addresses(peer.getObject().addresses()),
        (type, site, interval) -> peer.getObject().pace().reserve(type, site, interval));
  }
}
