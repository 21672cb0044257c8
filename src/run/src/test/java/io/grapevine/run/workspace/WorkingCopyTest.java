package io.grapevine.run.workspace;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.files.Blocks;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.ChangeWatch;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.FolderTrees;
import io.grapevine.run.result.Remark;
import io.grapevine.run.workspace.WorkingCopy.Changes;
import io.grapevine.run.workspace.WorkingCopy.Inputs;
import io.grapevine.testing.Randomised;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A project "here" and its workspace "there", once with inotify and once with walks. */
@EnabledOnOs(OS.LINUX)
@ParameterizedClass
@ValueSource(booleans = {true, false})
@Tag("nightly")
class WorkingCopyTest {
  @Parameter boolean isWatched;
  @TempDir Path top;

  private final Map<Digest, byte[]> stored = new ConcurrentHashMap<>();
  private final List<Digest> read = new CopyOnWriteArrayList<>();
  private final List<String> watched = new ArrayList<>();
  private final List<WorkingCopy> copies = new ArrayList<>();
  private Set<String> shared = Set.of();
  private List<String> out = List.of();
  private List<String> commonOut = List.of();
  private @Nullable Set<String> requesterCaches;
  private Tree sent = Tree.EMPTY;
  private WorkingCopy copy;

  @BeforeEach
  void createFolders() {
    sh("mkdir here outside; echo secret > outside/key");
    copy = open("there");
  }

  @AfterEach
  void freeWatches() {
    copies.forEach(WorkingCopy::unload);
    sh("chmod -R u+rwx .");
  }

  @Test
  void syncGivesTheSameNamesModesTimesAndLinks() throws Exception {
    here(
        """
        mkdir -p a/empty locked; : > a/nothing; echo 1 > "$(printf 'a/\\377 \\303\\251%%')"
        echo 2 > run; chmod 750 run; touch -d @1000 run; ln -s ../run a/link
        echo 3 > locked/f; chmod 444 locked/f; chmod 555 locked
        """);
    send();
    assertEqualFolders();
    assertThat(there("stat -c %Y run")).isEqualTo("1000");

    here("chmod u+w locked; rm -f locked/f; echo 4 > locked/g; chmod u-w locked");
    assertThat(collect().files().entries()).isEmpty();
    send();
    assertEqualFolders();
  }

  @Test
  void changesNameWhatIsNewChangedTouchedAndDeleted() throws Exception {
    here("mkdir d e; for f in same touched edited tool gone d/a d/b e/f; do echo 1 > $f; done");
    send();
    there(
        """
        touch -d @5 touched; echo 2 > edited; chmod +x tool; rm -r gone d; mkdir empty; chmod 700 e
        mkfifo pipe; ln -s ../outside out; ln -s . self; ln -s self/../outside/key trick
        ln -s /home/ada/shop/same absolute; mkdir -p "$(printf 'x/%.0s' $(seq 200))"
        """);

    Changes changes = collect();

    assertThat(paths(changes.files().filter(path -> !path.startsWith("x"))))
        .containsExactly("e", "edited", "empty", "self", "tool", "touched");
    assertThat(named(changes, Remark.LINK_STAYS)).containsExactly("absolute", "out", "trick");
    assertThat(changes.deleted()).containsExactlyInAnyOrder("gone", "d");
    assertThat(changes.leftOut()).containsOnlyKeys("pipe", "x/".repeat(100) + "x");
  }

