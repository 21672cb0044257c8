package io.grapevine.work.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.os.GpuPool;
import io.grapevine.testing.DamagedSource;
import io.grapevine.testing.JobSamples;
import io.grapevine.work.TestContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CommandHandlerTest {
  private static final String PAYLOAD = "\"$(id) {output}\"";
  private final TestContext job = TestContext.of(PAYLOAD);
  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "cat; echo note >&2",
        "cat - {input}.pdf; echo note >&2",
        "cat > {output}; echo note",
        "cp {input} {output}.tar.gz; echo note >&2"
      })
  void payloadAndResultUseStreamsOrFilesAndTheRestIsTheLog(String script) throws Exception {
    WorkResult result = handler("sh", "-c", script).run(job);

    assertThat(textOf(result)).isEqualTo(PAYLOAD);
    assertThat(job.logged()).hasToString("note\n");
  }

  @ParameterizedTest
  @CsvSource({
    "holiday.PNG, {input}, input.PNG",
    "a.tar.gz, {input}, input.gz",
    "a.0123456789, {input}, input.0123456789",
    "a.0123456789a, {input}, input",
    "a.$(id), {input}, input",
    "a.b c, {input}, input",
    "a.-rf, {input}, input",
    "a.é, {input}, input",
    ".profile, {input}, input",
    "a.png, {input}.pdf, input.pdf"
  })
  void inputGetsAHarmlessSuffixUnlessTheCommandNamesOne(String name, String argument, String seen)
      throws Exception {
    WorkResult result = handler("ls", argument).run(jobWithFile(name));

    assertThat(Path.of(textOf(result).strip())).hasFileName(seen);
  }

  @ParameterizedTest
  @CsvSource({
    "holiday.png, {output}.jpg, holiday.jpg, image/jpeg",
    "notes, {output}.txt, notes.txt, text/plain",
    "a.png, {output}, a, application/octet-stream",
    "access.log.1, {output}, access.log.1, application/octet-stream"
  })
  void resultIsNamedAfterTheInput(String name, String output, String expected, String mediaType)
      throws Exception {
    Content result = handler("cp", "{input}", output).run(jobWithFile(name)).content();

    assertThat(result.fileName()).hasValue(expected);
    assertThat(result.mediaType()).isEqualTo(mediaType);
    assertThat(JobSamples.readFiles(result)).containsExactly(JobSamples.blob(9));
  }

  @Test
  void formIsPassedAsItsFileOnlyIfItHasNoOtherField() throws Exception {
    CommandHandler copy = handler("cp", "{input}", "{output}.txt");
    Content lone = JobSamples.form("{\"any\":null}", "/any");
    Content mixed = JobSamples.form("{\"any\":null,\"size\":\"7\"}", "/any");

    Content ofLone = copy.run(new TestContext(lone, Duration.ofMinutes(1))).content();
    Content ofMixed = copy.run(new TestContext(mixed, Duration.ofMinutes(1))).content();

    assertThat(JobSamples.readFiles(ofLone)).containsExactly(JobSamples.blob(9));
    assertThat(ofLone.fileName()).hasValue("a.txt");
    assertThat(ofMixed.bytes().text()).contains("a.bin", "\"size\":\"7\"");
  }

  @Test
  void commandFindsItsFolderInAnEnvironmentVariable() throws Exception {
    assertThat(textOf(handler("printenv", "GRAPEVINE_FILES").run(job)))
        .isEqualTo(job.folder() + "\n");
  }

  @ParameterizedTest
  @CsvSource({
    "echo >{output}.mpd; touch $(dirname {input})/chunk.m4s, chunk.m4s",
    "touch $(dirname {input})/input.csv; echo done, input.csv"
  })
  void filesBesideTheResultFailTheJobRatherThanGetLost(String script, String name) {
    assertThatThrownBy(() -> handler("sh", "-c", script).run(job))
        .hasMessageContaining("command left " + name);
  }

  @Test
  void commandRunsInAnEmptyFolderOfItsOwnAndLearnsWhereTheWorkerWasStarted() throws Exception {
    String script = "ls -A; pwd; echo $GRAPEVINE_START_DIR";

    List<Path> paths = textOf(handler("sh", "-c", script).run(job)).lines().map(Path::of).toList();

    assertThat(paths).hasSize(2).endsWith(folder);
    assertThat(paths.getFirst()).hasParentRaw(job.folder());
  }

  @Test
  void programAndWholeArgumentsThatNameFilesBecomeAbsoluteWithoutResolvingSymlinks()
      throws Exception {
    Files.createSymbolicLink(folder.resolve("shell"), Path.of("/bin/sh"));
    Files.createSymbolicLink(
        folder.resolve("link.sh"), Files.writeString(folder.resolve("a.sh"), "echo $0 $*"));
    Files.createDirectory(folder.resolve("lib"));

    WorkResult result = handler("./shell", "link.sh", "--file=a.sh", "lib", "absent", "").run(job);

    assertThat(textOf(result)).isEqualTo(folder.resolve("link.sh") + " --file=a.sh lib absent\n");
  }

  @ParameterizedTest
  @CsvSource({
    "printf X | dd of=$0 conv=notrunc, modified {input}",
    "rm $0; echo done, deleted {input}",
    "mkdir out; touch out/page.pdf; echo done, [out/page.pdf]"
  })
  void commandWithoutOutputFailsIfItsRealResultWouldBeDeleted(String script, String error) {
    assertThatThrownBy(() -> handler("sh", "-c", script, "{input}").run(job))
        .hasMessageContaining(error);
  }

  @Test
  void commandWithOutputMayChangeItsInputAndLeaveScratchFiles() throws Exception {
    String script = "cp $0 scratch; cp scratch $1; rm $0";

    assertThat(textOf(handler("sh", "-c", script, "{input}", "{output}").run(job)))
        .isEqualTo(PAYLOAD);
  }

  /** Each program does what Tesseract, mogrify or pdflatex does. */
  @ParameterizedTest
  @ValueSource(strings = {"echo text >$2.txt", "echo text >$1", "echo text >page.pdf"})
  void commandSuggestedInAnErrorMessageWorks(String script) throws Exception {
    Path program = Files.writeString(folder.resolve("program"), "#!/bin/sh\n" + script);
    assertThat(program.toFile().setExecutable(true)).isTrue();
    CommandHandler naive =
        script.contains("$2")
            ? handler("./program", "{input}", "{output}")
            : handler("./program", "{input}");
    String error =
        catchThrowableOfType(WorkFailedException.class, () -> naive.run(job)).failure().detail();

    Matcher advice = Pattern.compile("sh -c '(.*?)' \\{input} (\\S+)").matcher(error);
    assertThat(advice.find()).as(error).isTrue();
    String advised = advice.group(1).replace("FILE", "page.pdf");
    WorkResult result =
        handler("sh", "-c", advised, "{input}", advice.group(2)).run(TestContext.of(PAYLOAD));

    assertThat(textOf(result)).isEqualTo("text\n");
  }

  @Test
  void adviceMarksTheOtherArgumentsWithoutShowingThem() {
    assertThatThrownBy(() -> handler("sh", "-c", "touch page.pdf # secret", "{input}").run(job))
        .hasMessageContaining("sh ... \"$0\" && mv FILE")
        .hasMessageNotContaining("secret");
  }

  @Test
  void commandThatWritesAFileWhichAllJobsShareFails() throws Exception {
    Files.setLastModifiedTime(Files.createFile(folder.resolve("out.jpg")), FileTime.fromMillis(0));

    assertThatThrownBy(() -> handler("tee", "out.jpg").run(job))
        .hasMessageContaining("shared by all jobs");
  }

  @Test
  void indexBesideTheInputIsIgnoredIfTheResultIsInOutput() throws Exception {
    String script = "touch $0.fai; echo done >$1";

    assertThat(textOf(handler("sh", "-c", script, "{input}", "{output}").run(job)))
        .isEqualTo("done\n");
  }

  @Test
  void argumentsPassThroughNoShell() throws Exception {
    WorkResult result = handler("echo", "$HOME;", "*").run(job);

    assertThat(textOf(result)).isEqualTo("$HOME; *\n");
  }

  @ParameterizedTest
  @CsvSource({
    "echo last >&2; exit 3, last (exit code 3)",
    "exit $GRAPEVINE_ATTEMPT, The command exited with code 3.",
    "true {output}, 'The command exited with code 0, but wrote no file to {output}.'"
  })
  void failureIsRetryableAndNamesItsCause(String script, String detail) {
    assertThat(
            catchThrowableOfType(
                    WorkFailedException.class, () -> handler("sh", "-c", script).run(job))
                .failure())
        .isEqualTo(Failure.transientFailure(FailureCode.WORK_FAILED, detail));
  }

  @ParameterizedTest
  @CsvSource({
    "first|last, last",
    "Error: early|TypeError: late|  at onError|Node.js 22, TypeError: late"
  })
  void failureNamesTheLastLineWithAnErrorAndHasAllLinesAsItsTrace(String lines, String named) {
    String output = lines.replace('|', '\n');
    CommandHandler handler = handler("sh", "-c", "echo \"$0\" >&2; exit 3", output);

    assertThat(catchThrowableOfType(WorkFailedException.class, () -> handler.run(job)).failure())
        .isEqualTo(
            Failure.transientFailure(FailureCode.WORK_FAILED, named + " (exit code 3)")
                .with(output));
  }

  @Test
  void commandGetsTheLowestFreeSlot() throws Exception {
    CommandHandler handler = handler("sh", "-c", "echo $GRAPEVINE_SLOT >&2; exec sleep $(cat)");
    TestContext lasting = TestContext.of("600");
    TestContext brief = TestContext.of("0");
    Thread thread = Thread.ofPlatform().start(new FutureTask<>(() -> handler.run(lasting)));
    try {
      await().until(lasting.logged()::toString, "0\n"::equals);
      handler.run(brief);
    } finally {
      thread.interrupt();
      thread.join();
    }
    handler.run(brief);

    assertThat(brief.logged()).hasToString("1\n0\n");
  }

  @Test
  void interruptEndsTheChildrenOfTheCommand() throws Exception {
    // The shell outlasts its child, so that it reaps it.
    var run =
        new FutureTask<>(
            () -> handler("sh", "-c", "trap wait TERM; sleep 600 & echo $! >&2; wait").run(job));
    Thread thread = Thread.ofPlatform().start(run);
    String child = await().until(job.logged()::toString, log -> log.endsWith("\n")).strip();

    thread.interrupt();

    assertThatThrownBy(run::get).hasCauseInstanceOf(InterruptedException.class);
    await().until(() -> ProcessHandle.of(Long.parseLong(child)).isEmpty());
  }

  @ParameterizedTest
  @ValueSource(strings = {"echo late", "echo late > {output}"})
  @EnabledOnOs(OS.LINUX)
  void resultIsReadOnlyWhenTheBackgroundProcessesHaveEndedToo(String write) throws Exception {
    Path resume = folder.resolve("resume");
    // Writing to the log would end the process with SIGPIPE if the log had been closed.
    String script =
        "(until [ -e %s ]; do sleep 0.01; done; seq 100000 >&2 && %s) &".formatted(resume, write);
    var run = new FutureTask<>(() -> handler("sh", "-c", script).run(job));
    Thread.ofPlatform().start(run);
    await().until(() -> run.isDone() || job.logged().toString().contains("Waiting for"));

    Files.createFile(resume);

    assertThat(textOf(run.get())).isEqualTo("late\n");
    assertThat(job.logged().toString()).endsWith("\n100000\n");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  @EnabledOnOs(OS.LINUX)
  void backgroundProcessEndsWithAnInterruptedOrFailedCommand(int exitCode) throws Exception {
    String script = "sleep 600 & echo $! > %s/pid; exit %s".formatted(folder, exitCode);
    var run = new FutureTask<>(() -> handler("sh", "-c", script).run(job));
    Thread thread = Thread.ofPlatform().start(run);
    await().until(() -> run.isDone() || job.logged().toString().contains("Waiting for"));

    thread.interrupt();

    assertThatThrownBy(run::get)
        .hasCauseInstanceOf(exitCode == 0 ? InterruptedException.class : WorkFailedException.class);
    await().until(() -> !isRunning(folder.resolve("pid")));
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void daemonInASessionOfItsOwnIsNeitherAwaitedNorStopped() throws Exception {
    Path pid = folder.resolve("pid");

    handler("sh", "-c", "setsid sleep 600 & echo $! > " + pid).run(job);

    assertThat(isRunning(pid)).isTrue();
    processOf(pid).ifPresent(ProcessHandle::destroy);
  }

  @Test
  void argumentThatTheLocaleCannotEncodeIsRefusedAtTheStart() {
    // No encoding has a lone surrogate, so this holds in every locale.
    assertThatThrownBy(() -> handler("echo", "\uD800")).hasMessageContaining("LC_ALL=C.UTF-8");
  }

  @Test
  void missingProgramIsRefusedAtTheStart() {
    assertThatThrownBy(() -> handler("no-such-program")).hasMessageContaining("was not found");
  }

  @Test
  void damagedPayloadDefersItsJobAndLeavesTheCommandAvailable() {
    CommandHandler handler = handler("cat");
    TestContext damaged = new TestContext(DamagedSource.of(job.payload()), Duration.ofMinutes(1));

    Failure failure =
        catchThrowableOfType(WorkFailedException.class, () -> handler.run(damaged)).failure();

    assertThat(failure.code()).isEqualTo(FailureCode.DEFERRED);
    assertThat(failure.detail()).startsWith("the command cannot be started");
    assertThat(handler.readiness(Requirements.NONE)).isEqualTo(Readiness.READY);
  }

  @Test
  void commandThatCannotStartDefersItsJobAndBecomesAnObstacle() throws Exception {
    Path program = Files.createSymbolicLink(folder.resolve("program"), Path.of("/bin/sh"));
    CommandHandler handler = handler(program.toString());
    assertThat(handler.readiness(Requirements.NONE)).isEqualTo(Readiness.READY);
    Files.delete(program);

    String reason = "the command cannot be started: its program was not found";
    assertThat(catchThrowableOfType(WorkFailedException.class, () -> handler.run(job)).failure())
        .isEqualTo(Failure.transientFailure(FailureCode.DEFERRED, reason));
    assertThat(handler.readiness(Requirements.NONE)).isEqualTo(Readiness.unavailable(reason));

    Files.createSymbolicLink(program, Path.of("/bin/sh"));
    await().until(() -> handler.readiness(Requirements.NONE).equals(Readiness.READY));
  }

  private static Optional<ProcessHandle> processOf(Path pidFile) throws IOException {
    return ProcessHandle.of(Long.parseLong(Files.readString(pidFile).strip()));
  }

  /** A zombie, which may never be reaped in a container, has no command. */
  private static boolean isRunning(Path pidFile) throws IOException {
    return processOf(pidFile).flatMap(process -> process.info().command()).isPresent();
  }

  private static TestContext jobWithFile(String name) {
    return new TestContext(
        Content.ofFile(name, Content.BINARY, JobSamples.blob(9)), Duration.ofMinutes(1));
  }

  private String textOf(WorkResult result) {
    return result.equals(WorkResult.WRITTEN)
        ? job.written().toString(UTF_8)
        : result.content().bytes().text();
  }

  private CommandHandler handler(String... arguments) {
    return new CommandHandler(
        new WorkType("test"), List.of(arguments), 1, folder, new GpuPool(List.of(), Map.of()));
  }
}
