package io.grapevine.run.merge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.Blocks;
import io.grapevine.files.Tree;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.ChangeWatch;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.FolderTrees;
import io.grapevine.run.merge.Conflict.Reason;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.rules.FileRules;
import io.grapevine.run.workspace.SharedFiles;
import io.grapevine.run.workspace.WorkingCopy;
import io.grapevine.run.workspace.WorkingCopy.Inputs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Files come from a workspace "there", whose command is a series of scripts, to "here". */
@EnabledOnOs(OS.LINUX)
@SuppressWarnings("NullAway.Init") // Each test begins with send.
@Tag("slow")
class EarlyFilesTest {
  @TempDir Path top;
  private final Map<Digest, byte[]> stored = new ConcurrentHashMap<>();
  private final Blocks blocks = digest -> Objects.requireNonNull(stored.get(digest));
  private Tree sent;
  private Inputs inputs;
  private WorkingCopy workspace;
  private FolderIndex peeked;
  private int attempt;
  private long sentNanos = 1;

  @Test
  void logGrowsInPlaceSoThatAnOpenReaderSeesEveryLine() throws IOException {
    send("echo 0 > log");
    try (InputStream reader = Files.newInputStream(top.resolve("here/log"))) {
      there("echo 1 >> log");
      fetch("log");
      there("echo 2 >> log");
      fetch("log");
      there("echo 3 >> log");
      assertThat(finish().conflicts()).isEmpty();

      assertThat(new String(reader.readAllBytes(), UTF_8)).isEqualTo("0\n1\n2\n3\n");
    }
    assertThat(merger().undo().conflicts()).isEmpty();
    assertThat(here("ls -A; cat log")).isEqualTo("log\n0");
  }

  @Test
  void lineThatIsAddedToALargeLogCostsOnlyItsLastChunk() throws IOException {
    send(":");
    there("seq 1500000 > log; seq 1000 > other");
    fetch("");
    long before = storedBytes();

    there("echo more >> log");
    fetch("");

    assertThat(storedBytes() - before).isLessThan(before / 4);
    here("cmp log ../there/log");
  }

  private long storedBytes() {
    return stored.values().stream().mapToLong(block -> block.length).sum();
  }

  @Test
  void undoLogDoesNotGrowWithTheVersionsThatCame() throws IOException {
    send("echo sent > model");
    for (int version = 0; version < 4; version++) {
      there("echo version " + version + " > model");
      fetch("");
    }

    assertThat(top.resolve("undo").toFile().list()).as("one record, one old file").hasSize(2);
    merger().undo();
    assertThat(here("cat model")).isEqualTo("sent");
  }

  @Test
  void lastMergeReportsTheWholeRunAndTakesBackWhatTheCommandHasTakenBack() throws IOException {
    send("echo a > a; echo b > b");
    there("mkdir tmp; echo 1 > tmp/part; echo 1 > done; cp -p a a.old; echo 2 > a; mv b b.old");
    fetch("");
    assertThat(here("cat a tmp/part; ls b*")).isEqualTo("2\n1\nb.old");
    there("rm -r tmp; mv a.old a; mv b.old b");

    Outcome outcome = finish();

    assertThat(here("ls -A; cat a b")).isEqualTo("a\nb\ndone\na\nb");
    assertThat(outcome.conflicts()).isEmpty();
    assertThat(outcome.changes()).extracting(Tree.Change::path).containsExactly("done");
  }

  @Test
  void editOfAnEarlyFileIsNeverTouchedAndGetsOneCopyAtTheEnd() throws IOException {
    send(":");
    there("echo 1 > log; echo 1 > gone; echo 1 > tool");
    fetch("");
    here("echo mine >> log; echo mine > gone; chmod 700 tool");
    there("echo 2 >> log; rm gone; echo 2 > tool");
    assertThat(fetch("").conflicts()).containsExactly(new Conflict("log", Reason.CHANGED, null));
    there("echo 3 >> log; echo 3 > tool");

    finish();

    assertThat(here("ls -A; cat gone log log.run-7 tool; stat -c %a tool").lines())
        .containsExactly(
            "gone", "log", "log.run-7", "tool", "mine", "1", "mine", "1", "2", "3", "3", "700");
  }

  @Test
  void fetchOfOneFolderLeavesAllElseAlone() throws IOException {
    send(":");
    there("mkdir logs; echo 1 > logs/a; echo 1 > first");
    fetch("");
    there("mv logs/a logs/b; echo 1 > second");

    fetch("logs");

    assertThat(here("ls -A . logs")).isEqualTo(".:\nfirst\nlogs\n\nlogs:\nb");
  }

