package io.grapevine.scraper.api;

import io.grapevine.rest.Feature;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** What the feature adds to the HTTP API and to the web UI. */
@Configuration(proxyBeanMethods = false)
@Import({CrawlController.class, CrawlKind.class})
public class CrawlsApi {

  @Bean
  Feature webFeature() {
    return new Feature("web", CrawlsApi.class);
  }
}
