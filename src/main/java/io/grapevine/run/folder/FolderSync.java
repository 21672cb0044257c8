package io.grapevine.run.folder;

import io.grapevine.files.Blocks;
import io.grapevine.files.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.BlobId;
import io.grapevine.run.folder.FolderIndex.Hashed;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** One {@link Folder#sync}: it deletes what is of no use, and then writes what is missing. */
final class FolderSync {
  private final Path root;
  private final FolderIndex index;
  private final Tree tree;
  private final Blocks blocks;
  private final Set<String> foldersAndLinks = new HashSet<>();
  private final Map<String, Hashed> files = new ConcurrentHashMap<>();

  FolderSync(Path root, FolderIndex index, Tree tree, Blocks blocks) {
    this.root = root;
    this.index = index;
    this.tree = tree;
    this.blocks = blocks;
  }

  void run() throws IOException {
    List<Entry> toWrite = new ArrayList<>();
    try {
      Parallel.forEach(List.of(root), _ -> prepare(toWrite));
      FileBlocks.forEachFile(toWrite, Entry::size, this::write);
    } catch (FileAlreadyExistsException twice) {
      throw new IOException(
          "This system cannot tell %s from another name in its folder. Rename one of them."
              .formatted(FileNames.printable(String.valueOf(twice.getFile()))),
          twice);
    }
    // A loss of power could keep the stamps in the index, and lose the content that they stand for.
    Disk.sync(OpenFolder.resolve(root, toWrite.stream().map(Entry::path).toList()));
    index.replace(files);
  }

  private void prepare(List<Entry> toWrite) throws IOException {
    try (OpenFolder top = OpenFolder.of(root, "")) {
      clean(top, "");
    }
    List<Entry> toCreate = new ArrayList<>();
    long growth = 0;
    for (Entry entry : tree.entries()) {
      Hashed present = files.get(entry.path());
      if (entry.content() == null) {
        if (!foldersAndLinks.contains(entry.path())) {
          toCreate.add(entry);
        }
      } else if (present == null || !present.entry(entry.path()).equals(entry)) {
        toWrite.add(entry);
        growth += Math.max(0, entry.size() - (present == null ? 0 : present.stamp().size()));
      }
    }
    Folder.requireRoom(root, growth);
    for (Entry entry : toCreate) {
      Parallel.checkInterrupt();
      String name = FileNames.name(entry.path());
      try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(entry.path()))) {
        if (folder.stamp(name) != null) {
          throw new FileAlreadyExistsException(entry.path());
        }
        folder.createLinkOrFolder(name, entry.target());
      }
    }
  }

  private void clean(OpenFolder folder, String path) throws IOException {
    folder.forEachName(
        name -> {
          if (!keep(folder, FileNames.join(path, name))) {
            folder.delete(name);
          }
        });
  }

  private boolean keep(OpenFolder folder, String path) throws IOException {
    String name = FileNames.name(path);
    Entry wanted = tree.entry(path);
    FileStamp stamp = wanted == null ? null : folder.stamp(name);
    if (wanted == null || stamp == null || stamp.type() != wanted.type() || !stamp.isUsable()) {
      return false;
    }
    if (stamp.isFile()) {
      Hashed known = index.find(path, stamp);
      // A write to a file with two names would change both.
      if (known == null || stamp.links() > 1) {
        return false;
      }
      files.put(path, known);
      return true;
    }
    if (stamp.isFolder()) {
      try (OpenFolder inner = folder.enter(name)) {
        clean(inner, path);
      }
    } else if (!folder.isLinkTo(name, wanted.target())) {
      return false;
    }
    foldersAndLinks.add(path);
    return true;
  }

  private void write(Entry entry) throws IOException {
    String name = FileNames.name(entry.path());
    Hashed present = files.get(entry.path());
    try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(entry.path()))) {
      BlobId content = Objects.requireNonNull(entry.content());
      try (FileChannel channel =
          present == null ? folder.create(name, entry.isExecutable()) : folder.update(name)) {
        FileBlocks.write(channel, present == null ? null : present.content(), content, blocks);
      }
      folder.setMode(name, entry.mode());
      folder.setModified(name, entry.modifiedNanos());
      FileStamp stamp = folder.stamp(name);
      if (stamp == null || stamp.size() != entry.size()) {
        throw new FileChangedException(entry.path());
      }
      files.put(entry.path(), new Hashed(stamp, content));
    }
  }
}
