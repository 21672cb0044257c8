package io.grapevine.run.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Job;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.rest.FakeMembers;
import io.grapevine.rest.RestTest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Import;

/** A peer that needs no key. */
@Import(RunSlice.class)
@Tag("slow")
class LendingTest extends RestTest {
  private static final String PATH = "/api/v1/lending";

  @Test
  void openPeerDoesNotLend() throws Exception {
    HttpResponse<String> answer = put("{\"to\":[\"%s\"]}".formatted(FakeMembers.OTHER));

    assertThat(problem(answer, 409, "cannot-lend", "Machine cannot be lent").toString())
        .contains("grapevine.access.open");
    assertThat(json(get(PATH)).path("to")).isEmpty();
    assertThat(send(to(PATH).DELETE()).statusCode()).isEqualTo(204);
  }

  @Test
  void openPeerSubmitsNoCommand() throws Exception {
    HttpResponse<String> answer = submit("{\"type\":\"run\",\"payload\":{\"command\":[\"id\"]}}");

    assertThat(problem(answer, 403, "right-missing", "Right is missing").toString())
        .contains("grapevine.access.open");
    assertThat(service.requests()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"{}", "{\"to\":[\"laptop\"]}", "{\"to\":[],\"read\":[\"src\"]}", "{\"to\":7}"})
  void wrongTermsAreRefused(String terms) throws Exception {
    assertThat(put(terms).statusCode()).isEqualTo(400);
  }

  @Test
  void obstaclesOfAJobThatIsNoRunAdviseNoLending() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    service.waits(job.id(), new WaitReason(Cause.NO_WORKER, List.of(), List.of(), 1));

    assertThat(json(get("/api/v1/jobs/" + job.id() + "/obstacles")).toString())
        .isEqualTo("{\"text\":\"\",\"remedy\":\"\",\"lacksProgram\":false,\"machines\":{}}");
  }

  private HttpResponse<String> put(String json) throws Exception {
    return send(
        to(PATH).header("Content-Type", "application/json").PUT(BodyPublishers.ofString(json)));
  }
}
