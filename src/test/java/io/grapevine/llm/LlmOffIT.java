package io.grapevine.llm;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.testing.FeatureOffFixture;
import org.junit.jupiter.api.Test;
import org.springframework.test.context.TestPropertySource;

/** The service with this feature switched off. */
@TestPropertySource(properties = "grapevine.llm.enabled=false")
class LlmOffIT extends FeatureOffFixture {
  @Test
  void peerHasNeitherTheWorkNorTheCallsNorThePageModule() throws Exception {
    assertThat(get("/api/v1/work-types"))
        .contains("echo")
        .doesNotContain("inference", "pull-model");
    assertThat(call("GET /v1/models", "{}", ADMIN).statusCode()).isEqualTo(404);
    assertThat(get("/v3/api-docs")).doesNotContain("\"/api/v1/usage\":");
    assertThat(get("/page/features.json")).doesNotContain("models");
  }

  @Test
  void pullStillNeedsTheRightAdmin() throws Exception {
    String job = "{\"type\":\"pull-model\",\"payload\":{\"model\":\"m\"}}";
    assertThat(call("POST /api/v1/jobs", job, USER).statusCode()).isEqualTo(403);
  }
}
