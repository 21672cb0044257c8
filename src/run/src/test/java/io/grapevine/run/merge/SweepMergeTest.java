package io.grapevine.run.merge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.Blocks;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.folder.Parallel;
import io.grapevine.run.merge.Conflict.Reason;
import io.grapevine.run.merge.MergeWriter.Durability;
import io.grapevine.run.merge.SweepMerge.ItemResult;
import io.grapevine.run.merge.SweepMerge.Progress;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.rules.FileRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Files are written as "path=content", and a deletion as "path=". Item 0 is called "a" and owns the
 * file "in/a", item 1 is "b", and so on.
 */
@EnabledOnOs(OS.LINUX)
class SweepMergeTest implements SweepMerge.Contents {
  private static final List<String> ITEMS = List.of("a", "b", "c", "d", "e");
  private static final long SENT_NANOS = 1_000_000_000_000L;

  private static final class Killed extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  @TempDir private Path top;
  private Path here;
  private final Map<Digest, byte[]> stored = new ConcurrentHashMap<>();
  private Tree sent = Tree.EMPTY;
  private String start = "";
  private boolean areResultsGone;
  private long workerNanos = 2 * SENT_NANOS;

  /** The process dies at this sync or change from now; never if it is negative. */
  private int stepsLeft = -1;

  @BeforeEach
  void createFolders() throws IOException {
    here = top.resolve("here");
    Files.createDirectories(here.resolve("run-7"));
  }

  @Test
  void fileThatOneItemWritesLandsAtOnce() throws IOException {
    send("in/a=1 in/b=2");

    land(result(0, "mp3/a=A"));

    assertThat(files()).isEqualTo(parse("in/a=1 in/b=2 mp3/a=A"));
  }

  @Test
  void secondWriterMovesBothVersionsApartAndRestoresTheOriginal() throws IOException {
    send("report=old");
    land(result(0, "report=A new=A"));

    land(result(1, "report=B new=B"));

    assertThat(files())
        .isEqualTo(
            parse("report=old run-7/a/report=A run-7/a/new=A run-7/b/report=B run-7/b/new=B"));
    assertThat(time("report")).isEqualTo(SENT_NANOS);
    assertThat(Files.getAttribute(here.resolve("report"), "unix:nlink")).isEqualTo(1);
    assertThat(open().summary().contested()).containsExactly("new", "report");
  }

  @Test
  void editOfALandedFileSurvivesASecondWriter() throws IOException {
    send("f=old");
    land(result(0, "f=A"));
    write("f=mine");

    land(result(1, "f=B"));

    assertThat(files()).isEqualTo(parse("f=mine run-7/a/f=A run-7/b/f=B"));
    assertThat(conflicts()).containsExactly(new Conflict("f", Reason.CHANGED, null));
  }

  @Test
  void copyBesideAConflictGoesWhenItsVersionMovesApart() throws IOException {
    send("f=old");
    write("f=mine");
    land(result(0, "f=A"));
    assertThat(conflicts()).containsExactly(new Conflict("f", Reason.CHANGED, "f.run-7"));

    land(result(1, "f=B"));

    assertThat(files()).isEqualTo(parse("f=mine run-7/a/f=A run-7/b/f=B"));
    assertThat(conflicts()).isEmpty();
  }

  @Test
  void databaseMovesApartWithItsLog() throws IOException {
    send("db=old");
    land(result(0, "db=A db-wal=A"));

    land(result(1, "db=B"));

    assertThat(files()).isEqualTo(parse("db=old run-7/a/db=A run-7/a/db-wal=A run-7/b/db=B"));
  }

  @Test
  void itemDeletesOnlyItsOwnFileAndTheLogOfADatabaseThatItWrites() throws IOException {
    send("in/a=1 in/b=2 db=old db-wal=old");

    land(result(0, "in= db=A db-wal="));

    assertThat(files()).isEqualTo(parse("in/b=2 db=A"));
    assertThat(open().summary().spared()).containsExactly("in");
  }

