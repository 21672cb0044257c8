package io.grapevine.run.merge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.FileStamp;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.merge.Conflict.Reason;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.merge.MergeWriter.Durability;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.rules.FileRules;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The directory "here" is copied to "there", where a script stands for the command. The worker is
 * naive: it reports every difference, as a hostile one could.
 */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
class FolderMergeTest {
  private static final String PROJECT =
      """
      mkdir -p src/deep old; echo a > src/a; echo b > src/deep/b; echo c > old/c; echo d > file
      echo e > edited; echo t > tool; echo s > stamp; ln -s src/a link; touch -d @1000 stamp\
      """;

  private static final String EVERY_CHANGE =
      """
      mv src/a moved; rm -r old; echo now a file > old; rm file; mkdir -m 700 file; echo x > file/x
      rm -r src/deep; ln -s ../moved src/deep; echo 2 > edited; chmod 750 tool; rm link; touch stamp
      mkdir -p new/fixed; echo n > new/fixed/n; chmod 555 new/fixed\
      """;

  @TempDir Path top;
  private final Map<Digest, byte[]> stored = new ConcurrentHashMap<>();
  private final FolderIndex index = new FolderIndex(null);
  private final Blocks blocks = digest -> Objects.requireNonNull(stored.get(digest));
  private Durability durability = _ -> {};
  private List<String> out = List.of();
  private Tree sent = Tree.EMPTY;
  private Tree outputs = Tree.EMPTY;
  private long sentNanos;
  private long workerAheadNanos;

  @BeforeEach
  void createFolders() {
    sh("mkdir here outside; echo secret > outside/key");
  }

  @Test
  void mergeMakesEveryKindOfChangeAndUndoRestoresTheDirectory() throws IOException {
    send(PROJECT);
    Tree before = scan("here");
    run(EVERY_CHANGE);

    Outcome outcome = merge();

    assertThat(scan("here").entries()).isEqualTo(scan("there").entries());
    assertThat(outcome.renames()).isEqualTo(Map.of("moved", "src/a"));
    assertThat(merge().changes()).as("a repeated merge").isEqualTo(outcome.changes());
    assertThat(merger().undo().conflicts()).isEmpty();
    assertThat(scan("here").entries()).isEqualTo(before.entries());
    assertThat(top.resolve("undo")).doesNotExist();
  }

  @Test
  void mergeThatIsKilledAtAnyStepCanBeCompletedOrUndone() throws IOException {
    send(PROJECT);
    Tree before = scan("here");
    run(EVERY_CHANGE);
    for (int step = 0; isKilledAt(step); step++) {
      if (step % 2 == 0) {
        assertThat(merge().conflicts()).as("step %d", step).isEmpty();
        assertThat(scan("here").entries()).as("step %d", step).isEqualTo(scan("there").entries());
      }
      assertThat(merger().undo().conflicts()).as("step %d", step).isEmpty();
      assertThat(scan("here").entries()).as("step %d", step).isEqualTo(before.entries());
    }
  }

  /** A killed process leaves its drafts, so they are put back after the merge has removed them. */
  private boolean isKilledAt(int step) throws IOException {
    AtomicInteger left = new AtomicInteger(step);
    List<Path> drafts = new ArrayList<>();
    durability =
        new Durability() {
          @Override
          public void sync(Collection<Path> paths) {
            paths.stream().filter(it -> it.toString().contains(".grapevine-")).forEach(drafts::add);
          }

          @Override
          public void beforeChange() {
            if (left.getAndDecrement() == 0) {
              throw new IllegalStateException("killed");
            }
          }
        };
    try {
      merge();
      return false;
    } catch (IllegalStateException killed) {
      for (Path draft : drafts) {
        Files.createFile(draft);
      }
      return true;
    } finally {
      durability = _ -> {};
    }
  }

  @Test
  void mergeChangesNoFileUntilAllAreSyncedAndNoneIfThatFails() throws IOException {
    send("echo old > f; echo old > gone");
    run("echo new > f; echo more > g; rm gone");
    durability =
        paths -> {
          assertThat(paths).contains(top.resolve("undo/pass-0"), top.resolve("undo"));
          assertThat(paths).filteredOn(it -> it.startsWith(top.resolve("here"))).hasSize(2);
          throw new IOException("the disk has failed");
        };

    assertThatThrownBy(this::merge).hasMessageContaining("disk");

    assertThat(sh("cd here; ls -A; cat f")).isEqualTo("f\ngone\nold");
  }

