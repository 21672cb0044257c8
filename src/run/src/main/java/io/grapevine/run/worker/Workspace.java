package io.grapevine.run.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileExchange;
import io.grapevine.files.FileNames;
import io.grapevine.files.IoAction;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.os.Platform;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.git.SentRefs;
import io.grapevine.run.result.InterimResult;
import io.grapevine.run.result.Remark;
import io.grapevine.run.result.RunResult;
import io.grapevine.run.rules.FileRules;
import io.grapevine.run.sandbox.SandboxLevel;
import io.grapevine.run.supervisor.Runner;
import io.grapevine.run.workspace.Inotify;
import io.grapevine.run.workspace.WorkFolders;
import io.grapevine.run.workspace.WorkingCopy;
import io.grapevine.run.workspace.WorkingCopy.Inputs;
import io.grapevine.work.JobContext;
import io.grapevine.work.WorkException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The workspace as one run has it: it gets the trees of the payload before the command, and gives
 * the changes afterwards. The files of {@code with} are read-only entries of the workspace itself,
 * so a sandbox needs only {@link #work}, {@link #home} and {@link #temporary}.
 */
final class Workspace {
  private static final Logger LOG = LoggerFactory.getLogger(Workspace.class);

  private final RunPayload payload;
  private final WorkFolders folders;
  private final String name;
  private final String homeName;
  private final BlockStore store;
  private final Inputs sent;
  private Platform checkpointOrigin = Platform.CURRENT;
  private boolean isCold;

  /**
   * @param trees those of the payload
   * @param names as {@link WorkFolders#take} gave them
   * @param store has the trees of the payload
   * @param fetch fetches these trees again, after the store has dropped a damaged block
   * @throws WorkException if the trees do not fit together
   */
  Workspace(
      RunPayload payload,
      ProjectTrees trees,
      WorkFolders folders,
      List<String> names,
      BlockStore store,
      IoAction fetch)
      throws IOException {
    this.payload = payload;
    this.folders = folders;
    this.name = names.getFirst();
    this.homeName = names.getLast();
    this.store = store;
    try {
      this.sent = inputs(payload, trees, store.repairedBy(fetch));
    } catch (IllegalArgumentException unfit) {
      throw WorkException.badInput(
              "The project and --with have more than 250 000 entries together, or use one name for"
                  + " both a file and a folder. Send less, or rename it.")
          .causedBy(unfit);
    }
  }

  private static Inputs inputs(RunPayload payload, ProjectTrees trees, Blocks blocks)
      throws IOException {
    Tree own = trees.files(blocks).plus(read(blocks, payload.own()));
    Tree with = trees.with(blocks);
    Set<String> shared = new HashSet<>();
    addShared(with, "", own, payload.directory(), shared);
    return new Inputs(
        with.plus(own), shared, blocks, payload.out(), payload.commonOut(), trees.caches(blocks));
  }

  private static Tree read(Blocks blocks, Optional<BlobId> id) throws IOException {
    return id.isPresent() ? Tree.read(blocks, id.get()) : Tree.EMPTY;
  }

  /** Finds the topmost entries that only the trees of {@code with} have. */
  private static void addShared(
      Tree with, String folder, Tree own, String directory, Set<String> shared) {
    for (Tree.Entry entry : with.children(folder)) {
      if (own.entry(entry.path()) == null && !(directory + "/").startsWith(entry.path() + "/")) {
        shared.add(entry.path());
      } else {
        addShared(with, entry.path(), own, directory, shared);
      }
    }
  }

  private Optional<Tree.Entry> find(String path) {
    return sent.tree().find(FileNames.join(payload.directory(), path));
  }

  /**
   * The first bytes of a file as it was sent; the workspace may have a hostile link in its place.
   *
   * @param path relative to the directory of the command
   */
  String beginning(String path, int most) throws IOException {
    Optional<BlobId> content = find(path).map(Tree.Entry::content);
    return content.isEmpty()
        ? ""
        : new String(Blobs.read(sent.blocks(), content.get()).readNBytes(most), UTF_8);
  }

  /** Whether a file in the directory of the command was sent without the executable bit. */
  boolean isPlainFile(String path) {
    return find(path).filter(entry -> entry.content() != null && !entry.isExecutable()).isPresent();
  }

  /** The block store, which charges what is written to the requester's share. */
  BlockStore store() {
    return store;
  }

  /** The root of the project. */
  Path work() {
    return folders.content(name);
  }

  Path temporary() {
    return folders.temporary(name);
  }

  Path home() {
    return folders.content(homeName);
  }

  /** Whether {@link #prepare} has begun with an empty workspace. */
  boolean isCold() {
    return isCold;
  }

  /**
   * Writes the files, with those of a checkpoint in place of the sent ones.
   *
   * @param ready the level of the sandbox in which the previous item has just run, if that stays.
   *     Then the workspace is as {@link #changes} has seen it, and there are no temporary files.
   */
  void prepare(Optional<BlobId> checkpoint, Optional<SandboxLevel> ready) throws IOException {
    Tree tree = sent.tree();
    if (checkpoint.isPresent()) {
      Tree saved = Tree.read(sent.blocks(), checkpoint.get());
      checkpointOrigin = CheckpointOrigin.of(saved).orElse(Platform.CURRENT);
      tree =
          tree.filter(path -> !isKept(path))
              .plus(CheckpointOrigin.remove(saved).filter(this::isKept));
    }
    Inputs start = sent.with(tree);
    // The owner may have deleted the folder by hand, so what is known of it must go too.
    boolean mayHaveMount = ready.orElse(SandboxLevel.NONE) == SandboxLevel.NONE;
    isCold = !Files.isDirectory(work()) || (mayHaveMount && hasMount());
    if (isCold) {
      folders.empty(name);
    } else if (ready.isEmpty() && tree.count() < Inotify.ENTRIES_MIN) {
      folders.copy(name).suspectEverything();
    }
    try {
      sync(start);
    } catch (FileSystemException stuck) {
      if (isCold || stuck instanceof NoSuchFileException) {
        throw stuck;
      }
      LOG.warn("An earlier command has left {} unusable, so it is emptied: {}", work(), "" + stuck);
      folders.empty(name);
      isCold = true;
      sync(start);
    }
    createDirectory();
    if (ready.isPresent() && !isCold) {
      return;
    }
    // A crash can leave the temporary files of the last run.
    Folders.deleteOrWarn(temporary());
    Files.createDirectories(temporary());
    Files.createDirectories(home());
  }

  /** The directory of the command is not sent if it lies in a cache. No symlink is followed. */
  private void createDirectory() throws IOException {
    Path at = work();
    for (Path step :
        payload.directory().isEmpty() ? List.<Path>of() : FileNames.toPath(payload.directory())) {
      at = at.resolve(step);
      if (Files.notExists(at, NOFOLLOW_LINKS)) {
        Files.createDirectory(at);
      } else if (!Files.isDirectory(at, NOFOLLOW_LINKS)) {
        return;
      }
    }
  }

  private void sync(Inputs start) throws IOException {
    boolean keepsCaches = payload.project().isPresent();
    folders
        .copy(name)
        .sync(start, keepsCaches, bytes -> folders.makeRoom(WorkFolders.borrowerOf(name), bytes));
  }

  private boolean isKept(String path) {
    return payload.keep().stream()
        .anyMatch(kept -> kept.isEmpty() || (path + "/").startsWith(kept + "/"));
  }

  /**
   * Whether a command without a sandbox has left a file system mounted in the workspace. A sync
   * would delete the files of that one.
   */
  private boolean hasMount() {
    return Runner.HERE.mounts().contains("/" + name + "/files/");
  }

  /**
   * What the command has changed. The blocks of the files are in the store afterwards.
   *
   * @param isItem whether the run is an item of a sweep, after which other items still lack its
   *     files
   * @param runNanos how long the command has run
   */
  WorkingCopy.Changes changes(boolean isItem, long runNanos) throws IOException {
    WorkingCopy copy = folders.copy(name);
    WorkingCopy.Changes changes = copy.collect(sent, !isItem, store);
    Set<String> ofUser = sent.requesterCaches();
    // A look into the caches can take longer than a short item does.
    if (ofUser != null && (!isItem || runNanos > TimeUnit.SECONDS.toNanos(1))) {
      List<String> onBothSides =
          FileRules.worthNaming(changes.caches()).stream()
              .filter(path -> ofUser.contains(path) && changes.files().entry(path) == null)
              .toList();
      changes.remarks().add(Remark.CACHE_CHANGED, copy.changedAmong(onBothSides));
    }
    Set<String> missing = folders.cachesOfSiblings(name);
    changes.caches().forEach(missing::remove);
    changes
        .remarks()
        .byKind()
        .getOrDefault(Remark.CACHE_DELETED, Set.of())
        .forEach(missing::remove);
    missing.removeIf(path -> sent.tree().entry(path) != null);
    changes.remarks().add(Remark.CACHE_MISSING, FileRules.worthNaming(missing));
    return changes;
  }

  /** Whether git was sent with only the current branch. */
  boolean lacksGitHistory() {
    return new SentRefs(sent.tree(), sent.blocks()).lacksHistory();
  }

  /**
   * Answers a requester's questions for what the running command has changed so far, until the
   * channel ends. Any thread may call it.
   */
  void serveFiles(JobChannel channel, JobContext job, FileExchange exchange, Instant started)
      throws IOException {
    // The pin of the last tree keeps the blocks of all files that this index has.
    FolderIndex stored = new FolderIndex(null);
    Object pin = new Object();
    Tree last = null;
    try {
      while (true) {
        Set<String> paths = InterimResult.Request.read(channel.input()).paths();
        WorkingCopy.Changes changes = folders.copy(name).peek(sent, paths, stored, store);
        Tree now = changes.asOutputs();
        if (last == null || !Tree.diff(last, now).isEmpty()) {
          Object next = new Object();
          exchange.shareTree(next, now.write(store));
          exchange.allow(next, job.requester());
          exchange.release(pin);
          pin = next;
          last = now;
        }
        new InterimResult(
                job.attempt().number(),
                last.id().toString(),
                TimeUnit.MILLISECONDS.toNanos(started.toEpochMilli()),
                WorkingCopy.nowNanos(),
                changes.isGitChanged(),
                changes.leftOut().keySet())
            .send(channel.output());
      }
    } catch (EOFException _) {
      // The requester has all that it wanted.
    } finally {
      exchange.release(pin);
    }
  }

  /** The largest of the caches that stay for the next run, with their sizes. */
  List<RunResult.Cache> measure(List<String> caches, long runNanos) throws IOException {
    return payload.project().isEmpty()
        ? List.of()
        : folders.caches(name).update(work(), caches, runNanos);
  }

  /** The folders of {@code keep} as they are now. Any thread may call it while the command runs. */
  Tree checkpoint() throws IOException {
    return CheckpointOrigin.add(folders.copy(name).read(payload.keep(), store), Platform.CURRENT);
  }

  /** The platform that wrote the checkpoint from which the command starts; this one without any. */
  Platform checkpointOrigin() {
    return checkpointOrigin;
  }
}
