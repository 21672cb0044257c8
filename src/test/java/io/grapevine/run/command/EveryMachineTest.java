package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.cli.client.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

class EveryMachineTest {
  /** The machine attic is off in each case, and the kind is that of box. */
  @ParameterizedTest
  @CsvSource({
    "BUSY, 3600, 0, open, open",
    "SILENT, 9, 0, open, open",
    "SILENT, 10, 0, not run, not run",
    "NO_PROGRAM, 0, 0, not run, not run",
    "NOT_LENT, 0, 0, not run, not lent",
    "SILENT, 10, 1, open, open"
  })
  void machinesAreGivenUpUnlessOneIsBusyOrAResultIsOnItsWay(
      String kind, int seconds, int succeeded, String attic, String box, @TempDir Path folder)
      throws IOException {
    Map<String, String> names = new TreeMap<>(Map.of("1", "attic", "2", "box"));
    RunRecord run = new RunRecord(1, folder);
    run.id = "batch";
    run.items = EveryMachine.items(names);
    run.machines = List.copyOf(names.keySet());
    run.pending = List.of(0, 1);
    JsonNode obstacles = json("{'machines':{'1':{'kind':'PASSING'},'2':{'kind':'" + kind + "'}}}");
    EveryMachine machines = new EveryMachine(run);

    boolean isOver =
        machines.giveUp(
            json("{'succeeded':" + succeeded + "}"), obstacles, Duration.ofSeconds(seconds));

    assertThat(isOver).isEqualTo(!box.equals("open"));
    assertThat(machines.toJson())
        .extracting(it -> "" + it.get("status"))
        .containsExactly(attic, box);
  }

  private static JsonNode json(String text) {
    return Json.read(text.replace('\'', '"').getBytes(UTF_8));
  }
}
