package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.run.FakeRuns;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** What scripts learn of runs that are over. */
class RunJsonTest {
  @TempDir private Path home;
  private FakeRuns peer;
  private FakeTerminal user;

  @BeforeEach
  void start() throws IOException {
    peer = new FakeRuns(home);
    user = peer.user;
  }

  @AfterEach
  void stop() throws IOException {
    peer.close();
  }

  @ParameterizedTest
  @CsvSource({
    "0, 0, succeeded",
    "2, 2, failed",
    "124, 124, failed",
    "125, 125, failed",
    "130, 130, failed",
    "124, 143, timed-out",
    "130, 143, cancelled",
    "130, , cancelled",
    "125, , error",
    "127, , error"
  })
  void statusTellsTheCommandsExitCodeFromGrapevines(
      int exitCode, @Nullable Integer own, String status) throws IOException {
    end(exitCode, own);

    assertThat(grapevine("wait", "--json")).isEqualTo(exitCode);
    assertThat(lines()).singleElement().returns(status, run -> run.path("status").asString());
  }

  @Test
  void resultOfAnEarlierJobIsNotThatOfItsRetry() throws IOException {
    Run run = end(125, 125);
    run.relaunch(run.launch(), Map.of());
    run.close(Run.Ending.withoutResult(125, "no machine", false));

    grapevine("wait", "--json");

    assertThat(user.out()).contains("\"status\":\"error\"", "\"result\":null");
  }

  @Test
  void waitReportsEachRunAndExitsWithTheFirstFailure() throws IOException {
    end(0, 0);
    end(3, 3);
    end(4, 4);

    assertThat(grapevine("wait", "--json", "--timeout", "0", "1", "3", "2", "1")).isEqualTo(4);
    assertThat(lines()).extracting(run -> run.path("number").asInt()).containsExactly(1, 3, 2);
  }

  @Test
  void failureOfWaitItselfIsNotTakenForThatOfACommand() throws IOException {
    end(0, 0);

    assertThat(grapevine("wait", "2")).isEqualTo(Run.FAILED);
    assertThat(grapevine("wait", "--timeout", "90")).isEqualTo(Run.FAILED);
  }

  @Test
  void jsonOptionAfterTheProgramBelongsToTheProgram() {
    assertThat(Arguments.asksForJson(List.of("run", "jest", "--json"))).isFalse();
    assertThat(Arguments.asksForJson(List.of("run", "--wrong", "--", "jest", "--json"))).isFalse();
    assertThat(Arguments.asksForJson(List.of("run", "--json", "jest"))).isTrue();
  }

  @Test
  void outputKeepsACharacterWholeThatArrivesInPieces() throws IOException {
    try (JsonOutput output = new JsonOutput(user.in(home).withJson())) {
      PrintStream out = output.terminal().out();
      for (byte one : "ü😀\n".getBytes(UTF_8)) {
        out.write(one);
      }
      output.terminal().errors().write(new byte[] {'a', (byte) 0xff, (byte) 0xc3});
    }

    assertThat(lines())
        .extracting(line -> line.path("stream").asString() + " " + line.path("text").asString())
        .containsExactly("stdout ü", "stdout 😀", "stdout \n", "stderr a\uFFFD", "stderr \uFFFD");
  }

  /** Records a run that is over; {@code own} is the command's exit code, if it ran. */
  private Run end(int exitCode, @Nullable Integer own) throws IOException {
    Run run = peer.create("run", "make");
    JsonNode facts = Json.read(Json.write(own == null ? Map.of() : Map.of("exitCode", own)));
    run.close(new Run.Ending(exitCode, "over", true, facts));
    return run;
  }

  private int grapevine(String... words) throws IOException {
    return peer.grapevine(words);
  }

  private List<JsonNode> lines() {
    return user.out().lines().map(line -> Json.read(line.getBytes(UTF_8))).toList();
  }
}
