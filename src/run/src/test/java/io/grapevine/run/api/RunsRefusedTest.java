package io.grapevine.run.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.rest.RestTest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A peer at which the feature is off. */
@Tag("slow")
class RunsRefusedTest extends RestTest {
  @Test
  void commandIsRefusedWithTheSettingThatAllowsIt() throws Exception {
    HttpResponse<String> answer = submit("{\"type\":\"run\",\"payload\":{\"command\":[\"id\"]}}");

    assertThat(problem(answer, 403, "right-missing", "Right is missing").toString())
        .contains("grapevine.run.enabled");
    assertThat(service.requests()).isEmpty();
  }

  @Test
  void callsOfTheFeatureAreNeitherServedNorDescribed() throws Exception {
    assertThat(get("/api/v1/lending").statusCode()).isEqualTo(404);
    assertThat(get("/v3/api-docs").body()).doesNotContain("\"/api/v1/lending\"");
    assertThat(get("/v3/api-docs.yaml").body()).doesNotContain("/api/v1/lending:");
    assertThat(get("/page/features.json").body()).doesNotContain("run");
  }
}
