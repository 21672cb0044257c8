package io.grapevine.run.folder;

import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.BlobId;
import io.grapevine.job.Digest;
import io.grapevine.run.folder.Folder.Placed;
import io.grapevine.run.folder.FolderIndex.Hashed;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One {@link Folder#apply}. It writes all files as drafts, syncs them, gives them their names, and
 * syncs the folders. So a name has the old content or the new one, also after a loss of power.
 */
final class FolderMerge {
  private static final int NAMES_TRIED = 100;

  /**
   * New rules could make the next run send what was left out. With a key, commands would take the
   * folder for that of the user's peer.
   */
  private static final Pattern RESERVED =
      Pattern.compile("(?iu)(peer|access)\\.key|" + Pattern.quote(Ignore.FILE));

  private final Path root;
  private final FolderIndex index;
  private final Tree sent;
  private final String suffix;
  private final Blocks blocks;

  /** Where each folder of the results is here. */
  private final Map<String, String> folders = new HashMap<>(Map.of("", ""));

  private final Map<String, Placed> placed = new ConcurrentSkipListMap<>();

  /** The files that wait for their names, by their paths in the results. */
  private final Map<String, Draft> drafts = new ConcurrentSkipListMap<>();

  /**
   * A name for an entry.
   *
   * @param before what has this name now
   * @param isThere whether that is the entry already
   */
  private record Choice(String name, @Nullable FileStamp before, boolean isThere) {}

  private record Draft(Entry entry, String parent, String name, Choice choice) {}

  /** Syncs files and folders. */
  interface Sync {
    void run(Collection<Path> paths) throws IOException;
  }

  FolderMerge(Path root, FolderIndex index, Tree sent, String suffix, Blocks blocks) {
    this.root = root;
    this.index = index;
    this.sent = sent;
    this.suffix = suffix;
    this.blocks = blocks;
  }

  List<Placed> add(Tree results, Predicate<String> isLeftOut, Sync sync) throws IOException {
    List<Entry> wanted =
        results.entries().stream().filter(it -> !isLeftOut.test(it.path())).toList();
    Folder.requireRoom(root, wanted.stream().mapToLong(Entry::size).sum());
    List<Entry> files = new ArrayList<>();
    for (Entry entry : wanted) {
      Parallel.checkInterrupt();
      if (entry.content() == null) {
        place(entry);
      } else {
        files.add(entry);
      }
    }
    try {
      FileBlocks.forEachFile(files, Entry::size, this::place);
      sync.run(OpenFolder.resolve(root, contents()));
      for (Draft draft : List.copyOf(drafts.values())) {
        publish(draft);
        drafts.remove(draft.entry().path());
      }
    } finally {
      drafts.values().forEach(this::discard);
    }
    sync.run(OpenFolder.resolve(root, folders.values()));
    return List.copyOf(placed.values());
  }

  /** A file that is there may be one that an earlier try has written and not synced. */
  private List<String> contents() {
    return Stream.concat(
            drafts.values().stream().map(draft -> FileNames.join(draft.parent(), draft.name())),
            placed.values().stream().filter(it -> it.entry().content() != null).map(Placed::path))
        .toList();
  }

  /** Creates a folder or a link, or the draft of a file. */
  private void place(Entry entry) throws IOException {
    String parent = folders.get(FileNames.parent(entry.path()));
    if (parent == null) {
      return;
    }
    try (OpenFolder folder = OpenFolder.of(root, parent)) {
      Choice choice = choose(folder, parent, entry);
      String path = FileNames.join(parent, choice.name());
      if (entry.content() != null && !choice.isThere()) {
        write(folder, new Draft(entry, parent, draftName(entry), choice), entry.content());
        return;
      }
      if (!choice.isThere()) {
        if (choice.before() != null) {
          folder.delete(choice.name());
        }
        folder.createLinkOrFolder(choice.name(), entry.target());
      }
      if (entry.type() == Tree.Type.FOLDER) {
        folders.put(entry.path(), path);
      }
      if (entry.type() != Tree.Type.FOLDER || !choice.isThere()) {
        placed.put(entry.path(), new Placed(entry, path));
      }
    }
  }

  private Choice choose(OpenFolder folder, String parent, Entry entry) throws IOException {
    for (int tries = 0; tries < NAMES_TRIED; tries++) {
      String name = name(entry, tries);
      String path = FileNames.join(parent, name);
      FileStamp stamp = folder.stamp(name);
      boolean isThere = stamp != null && holds(folder, path, stamp, entry);
      boolean isFree =
          stamp == null
              || (!isThere
                  && path.equals(entry.path())
                  && !stamp.isFolder()
                  && holds(folder, path, stamp, sent.entry(path)));
      if (isThere || (isFree && !RESERVED.matcher(name).matches())) {
        return new Choice(name, stamp, isThere);
      }
    }
    throw new IOException(
        "All names for %s are taken. Move some files away."
            .formatted(FileNames.printable(entry.path())));
  }

  /** The same at each try, so that the next one removes what a killed process has left. */
  private String draftName(Entry entry) {
    byte[] key = FileNames.toBytes(suffix + "/" + entry.path());
    return OpenFolder.TEMPORARY + Digest.of(key).hex().substring(0, 16);
  }

  private String name(Entry entry, int tries) {
    String name = FileNames.name(entry.path());
    String end = tries == 0 ? "" : tries == 1 ? suffix : suffix + "." + tries;
    while (FileNames.toBytes(name + end).length > 255) {
      name = name.substring(0, name.offsetByCodePoints(name.length(), -1));
    }
    return name + end;
  }

  private boolean holds(OpenFolder folder, String path, FileStamp stamp, @Nullable Entry entry)
      throws IOException {
    String name = FileNames.name(path);
    if (entry == null || (stamp.type() != entry.type() && (FileStamp.IS_UNIX || !stamp.isFile()))) {
      return false;
    }
    if (!stamp.isFile()) {
      return stamp.isFolder() || folder.isLinkTo(name, entry.target());
    }
    Hashed hashed = index.find(path, stamp);
    try {
      if (hashed == null && stamp.size() == entry.size()) {
        hashed = FileBlocks.hash(folder, name, entry.size(), Digest::of);
      }
    } catch (AccessDeniedException unreadable) {
      return false;
    }
    return hashed != null && hashed.content().equals(entry.content());
  }

  private void write(OpenFolder folder, Draft draft, BlobId content) throws IOException {
    Entry entry = draft.entry();
    FileStamp before = draft.choice().before();
    drafts.put(entry.path(), draft);
    folder.delete(draft.name());
    try (FileChannel channel = folder.create(draft.name(), entry.isExecutable())) {
      if (before != null && before.isFile()) {
        folder.keepPrivate(draft.name(), before);
      }
      FileBlocks.write(channel, null, content, blocks);
    }
    folder.setModified(draft.name(), entry.modifiedNanos());
  }

  /** Renames a draft. It gets another name if the chosen one has changed hands meanwhile. */
  private void publish(Draft draft) throws IOException {
    try (OpenFolder folder = OpenFolder.of(root, draft.parent())) {
      Choice choice = draft.choice();
      if (!Objects.equals(choice.before(), folder.stamp(choice.name()))) {
        choice = choose(folder, draft.parent(), draft.entry());
      }
      if (choice.isThere()) {
        folder.delete(draft.name());
      } else {
        folder.move(draft.name(), folder, choice.name());
      }
      String path = FileNames.join(draft.parent(), choice.name());
      placed.put(draft.entry().path(), new Placed(draft.entry(), path));
    }
  }

  private void discard(Draft draft) {
    try (OpenFolder folder = OpenFolder.of(root, draft.parent())) {
      folder.delete(draft.name());
    } catch (IOException _) {
      // The first failure is the one to report, and the next try removes the draft.
    }
  }
}
