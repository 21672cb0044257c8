package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.cli.CommandLine;
import io.grapevine.cli.client.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RunRecordTest {
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  @TempDir private Path home;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "\0\0\0\0",
        "{\"words\":[\"run\",",
        "{\"words\":[\"ruo\"],\"folder\":\"/\",\"peer\":\"\",\"id\":\"\",\"exitCode\":0}",
        "{\"words\":[\"run\"],\"folder\":\"/\",\"peer\":\"\",\"id\":\"\",\"exitCode\":\"x\"}"
      })
  void damagedRecordIsNamedAndHidesNoOtherRun(String content) throws IOException {
    create().close(0, "all is well");
    RunRecord damaged = create();
    damaged.save();
    Files.writeString(damaged.file("run.json"), content);

    assertThat(new CommandLine(terminal()).run("jobs")).isZero();
    assertThat(printed.toString(UTF_8)).contains("record of run 2 is damaged", "all is well");
    printed.reset();
    assertThat(new CommandLine(terminal()).run("retry")).isEqualTo(RunRecord.FAILED);
    assertThat(printed.toString(UTF_8)).contains("record of run 2 is damaged");
  }

  @Test
  void runCountsAsInterruptedInEveryProcessWhileCtrlCIsItsLastKey() throws IOException {
    RunRecord run = create();
    run.save();
    RunRecord elsewhere = new Runs(terminal()).find("" + run.number);

    run.noteLastKey(true);
    assertThat(elsewhere.isInterrupted()).isTrue();
    run.noteLastKey(false);
    assertThat(elsewhere.isInterrupted()).isFalse();
  }

  @Test
  void requestIsKeptUntilThePeerHasAnsweredIt() throws IOException {
    RunRecord run = create();
    RunSubmission request = RunSubmission.create(Optional.empty(), "/", Map.of("TOKEN", "s3cr3t"));

    run.prepare(request);

    assertThat(new Runs(terminal()).find("1").submission)
        .extracting(RunSubmission::key, RunSubmission::body)
        .containsExactly(request.key(), request.body());
    run.accept("job");
    assertThat(run.file("run.json")).content().doesNotContain("s3cr3t");
  }

  @Test
  void whatARunHasKeptForUndoGoesAfterAWeek() throws IOException {
    RunRecord run = create();
    run.close(0, "");
    Path log = Files.createDirectory(run.undoLog());
    Files.writeString(log.resolve("kept"), "old");
    Instant merged = Files.getLastModifiedTime(log).toInstant();

    new Runs(terminal()).expireUndoLogs(merged.plus(Duration.ofDays(6)));
    assertThat(log).isNotEmptyDirectory();
    new Runs(terminal()).expireUndoLogs(merged.plus(Duration.ofDays(8)));
    assertThat(log).doesNotExist();

    assertThat(new CommandLine(terminal()).run("undo", "1")).isOne();
    assertThat(printed.toString(UTF_8)).contains("run 1 has nothing to undo");
  }

  private RunRecord create() throws IOException {
    RunRecord run = new Runs(terminal()).create(home);
    run.words = List.of("run", "true");
    return run;
  }

  private Terminal terminal() {
    PrintStream out = new PrintStream(printed, true, UTF_8);
    Map<String, String> variables = Map.of("HOME", home.toString());
    return new Terminal(variables, home, InputStream.nullInputStream(), out, out, false);
  }
}