  @Test
  void writesThroughAHardLinkOrAMappingAreSeen() throws Exception {
    here("echo 1 > linked; echo 1 > mapped; touch -d @9 linked mapped");
    send();
    there("ln linked ../other-name; echo 2 >> ../other-name; rm ../other-name");
    try (Arena memory = Arena.ofConfined();
        FileChannel file =
            FileChannel.open(
                top.resolve("there/mapped"), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      file.map(FileChannel.MapMode.READ_WRITE, 0, 1, memory).fill((byte) '7');
    }

    assertThat(paths(collect().files())).containsExactly("linked", "mapped");
  }

  @Test
  void syncUndoesWhateverACommandDid() throws Exception {
    here("mkdir d e; for f in a b c d/key e/f g; do echo $f > $f; done; echo 2 >> b; ln -s a l");
    send();
    there(
        """
        rm -r d c l; ln -s ../outside d; ln -s ../outside/key c; ln -f a b; mkfifo l
        ln -f ../outside/key g; mkdir -p "new/$(printf 'folder/%.0s' $(seq 700))"
        chmod 0 e new/folder .
        """);

    send();

    assertEqualFolders();
    assertThat(sh("cat outside/*")).isEqualTo("secret");
  }

  @Test
  void folderThatBecomesALinkDuringASyncLetsNothingOut() throws Exception {
    here("mkdir a; echo mine > a/key");
    Blocks swapping =
        digest -> {
          sh("mv there/a moved; ln -s ../outside there/a");
          return read(digest);
        };
    Inputs inputs = Inputs.of(snapshot("here"), swapping);

    assertThatThrownBy(() -> copy.sync(inputs, true, _ -> {})).isInstanceOf(IOException.class);
    assertThat(sh("cat outside/*")).isEqualTo("secret");
  }

  @Test
  void cachesStayAlsoAfterAKilledRunAndACrash() throws Exception {
    here("echo '*.o' > .grapevineignore");
    send();
    there(
        "mkdir -p node_modules new/build; touch node_modules/x new/build/CMakeCache.txt a.o"
            + " new/junk");
    send();
    copy = open("there");
    send();

    assertThat(there("find . -type f ! -name '.g*' | sort").lines())
        .containsExactly("./a.o", "./new/build/CMakeCache.txt", "./node_modules/x");
    Changes changes = collect();
    assertThat(changes.caches()).containsExactlyInAnyOrder("a.o", "new/build", "node_modules");
    assertThat(paths(changes.files())).containsExactly("new");
  }

  @Test
  void cacheGoesWithTheFolderThatTheUserHasDeleted() throws Exception {
    here("mkdir old; touch old/a.py");
    send();
    there("mkdir -p old/__pycache__ new/__pycache__");
    collect();
    here("rm -r old");

    send();

    assertThat(there("ls -A")).isEmpty();
  }

  /** The folder in which the command starts is sent empty, even if it is a cache. */
  @Test
  void cacheStaysAfterARunThatStartedInIt() throws Exception {
    here("mkdir build");
    send();
    there("touch build/CMakeCache.txt");
    assertThat(collect().caches()).containsExactly("build");
    here("rmdir build");

    send();

    assertThat(there("ls build")).isEqualTo("CMakeCache.txt");
  }

  @Test
  void changedRulesDecideWhatIsACache() throws Exception {
    here("echo was > .grapevineignore; echo 1 > becomes");
    send();
    there("mkdir was; touch was/f made");
    collect();
    here("printf 'becomes\\nmade\\n' > .grapevineignore; rm becomes");

    send();

    assertThat(there("ls")).isEqualTo("made\nwas");
    assertThat(collect().caches()).containsExactly("made");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void formerCacheComesBackOnce(boolean isRestart) throws Exception {
    here("echo results > .grapevineignore");
    send();
    there("mkdir results; echo 1 > results/model");
    assertThat(collect().files().entries()).isEmpty();

    here("rm .grapevineignore");
    copy = isRestart ? open("there") : copy;
    send();
    assertThat(paths(collect().files())).containsExactly("results", "results/model");

    send();
    assertThat(there("ls -A")).as("after the user has deleted it").isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "mv f build, f",
    "mv d build, d",
    "mv d/a build/b; rm -r d, d",
    "ln f build; rm f, f",
    "mv f build; ln -s build/f f, f",
    "mv d build; ln -s build/d d, d"
  })
  void whatIsMovedIntoACacheIsNotDeleted(String script, String spared) throws Exception {
    here("echo build > .grapevineignore; mkdir d; for f in f d/a gone; do echo $f > $f; done");
    send();

    there("mkdir build; rm gone; " + script);
    Changes changes = collect();

    assertThat(changes.deleted()).containsExactly("gone");
    assertThat(changes.files().entries()).isEmpty();
    assertThat(named(changes, Remark.MOVED_INTO_CACHE)).containsExactly(spared);
  }

  /** On ext4 one of the new files gets the inode of the deleted one. */
  @Test
  void deletedFileIsNoMoveEvenIfACacheReusesItsInode() throws Exception {
    here("echo '*.o' > .grapevineignore; echo 1 > f");
    send();
    awaitNextFileTime();

    there("rm f; for n in $(seq 20); do echo 1 > $n.o; done");
    Changes changes = collect();

    assertThat(changes.deleted()).containsExactly("f");
    assertThat(changes.remarks().byKind()).isEmpty();
  }

  @Test
  void fileThatOutBringsBackFromACacheIsDeletedAtItsOldPlace() throws Exception {
    here("echo build > .grapevineignore; echo 1 > f");
    out = List.of("/build/f");
    send();

    there("mkdir build; mv f build");

    assertThat(collect().deleted()).containsExactly("f");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cacheThatTheUserHasDeletedIsDeletedAndNamed(boolean isRestart) throws Exception {
    here("printf '%s\\n' gone stays only-there > .grapevineignore");
    requesterCaches = Set.of("gone", "stays");
    send();
    there("mkdir gone stays only-there; touch gone/f");
    collect();

    requesterCaches = Set.of("stays");
    copy = isRestart ? open("there") : copy;
    send();

    assertThat(there("ls")).isEqualTo("only-there\nstays");
    assertThat(named(collect(), Remark.CACHE_DELETED)).containsExactly("gone");
    there("mkdir gone");
    send();
    assertThat(collect().caches()).as("once it is built again").contains("gone");
    assertThat(named(collect(), Remark.CACHE_DELETED)).isEmpty();
  }

  @Test
  void changedCachesAreThoseThatThisCommandHasWrittenTo() throws Exception {
    here("printf '%s\\n' edited emptied read > .grapevineignore");
    send();
    there("for d in edited emptied read; do mkdir -p $d/deep; touch $d/deep/f; done");
    collect();
    send();
    awaitNextFileTime();

    there("echo 1 > edited/deep/f; rm emptied/deep/f; cat read/deep/f");

    assertThat(copy.changedAmong(List.of("edited", "emptied", "read")))
        .containsExactly("edited", "emptied");
  }

  @Test
  void newContentNeverArrivesWithTheOldSizeAndTime() throws Exception {
    here("echo 1 > f; touch -d @1000 f");
    send();
    collect();

    here("echo 2 > f; touch -d @1000 f");
    send();

    assertThat(there("cat f")).isEqualTo("2");
    assertThat(there("stat -c %Y f")).isNotEqualTo("1000");
    assertThat(collect().files().entries()).as("a moved time is no change").isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"./a", "v2/", "a//b", "\\303\\251", "./\\303\\251//\\377/"})
  void linkTravelsWithItsTextBothWays(String text) throws Exception {
    String link = "ln -s \"$(printf '" + text + "')\" ";
    here(link + "sent");
    send();

    assertThat(there("readlink sent | od -c")).isEqualTo(here("readlink sent | od -c"));
    there(link + "made");
    assertThat(collect().files().entries())
        .containsExactly(Objects.requireNonNull(sent.entry("sent")).at("made"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"../outside", "/etc/passwd", "a/../b", ".env", ".git/config"})
  void linkThatMustNotGoBackStaysAndIsNamedOnce(String text) throws Exception {
    send();
    there("ln -s " + text + " link");
    Changes first = collect();

    send();
    Changes second = collect();

    assertThat(first.files().entries()).isEmpty();
    assertThat(named(first, Remark.LINK_STAYS)).containsExactly("link");
    assertThat(there("readlink link")).isEqualTo(text);
    assertThat(second.files().entries()).isEmpty();
    assertThat(second.remarks().byKind()).isEmpty();
  }

  @Test
  void nothingIsDeletedIfAResultCannotBeRead() throws Exception {
    here("echo 1 > data");
    send();
    there("mv data locked; chmod 200 locked");
    assumeTrue(!Files.isReadable(top.resolve("there/locked")), "root can read every file");

    Changes changes = collect();

    assertThat(changes.deleted()).isEmpty();
    assertThat(named(changes, Remark.NOT_DELETED)).containsExactly("data");
  }

  @Test
  void newHardLinkIsNamedSinceItComesBackAsACopy() throws Exception {
    here("echo 1 > a");
    send();

    there("ln a b; cp a c");

    assertThat(named(collect(), Remark.HARD_LINK_SPLIT)).containsExactly("a", "b");
  }

  @Test
  void hardLinkInPlaceOfASentFileIsNamed() throws Exception {
    here("echo 1 > a; echo 2 > b");
    send();

    there("ln -f a b");

    assertThat(named(collect(), Remark.HARD_LINK_SPLIT)).contains("b");
  }

  private static Set<String> named(Changes changes, Remark remark) {
    return changes.remarks().byKind().getOrDefault(remark, Set.of());
  }

  /** The clock of a file system has steps, and a real command starts later than the next one. */
  private void awaitNextFileTime() {
    sh("touch then now; until [ now -nt then ]; do touch now; done");
  }

  @Test
  void withoutAProjectNoCacheStays() throws Exception {
    send();
    there("mkdir node_modules; touch .env");

    copy.sync(inputs(), false, _ -> {});

    assertThat(there("ls -A")).isEmpty();
  }

  @Test
  void secretThatARunMadeStaysAndGoesBackOnce() throws Exception {
    send();
    there("echo 1 > terraform.tfstate");
    assertThat(paths(collect().files())).containsExactly("terraform.tfstate");

    send();
    assertThat(collect().files().entries()).isEmpty();

    send();
    there("echo 2 >> terraform.tfstate");
    assertThat(paths(collect().files())).containsExactly("terraform.tfstate");
  }

  @Test
  void outAddsCachesAndNamesPatternsWithoutAMatch() throws Exception {
    here("echo build > .grapevineignore; touch old.txt");
    out = List.of("/build/app", "*.csv", "old.txt");
    send();
    there("mkdir build; touch build/app build/app.o other");

    Changes changes = collect();

    assertThat(paths(changes.files())).containsExactly("build", "build/app", "other");
    assertThat(changes.unmatched()).containsExactly("*.csv");
  }

  @Test
  void patternOfAllItemsBringsOnlyWhatThisCommandHasWrittenInACache() throws Exception {
    here("echo dist > .grapevineignore");
    send();
    there("mkdir dist __pycache__; touch dist/old dist/again dist/own __pycache__/old.pyc");
    collect();
    commonOut = List.of("/dist", "*.pyc");
    out = List.of("/dist", "*.pyc", "/dist/own");

    send();
    there("echo 1 > dist/again; touch -d @9 dist/new");
    Changes changes = collect();

    assertThat(paths(changes.files()))
        .containsExactly("dist", "dist/again", "dist/new", "dist/own");
    assertThat(changes.unmatched()).containsExactly("*.pyc");
    commonOut = List.of();
    send();
    assertThat(paths(collect().files())).contains("dist/old", "__pycache__/old.pyc");
  }

  @Test
  void outputThatIsSentAgainIsNotRewrittenAndOneThatWasDeletedGoes() throws Exception {
    for (boolean isRestart : List.of(false, true)) {
      here("rm -f model");
      send();
      String stamp = there("echo 1 > model; echo 2 > log; stat -c '%i %z' model");
      collect();
      sh("cp -p there/model here");
      copy = isRestart ? open("there") : copy;

      send();

      assertThat(there("stat -c '%i %z' *")).isEqualTo(stamp);
    }
  }

  @Test
  void savedIndexSparesReadingAndWriting() throws Exception {
    here("echo 1 > a; touch -d @9 a");
    send();
    copy.markIdle();
    copy.unload();
    copy = open("there");
    stored.clear();

    copy.sync(inputs(), true, _ -> {});
    collect();

    assertThat(stored).isEmpty();
  }

  @Test
  void indexIsSavedWithAStampOnlyOnceItsFileIsSynced() throws Exception {
    here("echo 1 > a");
    send();
    copy.unload();
    assertThat(top.resolve("there.index")).as("while it is in use").doesNotExist();

    send();
    copy.markIdle();
    copy.unload();

    assertThat(new FolderIndex(top.resolve("there.index")).all()).containsOnlyKeys("a");
  }

  @Test
  void largeFileGetsOnlyTheChunksThatDiffer() throws Exception {
    here("seq 1500000 > large");
    send();
    int whole = read.size();
    here("printf x | dd of=large bs=1 seek=9000000 conv=notrunc status=none");
    read.clear();

    send();

    assertThat(read).hasSizeLessThan(whole);
    assertEqualFolders();
  }

  @Test
  void runLooksOnlyAtWhatHasChanged() throws Exception {
    here("mkdir d; touch d/a d/b c");
    send();
    assumeTrue(!watched.isEmpty(), "this copy has no watch");
    there("echo 1 > d/a");
    collect();
    watched.clear();

    send();

    assertThat(watched).containsExactlyInAnyOrder("", "d/a");
  }

  @Test
  void lostEventsLeadToAWalk() throws Exception {
    assumeTrue(isWatched);
    here("touch a");
    send();
    // The kernel queues 16 384 events by default, and merges only equal ones that follow each
    // other.
    for (int i = 0; i < 9000; i++) {
      Files.delete(Files.createFile(top.resolve("there/draft")));
    }
    there("echo 1 > a");

    assertThat(paths(collect().files())).containsExactly("a");
  }

  @Test
  void sourceThatIsOlderThanTheBuildBecomesNewerAndKeepsItsOrder() throws Exception {
    here("echo '*.o' > .grapevineignore; echo 1 > a.c; touch -d @10 .grape* a.c; touch -d @30 b");
    send();
    there("touch -d @40 a.o");
    collect();
    copy.markIdle();
    here("echo 2 > a.c; touch -d @20 a.c");

    send();

    assertThat(there("ls -Atr").lines()).containsExactly(".grapevineignore", "a.o", "a.c", "b");
    assertThat(collect().files().entries()).as("a moved time is no change").isEmpty();
    here("touch -d @35 c");
    send();
    assertThat(there("ls -tr").lines()).containsExactly("a.o", "a.c", "b", "c");
  }

  @Test
  void timesOfAClockThatIsAheadMoveToThePresentInTheirOrder() throws Exception {
    here("touch -d '+1 hour' b; touch -d '+2 hours' a");

    send();

    assertThat(sh("touch -d '+30 minutes' there/later; ls -tr there").lines())
        .containsExactly("b", "a", "later");
  }

  @Test
  void pythonSourceOfTheSameSizeGetsAnotherSecond() throws Exception {
    here("echo 1 > a.py; touch -d '+1 hour' a.py");
    send();
    String before = there("stat -c %Y a.py");
    here("echo 2 > a.py; touch -d '+2 hours' a.py");

    send();

    assertThat(there("stat -c %Y a.py")).isNotEqualTo(before);
  }

  @Test
  void sharedFilesAreRealReadOnlyAndOnTheDiskOnce() throws Exception {
    here("mkdir data; echo 1 > data/a");
    shared = Set.of("data");
    send();
    open("sibling").sync(inputs(), true, _ -> {});

    assertThat(there("stat -c '%F %a' data data/a")).matches("directory 5..\nregular file 4..");
    assertThat(Files.isSameFile(top.resolve("there/data/a"), top.resolve("sibling/data/a")))
        .isTrue();
    there("chmod -R u+w data; echo 2 >> data/a; touch data/new");
    assertThat(collect().files().entries()).isEmpty();
    send();
    assertThat(there("cat data/*; ls data")).isEqualTo("1\na");
  }

  @Test
  void sharedFileThatWasAlteredWithItsSizeAndTimeIsRestored() throws Exception {
    here("mkdir data; echo right > data/a");
    shared = Set.of("data");
    send();
    WorkingCopy sibling = open("sibling");
    sibling.sync(inputs(), true, _ -> {});
    awaitNextFileTime();
    there("cd data; chmod u+w a; echo WRONG > a; touch -r ../../here/data/a a; chmod u-w a");

    send();
    sibling.sync(inputs(), true, _ -> {});
    open("new").sync(inputs(), true, _ -> {});

    assertThat(sh("cat there/data/a sibling/data/a new/data/a")).isEqualTo("right\nright\nright");
  }

  @Test
  void changesOfSharedFilesAreNamedSinceTheyDoNotGoBack() throws Exception {
    here("mkdir data; for f in data/same data/gone edited same; do echo 1 > $f; done");
    shared = Set.of("data", "edited", "same");
    send();
    assertThat(collect().leftOut()).isEmpty();

    there("echo 22 > new; mv -f new edited; chmod u+w data; mkdir data/new; rm -f data/gone");

    assertThat(collect().leftOut()).containsOnlyKeys("edited", "data/new", "data/gone");
  }

  @Test
  void repositoryThatARunMadeIsNamedOnceSinceItDoesNotGoBack() throws Exception {
    send();
    there("mkdir -p .git lib/.git node_modules/.git");
    assertThat(collect().leftOut()).containsOnlyKeys(".git", "lib/.git");
    here("mkdir lib");

    send();

    assertThat(collect().leftOut()).isEmpty();
  }

  @Test
  void checkpointHasItsFoldersWithTheirCaches() throws Exception {
    send();
    there("mkdir -p a/saved/node_modules; touch a/saved/node_modules/x a/other");

    assertThat(paths(copy.read(List.of("a/saved", "absent"), this::store)))
        .containsExactly("a", "a/saved", "a/saved/node_modules", "a/saved/node_modules/x");
  }

  @Test
  void randomCommandsAreCollectedExactlyAndUndone() {
    Randomised.runs(3)
        .check(
            random -> {
              for (int round = 0; round < 12; round++) {
                here(randomCommands(random));
                send();
                assertEqualFolders();
                there(randomCommands(random));
                if (random.nextInt(4) > 0) {
                  Changes changes = collect();
                  assertThat(applied(changes).entries()).isEqualTo(snapshot("there").entries());
                }
                if (random.nextInt(6) == 0) {
                  copy.unload();
                }
              }
            });
  }

  private Tree applied(Changes changes) {
    List<String> gone = new ArrayList<>(changes.deleted());
    changes.files().entries().stream()
        .filter(entry -> entry.type() != Tree.Type.FOLDER)
        .forEach(entry -> gone.add(entry.path()));
    return sent.filter(path -> gone.stream().noneMatch(it -> (path + "/").startsWith(it + "/")))
        .plus(changes.files());
  }

  /** Files of one size have one content, since a sync would otherwise move their times. */
  private static String randomCommands(RandomGenerator random) {
    List<String> forms =
        List.of(
            "printf x >> %s",
            "printf xx > %s",
            "mkdir -p %s",
            "mkdir -p %s %s",
            "rm -rf %s",
            "mv -T %s %s",
            "ln -Tf %s %s",
            "ln -sT nowhere %s",
            "chmod 700 %s",
            "touch -d @77 %s");
    StringBuilder script = new StringBuilder("exec 2>/dev/null\n");
    for (int i = 0; i < 8; i++) {
      String form = forms.get(random.nextInt(forms.size()));
      script.append("(" + form.formatted(randomPath(random), randomPath(random)) + ") || :\n");
    }
    return script.toString();
  }

  private static String randomPath(RandomGenerator random) {
    List<String> names = new ArrayList<>();
    random.ints(random.nextInt(1, 4), 0, 3).forEach(name -> names.add("n" + name));
    return String.join("/", names);
  }

  /** A new object, as after a restart. Even a small folder gets a watch, if any does. */
  private WorkingCopy open(String name) {
    ChangeWatch.Source watches =
        (root, _) -> isWatched ? Inotify.open(root, 200).map(Recorded::new) : Optional.empty();
    SharedFiles files = new SharedFiles(top.resolve("shared"));
    copies.add(new WorkingCopy(top.resolve(name), top.resolve(name + ".index"), files, watches));
    return copies.getLast();
  }

  private final class Recorded implements ChangeWatch {
    private final ChangeWatch inner;

    Recorded(ChangeWatch inner) {
      this.inner = inner;
    }

    @Override
    public boolean add(String path, boolean isFolder) {
      watched.add(path);
      return inner.add(path, isFolder);
    }

    @Override
    public Set<String> drain() {
      return inner.drain();
    }

    @Override
    public void close() {
      inner.close();
    }
  }

  private Tree snapshot(String name) throws IOException {
    return FolderTrees.of(top.resolve(name), this::store);
  }

  private Inputs inputs() {
    return new Inputs(sent, shared, this::read, out, commonOut, requesterCaches);
  }

  private void send() throws IOException {
    sent = snapshot("here");
    copy.sync(inputs(), true, _ -> {});
  }

  private Changes collect() throws IOException {
    return copy.collect(inputs(), true, this::store);
  }

  private void assertEqualFolders() throws IOException {
    assertThat(Tree.diff(snapshot("here"), snapshot("there"))).isEmpty();
  }

  private static List<String> paths(Tree tree) {
    return tree.entries().stream().map(Entry::path).toList();
  }

  private Digest store(byte[] block) {
    stored.put(Digest.of(block), block.clone());
    return Digest.of(block);
  }

  private byte[] read(Digest digest) {
    read.add(digest);
    return Objects.requireNonNull(stored.get(digest));
  }

  private String here(String script) {
    return sh("cd here\n" + script);
  }

  private String there(String script) {
    return sh("cd there\n" + script);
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
