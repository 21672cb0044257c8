package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.cli.client.Json;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

class RunWatchTest {
  private static final List<JsonNode> MEMBERS =
      List.of(
          json("{'peerId':'laptop','self':true,'connected':false}"),
          json("{'peerId':'nas','connected':true}"),
          json("{'peerId':'box','connected':false}"));

  @ParameterizedTest
  @CsvSource({
    "laptop, box, 'is on box, which is not connected now'",
    "laptop, attic, 'waits, since attic has left the network'",
    "laptop, nas, ''",
    "laptop, laptop, ''"
  })
  void absenceNamesAWorkerThatThisRequesterCannotReach(
      String requester, String worker, String expected) {
    JsonNode job =
        json("{'requester':'%s','worker':'%s','workerName':'%<s'}".formatted(requester, worker));

    assertThat(RunWatch.absence(job, MEMBERS)).isEqualTo(expected);
  }

  private static JsonNode json(String text) {
    return Json.read(text.replace('\'', '"').getBytes(UTF_8));
  }
}
