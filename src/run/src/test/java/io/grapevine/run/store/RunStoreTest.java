package io.grapevine.run.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.grapevine.job.StopSignal;
import io.grapevine.run.FakeRuns;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.request.Items;
import io.grapevine.run.result.Remark;
import io.grapevine.run.result.Remarks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

@Timeout(120)
class RunStoreTest {
  /** The byte 0xFC of Latin-1, as {@code FileNames} keeps it. */
  private static final String NOT_UTF8 = "M\udcfcller";

  private FakeRuns peer;

  @BeforeEach
  void start(@TempDir Path home) throws IOException {
    peer = new FakeRuns(home);
  }

  @AfterEach
  void stop() throws IOException {
    peer.close();
  }

  @Test
  void numberOfADiscardedRunIsNotGivenAgainEvenAfterARestart() throws IOException {
    peer.create("run", "true").discard(new IOException("unreadable"));
    Run second = peer.create("run", "true");
    second.discard(new IOException("unreadable"));

    Run third =
        peer.reopenStore().create(second.definition(), second.request(), second.launch(), Map.of());

    assertThat(List.of(second.number(), third.number())).containsExactly(2, 3);
  }

  @Test
  void runAndItsRowsSurviveARestartByteForByte() throws IOException {
    Map<String, List<String>> lists = new LinkedHashMap<>();
    lists.put("z", List.of(NOT_UTF8, "ü😀"));
    lists.put("a", List.of("1", "2"));
    List<String> words = List.of("run", "echo", NOT_UTF8, "", "{z}", "{a}");
    Run run = peer.create(words, new Items(lists), List.of(), Map.of());
    peer.submit(run);
    run.markStopped(StopSignal.INTERRUPT);
    Remarks remarks = new Remarks();
    remarks.add(Remark.CACHE_CHANGED, List.of("build"));
    var result =
        new ItemRow.Result(
            2,
            0,
            1.5,
            "box",
            "id",
            List.of(StandardStream.STDERR),
            List.of(NOT_UTF8),
            remarks,
            true);
    List<ItemRow> rows =
        List.of(
            new ItemRow(0, "batch", ItemRow.Status.NOT_RUN, "", null),
            new ItemRow(1, "batch", ItemRow.Status.DONE, NOT_UTF8, result));
    run.addRows(rows);
    run.moveTo(peer.folder().resolveSibling("moved"));
    run.close(new Run.Ending(3, NOT_UTF8, true, JsonMapper.shared().readTree("{\"exitCode\":3}")));

    RunStore next = peer.reopenStore();

    Run found = next.find(run.number()).orElseThrow();
    assertThat(found.definition()).isEqualTo(run.definition());
    assertThat(found.items().item(1))
        .as("the order of the lists")
        .containsExactly(Map.entry("z", NOT_UTF8), Map.entry("a", "2"));
    assertThat(found)
        .extracting(Run::launch, Run::sent, Run::job, Run::signal, Run::ending)
        .containsExactly(run.launch(), run.sent(), run.job(), run.signal(), run.ending());
    assertThat(List.copyOf(found.rows().values())).usingRecursiveComparison().isEqualTo(rows);
    assertThat(found.unfinished()).containsExactly(0, 2, 3);

    assertThat(peer.reopenStore().launchedBy(run.launch().key())).contains(run.number());
    assertThat(peer.reopenStore().open()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "\0\0\0\0", "{\"words\":[\"run\",", "{\"words\":[\"ruo\"]}", "{}", "null"})
  void damagedRecordIsNamed(String content) throws IOException {
    peer.create("run", "true").awaitDurable();
    peer.database
        .writer()
        .submit(batch -> batch.add("UPDATE runs SET definition = ?", content.getBytes(UTF_8)))
        .join();

    assertThatIOException()
        .isThrownBy(() -> peer.reopenStore().find(1))
        .withMessageContaining("record of run 1 is damaged");
  }

  @Test
  void runCountsAsInterruptedAfterARestartWhileCtrlCIsItsLastKey() throws IOException {
    Run run = peer.create("run", "true");

    run.markLastKey(true);
    assertThat(afterRestart(run).isInterrupted()).isTrue();
    run.markLastKey(false);
    assertThat(afterRestart(run).isInterrupted()).isFalse();
  }

  @Test
  void variablesAreKeptOnlyUntilTheRunHasAJob() throws IOException {
    peer.user.environment.put("TOKEN", "s3cr3t");
    Run run =
        peer.create(
            List.of("run", "--env", "TOKEN", "true"),
            new Items(Map.of()),
            List.of(),
            Map.of("TOKEN", "s3cr3t"));
    assertThat(afterRestart(run).variables()).containsEntry("TOKEN", "s3cr3t");

    peer.submit(run);

    assertThat(afterRestart(run).variables()).isEmpty();
    assertThat(
            peer.database
                .reads()
                .sql("SELECT state FROM runs")
                .query((row, _) -> row.getBytes(1))
                .single())
        .asString(UTF_8)
        .doesNotContain("s3cr3t");
  }

  @Test
  void whatARunHasKeptForUndoGoesAfterAWeek() throws IOException {
    Run run = peer.create("run", "true");
    run.close(Run.Ending.withoutResult(0, "", true));
    Path log = Files.createDirectory(run.undoLog());
    Files.writeString(log.resolve("kept"), "old");
    Instant merged = Files.getLastModifiedTime(log).toInstant();

    peer.store.expire(merged.plus(Duration.ofDays(6)));
    assertThat(log).isNotEmptyDirectory();
    peer.store.expire(merged.plus(Duration.ofDays(8)));

    assertThat(log).doesNotExist();
    assertThat(peer.grapevine("undo", "1")).isOne();
    assertThat(peer.user.errors()).contains("run 1 has nothing to undo");
  }

  private Run afterRestart(Run run) throws IOException {
    run.awaitDurable();
    return peer.reopenStore().find(run.number()).orElseThrow();
  }
}