  @Test
  void rulesForSecretsGitAndSymlinksHold() throws IOException {
    send("f=1");
    write(".env=mine .git/config=mine");
    Files.createSymbolicLink(here.resolve("out"), Files.createDirectory(top.resolve("outside")));
    Files.createSymbolicLink(here.resolve("run-7/b"), top.resolve("outside"));

    land(result(0, ".env=A .git/config=A out/a=A .netrc=A"), result(1, ".netrc=B"));

    assertThat(files()).containsAllEntriesOf(parse(".env=mine .git/config=mine out.run-7/a=A"));
    assertThat(top.resolve("outside")).isEmptyDirectory();
    assertThat(Files.getAttribute(here.resolve("run-7/a/.netrc"), "unix:mode")).isEqualTo(0100600);
    assertThat(open().summary().outcome().refused()).containsExactly(".git");
  }

  @Test
  void folderOfAnItemStandsForTheDirectoryOfTheCommand() throws IOException {
    send("api/f=1");
    start = "api";
    Files.createDirectory(here.resolve("api/run-7"));

    land(result(0, "api/x=A y=A"), result(1, "api/x=B y=B"));

    assertThat(files()).containsAllEntriesOf(parse("api/run-7/a/x=A api/run-7/b/_project/y=B"));
  }

  @Test
  void landedVersionServesWhenNoMachineHasItAnyMore() throws IOException {
    send("f=old");
    land(result(0, "f=A g=A"));
    Files.delete(here.resolve("g"));
    areResultsGone = true;

    land(result(1, "f=B"));

    assertThat(files()).isEqualTo(parse("f=old run-7/a/f=A run-7/b/f=B"));
    assertThat(open().restore().lost()).containsExactly("g");
  }

  @Test
  void fileThatCannotBeWrittenHoldsBackNoOtherItemAndIsTriedAgain() throws IOException {
    send("f=old");
    land(result(0, "f=A"));
    SweepMerge merge = open();
    merge.record(List.of(result(1, "f=B"), result(2, "g=C")));
    // A directory has the name of the draft.
    Path obstacle = Files.createDirectories(here.resolve("run-7/" + draftOf("a/f") + "/x"));

    assertThat(merge.settle().failures()).containsOnlyKeys("run-7/a/f");
    assertThat(files()).containsAllEntriesOf(parse("g=C run-7/b/f=B"));

    Files.delete(obstacle);
    assertThat(open().settle().failures()).isEmpty();
    assertThat(files()).isEqualTo(parse("f=old g=C run-7/a/f=A run-7/b/f=B"));
  }

  private static String draftOf(String path) {
    return ".grapevine-run-7-" + Digest.of(path.getBytes(UTF_8)).hex().substring(0, 20);
  }

  @Test
  void retryStartsFromTheTreeAsItWasAndKeepsTheOldFilesUntilItEnds() throws IOException {
    send("log=old");
    land(result(0, "out/a=A"), result(1, "out/b=half log=old+B"));
    SweepMerge merge = open();

    assertThat(merge.retract(List.of(1, 2))).isEqualTo(1);
    merge.settle();

    assertThat(files()).isEqualTo(parse("log=old out/a=A run-7/b/out/b=half run-7/b/log=old+B"));
    assertThat(merge.withoutResults(tree("log=old out/a=A mine=1", "")).entries())
        .extracting(Entry::path)
        .containsExactly("log", "mine");

    land(result(1, "out/b=B"));

    assertThat(files()).isEqualTo(parse("log=old out/a=A out/b=B"));
    assertThat(here.resolve("run-7")).isEmptyDirectory();
  }

  @Test
  void resultIsOlderThanAnEditOfTheUserButNotThanTheResultOfAnotherItem() throws IOException {
    send("source=1");
    land(result(0, "a=A"));
    workerNanos += SENT_NANOS;
    land(result(1, "b=B"));
    assertThat(time("b")).isEqualTo(workerNanos);

    write("source=2");
    Files.setLastModifiedTime(here.resolve("source"), FileTime.from(workerNanos, NANOSECONDS));
    workerNanos += SENT_NANOS;
    land(result(2, "c=C"));

    assertThat(time("c")).isLessThan(time("source"));
  }

