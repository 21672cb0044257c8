package io.grapevine.run.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.KnownPeer;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Attributes;
import io.grapevine.rest.FakeMembers;
import io.grapevine.rest.RestTest;
import io.grapevine.run.sandbox.Lending;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.TestPropertySource;

/** A peer that needs keys. */
@Import(RunSlice.class)
@TestPropertySource(
    properties = {
      "grapevine.access.open=false",
      "grapevine.access.keys.client.key=" + RunAccessTest.CLIENT_KEY,
      "grapevine.access.keys.client.right=submit",
      "grapevine.access.keys.reader.key=" + RunAccessTest.READER,
      "grapevine.access.keys.reader.right=run",
      "grapevine.access.keys.runner.key=" + RunAccessTest.RUNNER,
      "grapevine.access.keys.runner.right=run"
    })
@Tag("slow")
class RunAccessTest extends RestTest {
  static final String CLIENT_KEY = "client-0123456789";
  static final String READER = "reader-0123456789";
  static final String RUNNER = "runner-0123456789";

  @ParameterizedTest
  @ValueSource(strings = {"jobs", "jobs/live", "batches"})
  void commandNeedsTheRightRun(String path) throws Exception {
    String body =
        path.equals("batches")
            ? "{\"type\":\"run\",\"items\":[{}]}"
            : "{\"type\":\"run\",\"payload\":{}}";

    HttpResponse<String> answer =
        post("/api/v1/" + path, body, "Authorization", "Bearer " + CLIENT_KEY);

    assertThat(problem(answer, 403, "right-missing", "Right is missing").toString())
        .contains("the right run");
    assertThat(service.requests()).isEmpty();
  }

  @Test
  void firstCommandIsRefusedWithTheRemedyIfOnlyAnUntrustedMachineIsLent() throws Exception {
    var types = new TreeSet<>(Set.of(Lending.TYPE));
    var said =
        new Announcement(FakeMembers.OTHER, "box", types, null, "1.0", List.of(), Attributes.NONE);
    service.know(new KnownPeer(said, Instant.EPOCH, false));
    service.names().heard(FakeMembers.OTHER, "box", null);

    HttpResponse<String> answer =
        submit("{\"type\":\"run\",\"payload\":{}}", "Authorization", "Bearer " + RUNNER);

    assertThat(problem(answer, 403, "not-trusted", "Machine is not trusted").toString())
        .contains("grapevine trust box");
    assertThat(service.requests()).isEmpty();
  }

  @Test
  void rightRunSubmitsCommandsButDoesNotLend() throws Exception {
    String[] key = {"Authorization", "Bearer " + RUNNER};

    assertThat(submit("{\"type\":\"run\",\"payload\":{}}", key).statusCode()).isEqualTo(202);
    assertThat(get("/api/v1/lending", key).statusCode()).isEqualTo(403);
  }

  @Test
  void channelNeedsTheRightRunAndIsNotForTheReadersOfAJob() throws Exception {
    String job = "{\"type\":\"run\",\"payload\":{},\"readers\":[\"reader\"]}";
    String path = header(submit(job, "Authorization", "Bearer " + RUNNER), "Location");
    String channel = path + "/channel?name=input";

    assertThat(get(channel).statusCode()).isEqualTo(401);
    assertThat(get(channel, "Authorization", "Bearer " + CLIENT_KEY).body())
        .contains("the right run");
    assertThat(get(channel, "Authorization", "Bearer " + READER).body())
        .contains("Only the client that submitted");
    assertThat(get(path + "/output", "Authorization", "Bearer " + READER).statusCode())
        .isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(strings = {"runs", "runs/1", "runs/1/items/1/log"})
  void rightRunDoesNotSeeTheRunsOfTheOwner(String path) throws Exception {
    assertThat(get("/api/v1/" + path, "Authorization", "Bearer " + RUNNER).statusCode())
        .isEqualTo(403);
  }

  @Test
  void rightRunDoesNotRetryWithTheFilesOfTheOwner() throws Exception {
    String path = "/api/v1/runs/1/retry?batch=01890a5d-ac96-774b-bcce-b302099a8057";

    assertThat(post(path, "", "Authorization", "Bearer " + RUNNER).statusCode()).isEqualTo(403);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"/python.zip", PythonPackage.WHEEL, "/page/features.json", "/page/run/index.js"})
  void filesThatAreTheSameAtEveryPeerNeedNoKey(String path) throws Exception {
    assertThat(get(path).statusCode()).isEqualTo(200);
  }
}
