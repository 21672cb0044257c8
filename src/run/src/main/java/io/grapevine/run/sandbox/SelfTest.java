package io.grapevine.run.sandbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.awake.SleepInhibitor;
import io.grapevine.run.supervisor.Runner;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.Linux;
import io.grapevine.run.system.Signal;
import io.grapevine.run.terminal.WindowSize;
import io.grapevine.run.workspace.SharedFiles;
import io.grapevine.run.workspace.WorkingCopy;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;

/**
 * Tries what lending needs of this machine, for {@code doctor --self-test}. It needs no peer, and
 * writes only to temporary directories. The commands run in the best sandbox that works, or without
 * one.
 */
public final class SelfTest {
  private static final String ADVICE = "Report this, with all lines of the self-test.";
  private static final Duration GRACE = Duration.ofSeconds(30);

  /** Names that every system can have, and that break careless quoting or a wrong charset. */
  private static final List<String> ODD_NAMES =
      List.of(
          "a b/it's $HOME & 100%.txt",
          "-rf", "größe/日本語.txt", "long".repeat(40) + "/" + "path".repeat(40));

  private static final Instant ODD_TIME = Instant.parse("2001-02-03T04:05:06.789Z");

  private final Runner runner;
  private final SandboxLevel level;

  /** One trial. It returns what has worked, and throws what has not. */
  private interface Step {
    String run(TrialCommand trial) throws IOException;
  }

  SelfTest(Runner runner, SandboxLevel level) {
    this.runner = runner;
    this.level = level;
  }

  /** Runs all trials, which takes a few seconds. The messages may have local paths. */
  public static List<Finding> ofThisMachine() {
    SandboxLevels levels = SandboxLevels.ofThisMachine(Linux.IS_HERE && Linux.user() == 0);
    Optional<SandboxLevel> best = levels.best();
    List<Finding> findings = new ArrayList<>();
    findings.add(
        Finding.ok(
            "sandbox",
            best.map(level -> "Commands would run at the level " + level + ".")
                .orElseGet(() -> levels.absent().summary())));
    findings.addAll(new SelfTest(Runner.HERE, best.orElse(SandboxLevel.NONE)).run());
    try (SleepInhibitor inhibitor = SleepInhibitor.start(() -> false)) {
      findings.addAll(inhibitor.examine());
    }
    return findings;
  }

  List<Finding> run() {
    return List.of(
        attempt("command", this::runCommand),
        attempt("input", this::passInput),
        attempt("Ctrl+C", this::interrupt),
        attempt("processes", this::endTree),
        attempt("terminal", this::useTerminal),
        attempt("files", SelfTest::syncFiles));
  }

  private Finding attempt(String subject, Step step) {
    try (TrialCommand trial = new TrialCommand(runner, level)) {
      return Finding.ok(subject, step.run(trial));
    } catch (IOException failed) {
      return Finding.error(subject, String.valueOf(failed.getMessage()), ADVICE);
    } catch (RuntimeException | LinkageError unexpected) {
      // On an untested system a native call may be missing, and the report has to say so.
      return Finding.error(subject, unexpected.toString(), ADVICE);
    }
  }

  private static List<String> script(String line) {
    return List.of("sh", "-c", line);
  }

  private String runCommand(TrialCommand trial) throws IOException {
    trial.start(script("echo out; echo err >&2; exit 3"), false, Optional.empty());
    expect("The exit code", OptionalInt.of(3), trial.awaitEnd());
    expect("The output", "out", read(trial.supervisor.stdout()));
    expect("The error output", "err", read(trial.supervisor.stderr()));
    return "It starts, and its output, errors and exit code arrive.";
  }

  private String passInput(TrialCommand trial) throws IOException {
    trial.start(script("cat"), true, Optional.empty());
    type(trial, "typed\n");
    trial.supervisor.endInput();
    expect("The exit code", OptionalInt.of(0), trial.awaitEnd());
    expect("The output", "typed", read(trial.supervisor.stdout()));
    return "A command gets its input.";
  }