  @Test
  void workerChangesNothingEarlyOutsideThePathsThatWereAskedFor() throws IOException {
    send("echo mine > Makefile; echo mine > notes");
    there("mkdir -p out/logs; echo 1 | tee out/logs/a out/other Makefile; rm notes");
    RunChanges all = peek("").changes();

    merge(new InterimChanges(all, Set.of("out/logs"), Set.of()));

    assertThat(here("cat Makefile notes; find out").lines())
        .containsExactly("mine", "mine", "out", "out/logs", "out/logs/a");
  }

  @Test
  void rulesForSecretsAndSymlinksHoldForEarlyFiles() throws IOException {
    send("mkdir old ../outside");
    here("echo mine > old/.env; ln -s ../outside logs");
    there("mkdir logs; echo 1 > logs/a; echo 1 > .env; echo 1 > old/.env; ln -s /etc/passwd out");
    fetch("");
    there("echo 2 > .env");

    assertThat(fetch("").conflicts())
        .extracting(Conflict::reason)
        .contains(Reason.SYMLINK, Reason.SECRET);
    assertThat(here("cat .env old/.env; stat -c %a .env; ls ../outside; ls"))
        .isEqualTo("2\nmine\n600\nlogs\nold");
  }

  @Test
  void largeFileThatIsRewrittenAfterItsSnapshotComesAsItWasThen() throws IOException {
    send(":");
    there("echo old > model");
    fetch("");
    there("seq 300000 > model; echo 1 > status");
    InterimChanges snapshot = peek("");
    there("seq 2 300000 > model; echo 2 > status");

    Outcome outcome = merge(snapshot);

    assertThat(outcome.conflicts()).isEmpty();
    assertThat(here("seq 300000 | cmp - model; cat status")).isEqualTo("1");
  }

  @Test
  void filesOfALostAttemptAreReplacedOrNamedButNotDeleted() throws IOException {
    send(":");
    there("echo first > log; echo 1 > checkpoint");
    fetch("");
    startAttempt();
    there("echo second > log");
    fetch("");

    Outcome outcome = finish();

    assertThat(here("cat checkpoint log")).isEqualTo("1\nsecond");
    assertThat(outcome.conflicts())
        .containsExactly(new Conflict("checkpoint", Reason.LEFT_OVER, null));
  }

  @Test
  void retryDoesNotTakeBackWhatCameEarlyFromTheTryBefore() throws IOException {
    send(":");
    there("echo 1 > log");
    fetch("");
    finish();
    attempt = 0;
    sentNanos++;
    send(":");

    finish();

    assertThat(here("cat log")).isEqualTo("1");
  }

  private void send(String script) throws IOException {
    sh("mkdir -p here; cd here; " + script);
    sent = FolderTrees.of(top.resolve("here"), this::store);
    inputs = Inputs.of(sent, blocks);
    startAttempt();
  }

  private void startAttempt() throws IOException {

    attempt++;
    SharedFiles shared = new SharedFiles(top.resolve("shared"));
    workspace =
        new WorkingCopy(
            top.resolve("there"), top.resolve("index"), shared, ChangeWatch.Source.NONE);
    workspace.sync(inputs, false, _ -> {});
    peeked = new FolderIndex(null);
  }

  private InterimChanges peek(String path) throws IOException {
    WorkingCopy.Changes changes = workspace.peek(inputs, Set.of(path), peeked, this::store);
    RunChanges run = new RunChanges("interim", changes.asOutputs(), blocks, 0, 0);
    return new InterimChanges(run, Set.of(path), changes.leftOut().keySet());
  }

  private Outcome fetch(String path) throws IOException {
    return merge(peek(path));
  }

  private Outcome merge(InterimChanges snapshot) throws IOException {
    Outcome outcome = merger().mergeEarly(sent, sentNanos, attempt, snapshot, rules());
    assertThat(outcome.failures()).isEmpty();
    return outcome;
  }

  private Outcome finish() throws IOException {
    Tree outputs = workspace.collect(inputs, true, this::store).asOutputs();
    RunChanges changes = new RunChanges("result", outputs, blocks, 0, 0);
    return merger().merge(sent, sentNanos, attempt, changes, rules());
  }

  private FileRules rules() {
    return FileRules.atRequester(top.resolve("here"), sent, List.of(), List.of());
  }

  private FolderMerge merger() {
    return new FolderMerge(
        top.resolve("here"), new FolderIndex(null), "run-7", top.resolve("undo"), _ -> {});
  }

  private Digest store(byte[] block) {
    stored.put(Digest.of(block), block);
    return Digest.of(block);
  }

  private String here(String script) {
    return sh("cd here; " + script);
  }

  private void there(String script) {
    sh("cd there; " + script);
  }

  private String sh(String script) {
    try {
      Process process =
          new ProcessBuilder("sh", "-ec", "export LC_ALL=C; " + script)
              .directory(top.toFile())
              .redirectErrorStream(true)
              .start();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
      assertThat(process.waitFor()).as(output).isZero();
      return output;
    } catch (IOException | InterruptedException failed) {
      throw new AssertionError(failed);
    }
  }
}
