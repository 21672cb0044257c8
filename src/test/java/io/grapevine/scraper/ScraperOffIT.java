package io.grapevine.scraper;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.testing.FeatureOffFixture;
import org.junit.jupiter.api.Test;
import org.springframework.test.context.TestPropertySource;

/** The service with this feature switched off. */
@TestPropertySource(properties = "grapevine.scraper.enabled=false")
class ScraperOffIT extends FeatureOffFixture {
  @Test
  void peerHasNeitherTheWorkNorTheCallsNorThePageModule() throws Exception {
    assertThat(get("/api/v1/work-types")).contains("echo").doesNotContain("web-scrape");
    assertThat(call("POST /api/v1/crawls", "{}", ADMIN).statusCode()).isEqualTo(404);
    assertThat(get("/v3/api-docs")).doesNotContain("\"/api/v1/crawls\":");
    assertThat(get("/page/features.json")).doesNotContain("web");
  }
}