  private String interrupt(TrialCommand trial) throws IOException {
    trial.start(script("echo up; exec sleep 600"), false, Optional.empty());
    awaitOutput(trial, "up");
    require(trial.supervisor.signal(Signal.INT), "It cannot be sent.");
    require(
        TrialCommand.await(() -> trial.supervisor.status().isPresent()), "The command goes on.");
    return "It reaches a command.";
  }

  /** The children have the output open, so its end proves that they are gone. */
  private String endTree(TrialCommand trial) throws IOException {
    trial.start(script("(sleep 600 &); echo up; sleep 600"), false, Optional.empty());
    awaitOutput(trial, "up");
    require(TrialCommand.await(() -> trial.supervisor.members().size() > 2), "They are not found.");
    trial.end(GRACE);
    require(trial.supervisor.hasWholeOutput(), "One in the background has outlived its command.");
    return "All of a command end with it, also those in the background.";
  }

  private String useTerminal(TrialCommand trial) throws IOException {
    trial.start(
        script("stty size >/dev/tty; read -r line; echo \"got $line\""),
        true,
        Optional.of(new Supervisor.Terminal(new WindowSize(100, 30), true)));
    awaitOutput(trial, "30 100");
    type(trial, "keys\r");
    expect("The exit code", OptionalInt.of(0), trial.awaitEnd());
    awaitOutput(trial, "got keys");
    return "A command has one, with its size and keys.";
  }

  private static String syncFiles(TrialCommand trial) throws IOException {
    BlockStore store = new BlockStore(trial.directory.resolve("blocks"));
    BlobId content = Blobs.write(store, new ByteArrayInputStream("content".getBytes(UTF_8)));
    long nanos = TimeUnit.MILLISECONDS.toNanos(ODD_TIME.toEpochMilli());
    Tree tree = Tree.of(ODD_NAMES.stream().map(it -> Tree.Entry.file(it, content, nanos)).toList());
    WorkingCopy.Inputs sent = WorkingCopy.Inputs.of(tree, store);
    SharedFiles shared = new SharedFiles(trial.directory.resolve("shared"));
    WorkingCopy copy =
        new WorkingCopy(
            trial.project(), trial.directory.resolve("index"), shared, (_, _) -> Optional.empty());
    try {
      copy.sync(sent, false, _ -> {});
      for (String name : ODD_NAMES) {
        Path file = trial.project().resolve(FileNames.toPath(name));
        expect("The time of " + name, ODD_TIME, Files.getLastModifiedTime(file).toInstant());
      }
      Files.writeString(trial.project().resolve("made"), "new");
      Files.delete(trial.project().resolve("-rf"));
      WorkingCopy.Changes changes = copy.collect(sent, true, store);
      expect(
          "The list of changed files",
          List.of("made"),
          changes.files().entries().stream().map(Tree.Entry::path).toList());
      expect("The list of deleted files", List.of("-rf"), changes.deleted());
    } finally {
      copy.unload();
    }
    return "Odd names, long paths and times are kept, and changes are found.";
  }

  private static void type(TrialCommand trial, String text) throws IOException {
    byte[] bytes = text.getBytes(UTF_8);
    require(
        trial.supervisor.stdin().offer(bytes, 0, bytes.length) == bytes.length,
        "The command takes no input.");
  }

  private static void awaitOutput(TrialCommand trial, String text) throws IOException {
    Supervisor supervisor = trial.supervisor;
    TrialCommand.await(() -> !supervisor.isAlive() || read(supervisor.stdout()).contains(text));
    String output = read(supervisor.stdout());
    require(
        output.contains(text),
        "The output lacks \"%s\": %s %s".formatted(text, output, read(supervisor.stderr())));
  }

  private static String read(Path output) throws IOException {
    return new String(Files.readAllBytes(output), UTF_8).strip();
  }

  private static void expect(String what, Object wanted, Object found) throws IOException {
    require(wanted.equals(found), "%s is \"%s\", and not \"%s\".".formatted(what, found, wanted));
  }

  private static void require(boolean condition, String failure) throws IOException {
    if (!condition) {
      throw new IOException(failure);
    }
  }
}
