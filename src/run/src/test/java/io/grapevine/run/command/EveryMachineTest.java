package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.cli.client.Json;
import io.grapevine.run.command.SweepTable.Row;
import io.grapevine.run.folder.FolderMerge.Outcome;
import io.grapevine.run.folder.SweepMerge.Summary;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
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

  @Test
  void reportCountsAllMachinesAndNamesThoseThatDoNotLend(@TempDir Path folder) throws IOException {
    RunRecord run = new RunRecord(1, folder);
    run.items = EveryMachine.items(new TreeMap<>(Map.of("1", "attic", "2", "box")));
    run.machines = List.of("1", "2");
    List<Row> rows =
        List.of(
            Row.withoutResult(0, "batch", SweepTable.NOT_LENT, ""),
            Row.withoutResult(1, "batch", SweepTable.DONE, ""));
    Summary files = new Summary(Outcome.NONE, List.of(), List.of(), List.of());

    assertThat(new SweepReport(run, rows, files).text())
        .isEqualTo("2 machines; 1 done, 1 not lent; see run-1/table.csv");
  }

  private static JsonNode json(String text) {
    return Json.read(text.replace('\'', '"').getBytes(UTF_8));
  }
}
