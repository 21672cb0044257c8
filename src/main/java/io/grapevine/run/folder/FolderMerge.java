package io.grapevine.run.folder;

import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.Digest;
import io.grapevine.run.folder.Folder.Placed;
import io.grapevine.run.folder.FolderIndex.Hashed;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One {@link Folder#apply}. A file appears under its name only when it is whole. */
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

  FolderMerge(Path root, FolderIndex index, Tree sent, String suffix, Blocks blocks) {
    this.root = root;
    this.index = index;
    this.sent = sent;
    this.suffix = suffix;
    this.blocks = blocks;
  }

  List<Placed> add(Tree results, Predicate<String> isLeftOut) throws IOException {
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
    FileBlocks.forEachFile(files, Entry::size, this::place);
    return List.copyOf(placed.values());
  }

  private void place(Entry entry) throws IOException {
    String parent = folders.get(FileNames.parent(entry.path()));
    if (parent == null) {
      return;
    }
    try (OpenFolder folder = OpenFolder.of(root, parent)) {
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
        if (isThere
            || (isFree && !RESERVED.matcher(name).matches() && write(folder, name, stamp, entry))) {
          if (entry.type() == Tree.Type.FOLDER) {
            folders.put(entry.path(), path);
          }
          if (entry.type() != Tree.Type.FOLDER || !isThere) {
            placed.put(entry.path(), new Placed(entry, path));
          }
          return;
        }
      }
    }
    throw new IOException(
        "All names for %s are taken. Move some files away."
            .formatted(FileNames.printable(entry.path())));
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

  /** False if the name has changed hands meanwhile. */
  private boolean write(OpenFolder folder, String name, @Nullable FileStamp before, Entry entry)
      throws IOException {
    if (entry.content() == null) {
      if (before != null) {
        folder.delete(name);
      }
      folder.createLinkOrFolder(name, entry.target());
      return true;
    }
    String draft = OpenFolder.temporaryName();
    boolean isMoved = false;
    try {
      try (FileChannel channel = folder.create(draft, entry.type() == Tree.Type.EXECUTABLE)) {
        if (before != null && before.isFile()) {
          folder.keepPrivate(draft, before);
        }
        FileBlocks.write(channel, List.of(), entry.content(), blocks);
      }
      folder.setModified(draft, entry.modifiedMillis());
      synchronized (this) {
        if (Objects.equals(before, folder.stamp(name))) {
          folder.move(draft, folder, name);
          isMoved = true;
        }
      }
      return isMoved;
    } finally {
      if (!isMoved) {
        folder.delete(draft);
      }
    }
  }
}