  @Test
  void journalContinuesAfterATornEvent() throws IOException {
    send("f=old");
    land(result(0, "f=A"));
    Files.write(top.resolve("journal"), new byte[100], StandardOpenOption.APPEND);

    land(result(1, "f=B"));

    assertThat(open().summary().contested()).containsExactly("f");
  }

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("grapevine.sweeps", 40));
  }

  /** The rounds, their order, and the points at which the process is killed are random. */
  @Tag("nightly")
  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void sweepWithKillsAndARetryLeavesWhatTheModelSaysAndCanBeUndone(int seed) throws IOException {
    Random random = new Random(seed);
    String project = "in/a=1 in/b=2 in/c=3 in/d=4 in/e=5 f=6 d/f=7";
    send(project);
    Map<Integer, String> writes = new TreeMap<>();
    for (int item = 0; item < ITEMS.size(); item++) {
      writes.put(item, randomWrites(random, item));
    }
    landAtRandom(random, writes);
    Set<String> contested = Model.contested(writes);
    assertThat(files()).as("%s", writes).isEqualTo(Model.files(project, writes, contested));

    int again = random.nextInt(ITEMS.size());
    untilDone(
        random,
        merge -> {
          merge.retract(List.of(again));
          merge.settle();
        });
    writes.put(again, randomWrites(random, again));
    landAtRandom(random, Map.of(again, writes.get(again)));
    contested.addAll(Model.contested(writes));
    Map<String, String> expected = Model.files(project, writes, contested);
    assertThat(files()).as("%s after a retry of %d", writes, again).isEqualTo(expected);

    if (Files.exists(top.resolve("undo"))) {
      assertThat(
              new FolderMerge(here, new FolderIndex(null), "run-7", top.resolve("undo"))
                  .undo()
                  .conflicts())
          .isEmpty();
    }
    Folders.delete(here.resolve("run-7"));
    assertThat(files()).isEqualTo(parse(project));
    assertThat(here.toFile().list()).containsOnly("in", "f", "d");

    Files.createDirectory(here.resolve("run-7"));
    open().restore();
    assertThat(files()).isEqualTo(expected);
  }

  /** The landing rule, for all items at once. */
  private static final class Model {
    /** The changes that count: an item deletes only its own file. */
    static Map<String, String> changes(int item, String writes) {
      Map<String, String> changes = parse(writes);
      changes.entrySet().removeIf(it -> it.getValue().isEmpty() && !it.getKey().equals(own(item)));
      return changes;
    }

    static Set<String> contested(Map<Integer, String> writes) {
      Set<String> contested = ConcurrentHashMap.newKeySet();
      writes.forEach(
          (one, mine) ->
              writes.forEach(
                  (other, theirs) -> {
                    for (String path : changes(one, mine).keySet()) {
                      if (!one.equals(other) && hasAtOrBelow(changes(other, theirs), path)) {
                        contested.add(path);
                      }
                    }
                  }));
      return contested;
    }

    static boolean hasAtOrBelow(Map<String, String> changes, String path) {
      return changes.keySet().stream().anyMatch(it -> (it + "/").startsWith(path + "/"));
    }

    static Map<String, String> files(
        String project, Map<Integer, String> writes, Set<String> contested) {
      Map<String, String> files = parse(project);
      writes.forEach(
          (item, text) ->
              changes(item, text)
                  .forEach(
                      (path, content) -> {
                        boolean isApart =
                            contested.stream().anyMatch(it -> (path + "/").startsWith(it + "/"));
                        files.put(
                            (isApart ? "run-7/" + ITEMS.get(item) + "/" : "") + path, content);
                      }));
      files.values().removeIf(String::isEmpty);
      return files;
    }
  }

  private static String randomWrites(Random random, int item) {
    String name = ITEMS.get(item);
    String deep = random.nextInt(4) == 0 ? "x" : random.nextBoolean() ? "x/y" : "x/" + name;
    return Stream.of(own(item), "in/a", "f", "d/f", "new", "out/" + name, "out/deep/all", deep)
        .distinct()
        .filter(_ -> random.nextInt(3) == 0)
        .map(
            path -> {
              boolean wasSent = path.startsWith("in/") || path.endsWith("f");
              return path
                  + "="
                  + (wasSent && random.nextBoolean() ? "" : name + random.nextInt(99));
            })
        .collect(Collectors.joining(" "));
  }

  private void landAtRandom(Random random, Map<Integer, String> writes) throws IOException {
    List<Integer> order = new ArrayList<>(writes.keySet());
    Collections.shuffle(order, random);
    // Two processes take turns.
    List<SweepMerge> processes = List.of(open(), open());
    while (!order.isEmpty()) {
      List<ItemResult> round = new ArrayList<>();
      for (int left = 1 + random.nextInt(2); left > 0 && !order.isEmpty(); left--) {
        int item = order.removeLast();
        round.add(result(item, Objects.requireNonNull(writes.get(item))));
      }
      Parallel.Task<SweepMerge> task =
          merge -> {
            merge.record(round);
            assertThat(merge.settle().failures()).isEmpty();
          };
      if (random.nextBoolean()) {
        untilDone(random, task);
      } else {
        task.run(processes.get(random.nextInt(2)));
      }
    }
    assertThat(conflicts()).isEmpty();
  }

  private void untilDone(Random random, Parallel.Task<SweepMerge> task) throws IOException {
    stepsLeft = random.nextInt(16);
    try {
      task.run(open());
    } catch (Killed killed) {
      task.run(open());
    }
    stepsLeft = -1;
  }

  private SweepMerge open() {
    Durability durability =
        new Durability() {
          @Override
          public void sync(Collection<Path> paths) {
            beforeChange();
          }

          @Override
          public void beforeChange() {
            if (stepsLeft-- == 0) {
              throw new Killed();
            }
          }
        };
    var layout =
        new SweepMerge.Layout("run-7", start, ITEMS, top.resolve("journal"), top.resolve("undo"));
    return new SweepMerge(here, new FolderIndex(null), layout, sent, SENT_NANOS, this, durability);
  }

  private void land(ItemResult... results) throws IOException {
    SweepMerge merge = open();
    merge.record(List.of(results));
    Progress progress = merge.settle();
    assertThat(progress.failures()).isEmpty();
  }

  private List<Conflict> conflicts() throws IOException {
    return open().summary().outcome().conflicts();
  }

  private ItemResult result(int item, String writes) {
    Tree outputs = tree(writes, "files/");
    var changes = new RunChanges(writes, outputs, Tree.EMPTY.blocks(), workerNanos, workerNanos);
    FileRules rules = FileRules.atRequester(here, sent, List.of(), List.of());
    return new ItemResult(item, changes, rules, Set.of(own(item)), false);
  }

  private static String own(int item) {
    return "in/" + ITEMS.get(item);
  }

  private Tree tree(String files, String prefix) {
    List<Entry> entries = new ArrayList<>();
    parse(files)
        .forEach(
            (path, text) -> {
              byte[] bytes = text.getBytes(UTF_8);
              stored.put(Digest.of(bytes), bytes);
              BlobId content = new BlobId(Digest.of(bytes), bytes.length);
              long time = prefix.isEmpty() ? SENT_NANOS : workerNanos;
              entries.add(Entry.file((text.isEmpty() ? "deleted/" : prefix) + path, content, time));
            });
    return Tree.of(entries);
  }

  private void send(String files) throws IOException {
    write(files);
    for (String path : parse(files).keySet()) {
      Files.setAttribute(here.resolve(path), "unix:mode", 0644);
      Files.setLastModifiedTime(here.resolve(path), FileTime.from(SENT_NANOS, NANOSECONDS));
    }
    sent = tree(files, "");
  }

  private void write(String files) throws IOException {
    for (Map.Entry<String, String> file : parse(files).entrySet()) {
      Path place = here.resolve(file.getKey());
      Files.createDirectories(place.resolveSibling(""));
      Files.writeString(place, file.getValue());
    }
  }

  private long time(String path) throws IOException {
    return Files.getLastModifiedTime(here.resolve(path)).to(NANOSECONDS);
  }

  private Map<String, String> files() throws IOException {
    Map<String, String> files = new HashMap<>();
    try (Stream<Path> all = Files.walk(here)) {
      for (Path file : all.filter(it -> Files.isRegularFile(it, NOFOLLOW_LINKS)).toList()) {
        files.put(here.relativize(file).toString(), Files.readString(file));
      }
    }
    return new TreeMap<>(files);
  }

  private static Map<String, String> parse(String text) {
    Map<String, String> files = new TreeMap<>();
    for (String word : text.split(" ", -1)) {
      if (!word.isEmpty()) {
        files.put(word.substring(0, word.indexOf('=')), word.substring(word.indexOf('=') + 1));
      }
    }
    return files;
  }

  /** Only the result of item 0 can be gone. */
  @Override
  public boolean fetch(int item, String result) {
    return !areResultsGone || item != 0;
  }

  @Override
  public Blocks blocks(List<BlobId> files) {
    Set<Digest> planned = files.stream().map(BlobId::digest).collect(Collectors.toSet());
    return digest -> Objects.requireNonNull(planned.contains(digest) ? stored.get(digest) : null);
  }
}
