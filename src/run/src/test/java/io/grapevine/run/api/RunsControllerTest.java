package io.grapevine.run.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.rest.problem.ProblemException;
import io.grapevine.run.FakeRuns;
import io.grapevine.run.command.RunJson;
import io.grapevine.run.lifecycle.Runs;
import io.grapevine.run.receive.ItemLogs;
import io.grapevine.run.request.Items;
import io.grapevine.run.store.ItemRow;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class RunsControllerTest {
  private final FakeRuns peer;
  private final RunsController controller;
  private final Run sweep;

  RunsControllerTest(@TempDir Path home) throws IOException {
    peer = new FakeRuns(home);
    controller = new RunsController(new Runs(peer.store, peer.jobs, peer.cache));
    sweep =
        peer.create(
            List.of("run", "--each", "a,b", "echo", "{}"),
            new Items(Map.of("", List.of("a", "b"))),
            List.of(),
            Map.of());
  }

  @AfterEach
  void stop() throws IOException {
    peer.close();
  }

  @Test
  void listHasPagesWithTheNewestRunFirst() throws IOException {
    peer.create("run", "true").awaitDurable();
    peer.create("run", "false").awaitDurable();

    assertThat(controller.list(2, "").items()).map(RunJson::title).containsExactly("false", "true");
    assertThat(controller.list(2, "").nextCursor()).isEqualTo("2");
    assertThat(controller.list(2, "2").items()).map(RunJson::number).containsExactly(1);
    assertThat(controller.list(3, "").nextCursor()).isNull();
  }

  @Test
  void itemIsOpenAgainDuringItsRetry() throws IOException {
    String batch = peer.submit(sweep).id().toString();
    sweep.addRows(
        List.of(
            new ItemRow(0, batch, ItemRow.Status.DONE, "", null),
            new ItemRow(1, batch, ItemRow.Status.FAILED, "", null)));
    assertThat(controller.show(1).rows())
        .map(RunDetails.Row::status)
        .containsExactly("done", "failed");

    sweep.relaunch(
        new Run.Launch("retry", List.of(1), true, sweep.launch().user(), Run.Streams.DETACHED),
        Map.of());

    assertThat(controller.show(1).rows())
        .map(RunDetails.Row::status)
        .containsExactly("done", "open");
  }

  @Test
  void logIsTheEndOfItsFileAndFollowsNoSymlink() throws IOException {
    Path logs = Files.createDirectories(ItemLogs.of(sweep).folder());
    String end = "x".repeat(50_000);
    Path out = Files.writeString(logs.resolve("b.out"), "start" + end);
    Files.createSymbolicLink(logs.resolve("b.err"), out);

    assertThat(controller.log(1, 2).stdout())
        .isEqualTo(new ItemLogs.Tail(out.toString(), 50_005, end));
    assertThat(controller.log(1, 2).stderr()).isNull();
    assertThatThrownBy(() -> controller.log(1, 3)).isInstanceOf(ProblemException.class);
  }
}
