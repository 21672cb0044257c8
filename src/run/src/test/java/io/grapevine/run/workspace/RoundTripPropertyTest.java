package io.grapevine.run.workspace;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.Blocks;
import io.grapevine.files.Tree;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.ChangeWatch;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.FolderTrees;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.merge.FolderMerge;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.merge.InterimChanges;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.rules.FileRules;
import io.grapevine.testing.Randomised;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * "A command runs as if it had run here", for random projects and commands. Each seed makes several
 * runs in one workspace, through the real snapshot, sync, collect, merge and undo. {@code
 * -Dgrapevine.round-trips=1000} tries more seeds, and {@code -Dgrapevine.seed=7} replays one.
 */
@Tag("nightly")
@EnabledOnOs(OS.LINUX)
class RoundTripPropertyTest {
  private static final int SEEDS = Integer.getInteger("grapevine.round-trips", 25);
  private static final int RUNS = 5;

  @TempDir private Path top;

  static LongStream seeds() {
    Long replayed = Long.getLong(Randomised.SEED_PROPERTY);
    return replayed == null ? LongStream.range(0, SEEDS) : LongStream.of(replayed);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void commandThatRunsThereLeavesTheSameDirectoryAsHere(long seed) throws IOException {
    new Session(Randomised.ofSeed(seed)).run(false);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void editsHereDuringARunAreNeverLost(long seed) throws IOException {
    new Session(Randomised.ofSeed(seed)).run(true);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void filesThatComeEarlyChangeNeitherTheEndNorTheUndo(long seed) throws IOException {
    Session session = new Session(Randomised.ofSeed(seed));
    session.fetchesEarly = true;
    session.run(false);
  }

  /**
   * A path on the disk, as read without Grapevine's code.
   *
   * @param content the type, and a digest or the target
   */
  private record State(String content, int mode, long nanos) {
    boolean isFolder() {
      return content.equals("folder");
    }

    /** A time that a clock gave differs between two executions; one that a command set does not. */
    State withoutClock() {
      return new State(content, mode, nanos > RandomCommand.SET_TIME_MAX ? -1 : nanos);
    }
  }

  /** One project and its workspace. */
  private final class Session {
    private final RandomGenerator random;
    private final Path base = Files.createTempDirectory(top, "session").toRealPath();
    private final Path here = Files.createDirectory(base.resolve("here"));
    private final Path there = base.resolve("there");
    private final Map<Digest, byte[]> stored = new ConcurrentHashMap<>();
    private final StringBuilder story = new StringBuilder();
    private final WorkingCopy workspace;
    private boolean fetchesEarly;

    Session(RandomGenerator random) throws IOException {
      this.random = random;
      ChangeWatch.Source watches =
          random.nextBoolean() ? ChangeWatch.Source.NONE : (root, _) -> Inotify.open(root, 1000);
      SharedFiles shared = new SharedFiles(base.resolve("shared"));
      workspace = new WorkingCopy(there, base.resolve("there.index"), shared, watches);
    }

    void run(boolean editsMeanwhile) throws IOException {
      try {
        command("here", 25).runIn(here);
        for (int number = 1; number <= (fetchesEarly ? 2 : RUNS); number++) {
          roundTrip("run-" + number, editsMeanwhile);
          command("here", random.nextInt(4)).runIn(here);
          if (random.nextInt(5) == 0) {
            story.append("\nthe worker restarts");
            workspace.unload();
          }
        }
      } catch (AssertionError failed) {
        throw new AssertionError(failed.getMessage() + "\nafter:" + story, failed);
      } finally {
        workspace.unload();
        Folders.delete(base);
      }
    }

    private RandomCommand command(String where, int length) {
      RandomCommand any = RandomCommand.of(random, length);
      RandomCommand command = where.startsWith("run") ? any : any.withoutHardLinks();
      story.append('\n').append(where).append(": ").append(command);
      return command;
    }

    private void roundTrip(String name, boolean editsMeanwhile) throws IOException {
      Map<String, State> atSending = read(here);
      Path twin = copy(here, base.resolve(name));
      Tree sent = FolderTrees.of(here, index(), this::store);
      List<RandomCommand> parts = new ArrayList<>();
      while (parts.size() < (fetchesEarly ? 3 : 1)) {
        parts.add(command(name, 1 + random.nextInt(12)));
      }
      RunChanges changes = runThere(name, sent, parts);
      for (RandomCommand part : parts) {
        part.runIn(twin);
      }
      if (editsMeanwhile) {
        command("meanwhile", 1 + random.nextInt(6)).runIn(here);
      }
      Map<String, State> beforeMerge = read(here);

      Path undo = base.resolve(name + ".undo");
      FileRules rules = FileRules.atRequester(here, sent, List.of(), List.of());
      Outcome outcome =
          new FolderMerge(here, index(), name, undo).merge(sent, 0, 1, changes, rules);

      assertThat(outcome.failures()).isEmpty();
      if (editsMeanwhile) {
        assertNothingIsLost(atSending, beforeMerge, read(twin), read(here));
      } else {
        assertThat(outcome.conflicts()).isEmpty();
        assertThat(withoutClock(read(here))).isEqualTo(withoutClock(read(twin)));
      }
      if (Files.exists(undo) && random.nextInt(3) == 0) {
        story.append("\nundo");
        new FolderMerge(here, index(), name, undo).undo();
        assertThat(read(here)).isEqualTo(fetchesEarly ? atSending : beforeMerge);
      }
    }

    private RunChanges runThere(String name, Tree sent, List<RandomCommand> parts)
        throws IOException {
      Blocks blocks = this::load;
      WorkingCopy.Inputs inputs = WorkingCopy.Inputs.of(sent, blocks);
      workspace.sync(inputs, true, _ -> {});
      long started = Instant.EPOCH.until(Instant.now(), ChronoUnit.NANOS);
      parts.getFirst().runIn(there);
      for (RandomCommand part : parts.subList(1, parts.size())) {
        fetch(name, inputs, started);
        part.runIn(there);
      }
      workspace.markIdle();
      WorkingCopy.Changes changes = workspace.collect(inputs, true, this::store);
      assertThat(changes.leftOut()).isEmpty();
      long ended = Instant.EPOCH.until(Instant.now(), ChronoUnit.NANOS);
      return new RunChanges("result", changes.asOutputs(), blocks, started, ended);
    }

    private void fetch(String name, WorkingCopy.Inputs inputs, long started) throws IOException {
      Tree outputs =
          workspace.peek(inputs, Set.of(""), new FolderIndex(null), this::store).asOutputs();
      RunChanges run =
          new RunChanges("interim", outputs, this::load, started, WorkingCopy.nowNanos());
      FileRules rules = FileRules.atRequester(here, inputs.tree(), List.of(), List.of());
      Outcome outcome =
          new FolderMerge(here, index(), name, base.resolve(name + ".undo"))
              .mergeEarly(
                  inputs.tree(), 0, 1, new InterimChanges(run, Set.of(""), Set.of()), rules);
      assertThat(outcome.failures()).isEmpty();
      assertThat(outcome.conflicts()).isEmpty();
      assertThat(withoutTimes(read(here))).isEqualTo(withoutTimes(read(there)));
    }

    /** A new object each time, as in a new process, so that the index comes from its file. */
    private FolderIndex index() {
      return new FolderIndex(base.resolve("here.index"));
    }

    private Digest store(byte[] block) {
      Digest digest = Digest.of(block);
      stored.put(digest, block.clone());
      return digest;
    }

    private byte[] load(Digest digest) throws NoSuchFileException {
      byte[] block = stored.get(digest);
      if (block == null) {
        throw new NoSuchFileException(digest.hex());
      }
      return block;
    }
  }

  private static Map<String, State> withoutTimes(Map<String, State> states) {
    states.replaceAll((_, it) -> new State(it.content(), it.mode(), 0));
    return states;
  }

  private static void assertNothingIsLost(
      Map<String, State> sent,
      Map<String, State> mine,
      Map<String, State> theirs,
      Map<String, State> merged) {
    mine.forEach(
        (path, edit) -> {
          State base = sent.get(path);
          State now = merged.get(path);
          if (base == null || !base.content().equals(edit.content())) {
            assertThat(now)
                .as(path)
                .isNotNull()
                .extracting(State::content)
                .isEqualTo(edit.content());
          } else if (base.mode() != edit.mode() && !edit.isFolder()) {
            assertThat(now).as(path).isNotNull().extracting(State::mode).isEqualTo(edit.mode());
          }
        });
    sent.forEach(
        (path, base) -> {
          State now = merged.get(path);
          if (!mine.containsKey(path) && now != null && !base.isFolder()) {
            assertThat(now.isFolder()).as("%s, which was deleted here, is back", path).isTrue();
          }
        });
    Set<String> contents = new HashSet<>(merged.values().stream().map(State::content).toList());
    theirs.forEach(
        (path, result) -> {
          State base = sent.get(path);
          if (base == null || !base.content().equals(result.content())) {
            assertThat(contents).as("the run's version of %s", path).contains(result.content());
          }
        });
  }

  private static Map<String, State> withoutClock(Map<String, State> states) {
    states.replaceAll((_, state) -> state.withoutClock());
    return states;
  }

  private static Map<String, State> read(Path root) throws IOException {
    Map<String, State> states = new TreeMap<>();
    for (Path place : below(root)) {
      int mode = (int) Files.getAttribute(place, "unix:mode", NOFOLLOW_LINKS) & 07777;
      State state;
      if (Files.isSymbolicLink(place)) {
        state = new State("link to " + Files.readSymbolicLink(place), 0, 0);
      } else if (Files.isDirectory(place)) {
        state = new State("folder", mode, 0);
      } else {
        String digest = Digest.of(Files.readAllBytes(place)).hex().substring(0, 12);
        state = new State("file " + digest, mode, Files.getLastModifiedTime(place).to(NANOSECONDS));
      }
      states.put(root.relativize(place).toString(), state);
    }
    return states;
  }

  private static Path copy(Path from, Path to) throws IOException {
    Files.createDirectory(to);
    for (Path place : below(from)) {
      Path copy = to.resolve(from.relativize(place));
      Files.copy(place, copy, NOFOLLOW_LINKS, StandardCopyOption.COPY_ATTRIBUTES);
    }
    return to;
  }

  private static List<Path> below(Path root) throws IOException {
    try (Stream<Path> all = Files.walk(root)) {
      return all.skip(1).toList();
    }
  }
}
