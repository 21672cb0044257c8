package io.grapevine.web;

import io.grapevine.config.ConditionalOnFeature;
import io.grapevine.config.LocalMachine;
import io.grapevine.config.OptionalLibrary;
import io.grapevine.config.Peer;
import io.grapevine.web.api.CrawlsApi;
import io.grapevine.web.worker.WebScrapeHandler;
import io.grapevine.web.worker.WebScrapeProperties;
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
class WebConfiguration {
  /** The peer needs its handlers, so the handler asks for its peer only when it runs. */
  @Bean
  WebScrapeHandler grapevineWebScrapeHandler(
      WebScrapeProperties properties, ObjectProvider<Peer> peer) throws NoSuchAlgorithmException {
    OptionalLibrary.require(
        "grapevine.web.enabled",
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
