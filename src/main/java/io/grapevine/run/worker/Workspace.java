package io.grapevine.run.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Blocks;
import io.grapevine.files.IoAction;
import io.grapevine.files.Tree;
import io.grapevine.job.BlobId;
import io.grapevine.run.folder.Folder;
import io.grapevine.run.folder.Ignore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** The files of one run: from the requester's trees into its folders, and back into a tree. */
final class Workspace {
  private static final int IGNORE_FILE_MAX = 64 << 10;

  private final RunPayload payload;
  private final WorkFolders folders;
  private final List<String> names;
  private final BlockStore store;
  private final Blocks inputs;
  private final List<Tree> shared = new ArrayList<>();
  private final Tree sent;
  private final Ignore ignore;

  /** The top entries of the shared trees, each with the folder that has it. */
  private final Map<String, Path> links = new HashMap<>();

  /**
   * @param names as {@link WorkFolders#take} gave them
   * @param store has the trees of the payload
   * @param fetch fetches these trees again, after the store has dropped a damaged block
   */
  Workspace(
      RunPayload payload, WorkFolders folders, List<String> names, BlockStore store, IoAction fetch)
      throws IOException {
    this.payload = payload;
    this.folders = folders;
    this.names = names;
    this.store = store;
    this.inputs = store.repairedBy(fetch);
    for (BlobId id : payload.with()) {
      Path folder = sharedFolders().get(shared.size());
      shared.add(Tree.read(inputs, id));
      shared.getLast().entries().forEach(entry -> links.put(top(entry.path()), folder));
    }
    sent = tree(payload.files()).plus(tree(payload.own())).filter(path -> !isShared(path));
    ignore = Ignore.of(beginning(Ignore.FILE, IGNORE_FILE_MAX).lines().toList());
  }

  private Tree tree(Optional<BlobId> id) throws IOException {
    return id.isPresent() ? Tree.read(inputs, id.get()) : Tree.of(List.of());
  }

  private static String top(String path) {
    return path.split("/", 2)[0];
  }

  private boolean isShared(String path) {
    return links.containsKey(top(path));
  }

  /** The first bytes of a file as it was sent; the folder may have a hostile link in its place. */
  String beginning(String path, int most) throws IOException {
    Optional<BlobId> content = sent.find(path).map(Tree.Entry::content);
    return content.isEmpty()
        ? ""
        : new String(Blobs.read(inputs, content.get()).readNBytes(most), UTF_8);
  }

  /** Whether a file was sent without the executable bit. */
  boolean isPlainFile(String path) {
    return sent.find(path)
        .filter(entry -> entry.content() != null && !entry.isExecutable())
        .isPresent();
  }

  Path work() {
    return folders.content(names.getFirst());
  }

  Path temporary() {
    return folders.temporary(names.getFirst());
  }

  Path home() {
    return folders.content(names.get(1));
  }

  List<Path> sharedFolders() {
    return names.stream().skip(2).map(folders::content).toList();
  }

  /** Writes the files, with those of a checkpoint in place of the sent ones. */
  void prepare(Optional<BlobId> checkpoint) throws IOException, InterruptedException {
    Tree start = sent;
    if (checkpoint.isPresent()) {
      Predicate<String> notKept = leftOut(payload.keep());
      start = sent.filter(notKept).plus(tree(checkpoint).filter(notKept.negate()));
    }
    folders.sync(names.getFirst(), start, inputs);
    for (int i = 0; i < shared.size(); i++) {
      folders.sync(names.get(i + 2), shared.get(i), inputs);
    }
    for (Map.Entry<String, Path> link : links.entrySet()) {
      Files.createSymbolicLink(
          work().resolve(link.getKey()), link.getValue().resolve(link.getKey()));
    }
    Files.createDirectories(temporary());
    Files.createDirectories(home());
  }

  /** The created and changed files that go back. Their blocks are in the store afterwards. */
  Folder.Changes changes() throws IOException {
    return collect(sent, payload.out().isEmpty() ? List.of("") : payload.out());
  }

  /** The folders of {@code keep} as they are now. */
  Tree checkpoint() throws IOException {
    return collect(Tree.of(List.of()), payload.keep()).tree();
  }

  private Folder.Changes collect(Tree base, List<String> wanted) throws IOException {
    return folders.folder(names.getFirst()).collect(base, leftOut(wanted), BlobId.SIZE_MAX, store);
  }

  /** A path that the requester names counts even if its rules leave it out. */
  private Predicate<String> leftOut(List<String> wanted) {
    return path -> isShared(path) || wanted.stream().noneMatch(named -> covers(named, path));
  }

  private boolean covers(String named, String path) {
    if (named.isEmpty()) {
      return !ignore.test(path);
    }
    return (named + "/").startsWith(path + "/")
        || (path.startsWith(named + "/") && (ignore.test(named) || !ignore.test(path)));
  }
}
