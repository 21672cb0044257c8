package io.grapevine.scraper;

import io.grapevine.scraper.api.CrawlsApi;
import io.grapevine.scraper.worker.WebScrapeHandler;
import io.grapevine.scraper.worker.WebScrapeProperties;
import io.grapevine.service.ConditionalOnFeature;
import io.grapevine.starter.LocalMachine;
import io.grapevine.starter.OptionalLibrary;
import io.grapevine.starter.Peer;
import io.grapevine.work.http.NameResolver;
import java.security.NoSuchAlgorithmException;
import javax.net.ssl.SSLContext;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** The beans of the feature while it is on. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnFeature("web")
@Import(CrawlsApi.class)
class ScraperConfiguration {
  /** The peer needs its handlers, so the handler asks for its peer only when it runs. */
  @Bean
  WebScrapeHandler grapevineWebScrapeHandler(
      WebScrapeProperties properties, ObjectProvider<Peer> peer) throws NoSuchAlgorithmException {
    OptionalLibrary.require(
        "grapevine.scraper.enabled",
        OptionalLibrary.HTTP_CLIENT,
        new OptionalLibrary(
            "com.github.albfernandez:juniversalchardet",
            "org.mozilla.universalchardet.UniversalDetector"),
        new OptionalLibrary(
            "com.github.crawler-commons:crawler-commons",
            "crawlercommons.robots.SimpleRobotRulesParser"),
        new OptionalLibrary("io.airlift:aircompressor", "io.airlift.compress.zstd.ZstdInputStream"),
        new OptionalLibrary("org.apache.pdfbox:pdfbox", "org.apache.pdfbox.Loader"),
        new OptionalLibrary("org.brotli:dec", "org.brotli.dec.BrotliInputStream"),
        new OptionalLibrary("org.jsoup:jsoup", "org.jsoup.Jsoup"));
    return new WebScrapeHandler(
        properties.toConfig(),
        NameResolver.system(),
        SSLContext.getDefault(),
        () -> LocalMachine.addresses(peer.getObject().addresses()),
        (type, site, interval) -> peer.getObject().pace().reserve(type, site, interval));
  }
}