  @Test
  void editsHereAreKeptAndNamed() throws IOException {
    send("mkdir d; for f in both deleted removed mode d/f; do echo $f > $f; done");
    run("for f in both removed mode new; do echo run > $f; done; rm -r deleted d");
    sh(
        "cd here; for f in both deleted new d/mine; do echo me > $f; done; rm removed; chmod 700"
            + " mode");

    assertThat(merge().conflicts())
        .containsExactly(
            new Conflict("both", Reason.CHANGED, "both.run-7"),
            new Conflict("d", Reason.NOT_EMPTY, null),
            new Conflict("deleted", Reason.CHANGED, null),
            new Conflict("new", Reason.CHANGED, "new.run-7"),
            new Conflict("removed", Reason.CHANGED, "removed.run-7"));

    assertThat(sh("cd here; cat both deleted new d/* mode *.run-7 | xargs; stat -c %a mode"))
        .isEqualTo("me me me me run run run run\n700");
    assertThat(top.resolve("here/removed")).doesNotExist();
  }

  @Test
  void editAtTheLastMomentBecomesAConflict() throws IOException {
    send("echo 1 > f");
    run("echo 2 > f");
    durability = _ -> sh("grep -q edited here/f || echo edited > here/f");

    assertThat(merge().conflicts()).containsExactly(new Conflict("f", Reason.CHANGED, "f.run-7"));

    assertThat(sh("cd here; ls -A; cat f f.run-7")).isEqualTo("f\nf.run-7\nedited\n2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"s.db", "s.db-wal", "s.db-shm", "s.db-journal"})
  void conflictOnOneFileOfADatabaseHoldsBackAllOfThem(String edited) throws IOException {
    send("echo db > s.db; echo wal > s.db-wal");
    run("echo merged > s.db; rm s.db-wal; echo 1 > other");
    sh("echo me >> here/" + edited);

    merge();

    assertThat(sh("cd here; head -qn1 s.db s.db-wal s.db.run-7 other | xargs"))
        .isEqualTo("db wal merged 1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"from", "to"})
  void conflictOnOneEndOfARenameHoldsBackTheOther(String edited) throws IOException {
    send("echo text > from");
    run("mv from to");
    sh("echo me >> here/" + edited);

    assertThat(merge().renames()).isEmpty();

    assertThat(sh("cd here; head -qn1 from to.run-7 | xargs")).isEqualTo("text text");
    assertThat(Files.exists(top.resolve("here/to"))).isEqualTo(edited.equals("to"));
  }

  @Test
  void mergeWritesAndDeletesNothingThroughASymlink() throws IOException {
    send("mkdir a; echo secret > a/key");
    run("rm a/key; mkdir b; echo planted > b/key");
    sh("cd here; rm -r a; ln -s ../outside a; ln -s ../outside b");

    assertThat(merge().conflicts()).contains(new Conflict("b", Reason.SYMLINK, "b.run-7"));

    assertThat(sh("cat outside/* here/b.run-7/key")).isEqualTo("secret\nplanted");
  }

  @Test
  void workerCannotTouchGitRulesSecretsCachesOrWhatWasNotSent() throws IOException {
    send("mkdir sub; echo '*.log' > .grapevineignore; echo x > sub/.grapevineignore");
    sh("cd here; echo mine > .env; echo mine > unsent; cp unsent ../there");
    Tree honest = sent;
    sent = scan("here");
    run(
        """
        mkdir -p .git/hooks sub/.GIT node_modules data; rm unsent sub/.grapevineignore
        for f in .git/hooks/h sub/.GIT/config node_modules/m .env .env.new .grapevineignore \
          data/peer.key .grapevine-run-7-probe; do echo evil > $f; done\
        """);
    sent = honest;

    Outcome outcome = merge();

    assertThat(outcome.refused())
        .containsExactly(".git", ".grapevine-run-7-probe", "node_modules", "sub/.GIT");
    assertThat(
            sh(
                "cd here; grep -rl evil | LC_ALL=C sort | xargs; cat .env unsent"
                    + " sub/.grapevineignore"))
        .isEqualTo(".env.new .env.run-7 .grapevineignore.run-7 data/peer.key.run-7\nmine\nmine\nx");
    assertThat(sh("cd here; stat -c %a .env.new .env.run-7")).isEqualTo("600\n600");
  }

  @Test
  void linkArrivesWithItsText() throws IOException {
    send(":");
    List<String> texts = List.of("./a", "v2/", "a//b", "é/");
    outputs =
        Tree.of(texts.stream().map(it -> Entry.link("files/l" + texts.indexOf(it), it)).toList());

    assertThat(merge().failures()).isEmpty();

    assertThat(sh("readlink here/*").lines()).containsExactlyElementsOf(texts);
    assertThat(merge().conflicts()).as("a repeated merge").isEmpty();
    assertThat(merger().undo().conflicts()).isEmpty();
    assertThat(sh("ls -A here")).isEmpty();
  }

  @Test
  void linkToASecretIntoGitOrOutsideIsRefusedAlsoOverOtherLinks() throws IOException {
    send("touch plain");
    sh("cd here; ln -s ../outside data; ln -s .env settings; ln -s plain alias");
    run(
        """
        ln -s .env secret; ln -s .git/config git; ln -s data/key over-data
        ln -s settings over-settings; ln -s secret over-secret; ln -s alias fine
        """);

    Outcome outcome = merge();

    assertThat(outcome.refused())
        .containsExactly("git", "over-data", "over-secret", "over-settings", "secret");
    assertThat(outcome.changes()).extracting(Change::path).containsExactly("fine");
  }

  @Test
  void fileInsideTwoReadOnlyFoldersIsChanged() throws IOException {
    send("mkdir -p a/b; echo old > a/b/f; chmod 555 a/b a");
    run("echo new > a/b/f");

    assertThat(merge().failures()).isEmpty();
    assertThat(sh("cd here; stat -c %a a a/b; cat a/b/f")).isEqualTo("555\n555\nnew");
  }

  @Test
  void noChangePassesThroughAHardLink() throws IOException {
    send("for f in mode time content alone; do echo old > $f; done; chmod 600 *; touch -d @9 *");
    sh("ln here/mode here/time here/content outside");
    run("chmod 644 mode alone; touch time; echo new > content");

    assertThat(merge().conflicts())
        .extracting(Conflict::path, Conflict::reason)
        .containsExactly(tuple("mode", Reason.HARD_LINK), tuple("time", Reason.HARD_LINK));
    assertThat(sh("cd outside; stat -c '%a %Y' mode time; cat content"))
        .isEqualTo("600 9\n600 9\nold");
    assertThat(sh("cd here; stat -c %a alone; cat content")).isEqualTo("644\nnew");
  }

  @Test
  void fileThatMovesToARefusedPlaceIsNotDeleted() throws IOException {
    send("mkdir d; echo 1 > data; echo 2 > d/data; echo 3 > gone");
    run("mkdir node_modules; mv data d node_modules; rm gone");

    assertThat(merge().refused()).containsExactly("node_modules");

    assertThat(top.resolve("here/data")).hasContent("1");
    assertThat(top.resolve("here/d/data")).hasContent("2");
    assertThat(top.resolve("here/gone")).doesNotExist();
  }

  @Test
  void fetchedCacheReplacesAnOlderCopy() throws IOException {
    send("echo build > .grapevineignore");
    sh("cd here; mkdir build; echo old > build/app");
    sentNanos = Objects.requireNonNull(FileStamp.of(top.resolve("here/build/app"))).changed();
    out = List.of("build/app");
    run("mkdir build; echo new > build/app");

    assertThat(merge().changes()).extracting(Change::path).containsExactly("build/app");

    assertThat(top.resolve("here/build/app")).hasContent("new");
  }

  @Test
  void fileThatCannotBeWrittenHoldsBackOnlyWhatDependsOnIt() throws IOException {
    send("echo wal > s.db-wal");
    run("echo 1 > a; echo 2 > z; rm s.db-wal");
    BlobId malformed = new BlobId(blob(new byte[1]).digest(), 2);
    outputs = outputs.plus(Tree.of(List.of(Entry.file("files/s.db", malformed, 0))));

    Outcome outcome = merge();

    assertThat(outcome.failures()).containsOnlyKeys("s.db");
    assertThat(outcome.changes()).extracting(Change::path).containsExactly("a", "z");
    assertThat(sh("ls -A here | xargs")).isEqualTo("a s.db-wal z");
  }

  @Test
  void folderThatWasSentReadOnlyGetsItsChangesAndStaysReadOnly() throws IOException {
    send("mkdir d; echo 1 > d/old; chmod 555 d");
    run("chmod 755 d; mv d/old d/new; chmod 555 d");

    assertThat(merge().failures()).isEmpty();

    assertThat(sh("ls here/d; stat -c %a here/d")).isEqualTo("new\n555");
    assertThat(merger().undo().failures()).isEmpty();
    assertThat(sh("ls here/d; stat -c %a here/d")).isEqualTo("old\n555");
  }

  @Test
  void fileIsNotOverwrittenIfItsOldVersionCannotBeKept() throws IOException {
    send("echo old > f");
    run("echo new > f; echo new > g");
    Path kept = new UndoLog(top.resolve("undo")).placeOf(Objects.requireNonNull(sent.entry("f")));
    Files.createDirectories(kept.resolve("in the way"));

    assertThat(merge().failures()).containsOnlyKeys("f");

    assertThat(sh("cat here/f here/g")).isEqualTo("old\nnew");
  }

  @Test
  void undoSkipsWhatHasChangedSinceAndKeepsItsCopy() throws IOException {
    send("echo old > a; echo old > b; echo linked > c; ln c ../other");
    run("echo new > a; echo new > b; rm c; mkdir d; echo new > d/f");
    merge();
    sh("echo me > here/a; echo me > here/d/mine; echo changed > other");

    assertThat(merger().undo().conflicts()).extracting(Conflict::path).containsExactly("a", "d");

    assertThat(sh("cd here; cat a b c d/* | xargs")).isEqualTo("me old linked me");
    sh("echo new > here/a; rm here/d/mine");
    assertThat(merger().undo().conflicts()).isEmpty();
    assertThat(sh("cd here; ls -A | xargs; cat a")).isEqualTo("a b c\nold");
  }

  @Test
  void undoLeavesADatabaseAloneThatHasGotANewLog() throws IOException {
    send("echo old > s.db; echo same > s.db-shm");
    run("echo new > s.db");
    merge();
    sh("echo rows > here/s.db-wal");

    assertThat(merger().undo().conflicts())
        .extracting(Conflict::path)
        .containsExactly("s.db", "s.db-wal");

    sh("grep new here/s.db; rm here/s.db-wal");
    assertThat(merger().undo().conflicts()).isEmpty();
    assertThat(top.resolve("here/s.db")).hasContent("old");
  }

  @ParameterizedTest
  @ValueSource(ints = {-5, 0, 5})
  void timesKeepTheirOrderBetweenWhatWasSentAndAnEditHere(int hoursAhead) throws IOException {
    send("echo 1 > source; echo 1 > edited; touch -d '-60 sec' source edited");
    workerAheadNanos = HOURS.toNanos(hoursAhead);
    run(
        """
        for f in 3 2 1; do echo $f > $f; touch -d "%d hours -${f}0 sec" $f; done
        echo > unpacked; touch -d @1000 unpacked\
        """
            .formatted(hoursAhead));
    sh("echo 2 > here/edited; touch -d '-50 sec' here/edited");

    merge();

    assertThat(Stream.of("source", "3", "2", "1", "edited").map(this::time).toList())
        .isSorted()
        .doesNotHaveDuplicates();
    assertThat(time("unpacked")).isEqualTo(SECONDS.toNanos(1000));
  }

  @Test
  void timesOfAWorkerWhoseClockIsAheadAreNotInTheFuture() throws IOException {
    send("echo 1 > source; touch -d '-60 sec' source");
    workerAheadNanos = HOURS.toNanos(5);
    run("echo > result; touch -d '5 hours' result");

    merge();

    sh("touch here/later");
    assertThat(time("result")).isBetween(time("source"), time("later"));
  }

  @Test
  void filesThatCameBackAreInTheIndex() throws IOException {
    send(":");
    run("echo 1 > f; touch -d @1000 f");

    merge();

    FileStamp stamp = Objects.requireNonNull(FileStamp.of(top.resolve("here/f")));
    assertThat(index.find("f", stamp)).isNotNull();
  }

  @Test
  void changesThatAreSetAsideLeaveTheProjectAlone() throws IOException {
    send("echo 1 > f; echo 1 > gone");
    run("echo 2 > f; rm gone; mkdir .git");

    merger().setAside(changes(), rules(), path -> "run-7/" + path);

    assertThat(sh("cd here; cat f gone run-7/f; ls -A run-7")).isEqualTo("1\n1\n2\nf");
  }

  private long time(String path) {
    try {
      return Files.getLastModifiedTime(top.resolve("here").resolve(path)).to(NANOSECONDS);
    } catch (IOException missing) {
      throw new AssertionError(missing);
    }
  }

  private void send(String script) throws IOException {
    sh("cd here; " + script + "\ncp -a . ../there");
    sent = scan("here");
  }

  private void run(String script) throws IOException {
    sh("cd there; " + script);
    Tree there = scan("there");
    List<Change> changes = Tree.diff(sent, there);
    List<String> present =
        changes.stream().filter(it -> it.after() != null).map(Change::path).toList();
    List<Entry> entries = new ArrayList<>();
    for (Entry entry : there.entries()) {
      if (present.stream().anyMatch(path -> (path + "/").startsWith(entry.path() + "/"))) {
        entries.add(entry.at("files/" + entry.path()));
      }
    }
    List<String> gone = new ArrayList<>();
    for (Change change : changes) {
      if (change.after() == null && gone.stream().noneMatch(change.path()::startsWith)) {
        gone.add(change.path() + "/");
        entries.add(Entry.file("deleted/" + change.path(), blob(new byte[0]), 0));
      }
    }
    outputs = Tree.of(entries);
  }

  private Outcome merge() throws IOException {
    return merger().merge(sent, sentNanos, 1, changes(), rules());
  }

  private RunChanges changes() {
    long ended = MILLISECONDS.toNanos(System.currentTimeMillis() + 1) + workerAheadNanos;
    return new RunChanges("result", outputs, blocks, ended - HOURS.toNanos(1), ended);
  }

  private FileRules rules() {
    return FileRules.atRequester(top.resolve("here"), sent, out, List.of());
  }

  private FolderMerge merger() {
    return new FolderMerge(top.resolve("here"), index, "run-7", top.resolve("undo"), durability);
  }

  private Tree scan(String name) throws IOException {
    Path root = top.resolve(name);
    List<Entry> entries = new ArrayList<>();
    try (Stream<Path> all = Files.walk(root)) {
      for (Path place : all.skip(1).toList()) {
        String path = root.relativize(place).toString();
        int mode = (int) Files.getAttribute(place, "unix:mode", NOFOLLOW_LINKS);
        if (Files.isSymbolicLink(place)) {
          entries.add(Entry.link(path, Files.readSymbolicLink(place).toString()));
        } else if (Files.isDirectory(place)) {
          entries.add(Entry.folder(path, mode));
        } else {
          long time = Files.getLastModifiedTime(place).to(NANOSECONDS);
          entries.add(
              new Entry(path, Tree.Type.FILE, mode, time, blob(Files.readAllBytes(place)), null));
        }
      }
    }
    return Tree.of(entries);
  }

  private BlobId blob(byte[] content) throws IOException {
    Blocks.Sink sink =
        block -> {
          stored.put(Digest.of(block), block.clone());
          return Digest.of(block);
        };
    return Blobs.write(sink, new ByteArrayInputStream(content));
  }

  private String sh(String script) {
    try {
      Process process =
          new ProcessBuilder("sh", "-ec", script)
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
