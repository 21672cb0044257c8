package io.grapevine.run.folder;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Node;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.FolderScan.Found;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the files that a {@link FolderScan} has found. Only the files that the {@link
 * FolderIndex} does not know are read, and their blocks go to a sink as they are read, so each byte
 * is read and hashed once.
 *
 * <p>Each file is as it was at some moment. One that has vanished since it was found is simply
 * absent. One that is rewritten without a pause is {@linkplain #unsteady unsteady}.
 */
public final class Snapshot {
  /** Small files of one folder that a thread reads in a row, with the folder opened once. */
  private static final int GROUP_MAX = 64;

  private final List<Found> files;
  private final FolderIndex index;
  private final Map<String, Hashed> contents;
  private final Queue<Found> changed = new ConcurrentLinkedQueue<>();
  private final Set<String> unsteady = new ConcurrentSkipListSet<>();
  private final SortedMap<String, IOException> unreadable = new ConcurrentSkipListMap<>();

  /**
   * Reads files with all processors, and brings the index up to date without saving it.
   *
   * @param sink gets the blocks of the files that are read, from several threads
   * @throws IOException if the sink fails
   */
  public Snapshot(List<Found> files, FolderIndex index, Blocks.Sink sink, TransferProgress progress)
      throws IOException {
    this.files = files;
    this.index = index;
    contents = new ConcurrentHashMap<>(files.size());
    List<Found> unknown = new ArrayList<>();
    for (Found file : files) {
      Hashed known = index.find(file.path(), file.stamp());
      if (known == null) {
        unknown.add(file);
      } else {
        contents.put(file.path(), known);
      }
    }
    read(unknown, sink, progress, this::add);
    index.forgetAllBut(contents.keySet());
  }

  private void add(Found file, Hashed hashed, long startMillis) {
    contents.put(file.path(), hashed);
    Hashed last = index.get(file.path());
    if (last == null || !last.content().equals(hashed.content())) {
      changed.add(file);
    }
    index.put(file.path(), hashed.stamp().isSettledAt(startMillis) ? hashed : hashed.smudged());
  }

  /** What each file has, by its path. */
  public Map<String, Hashed> contents() {
    return Collections.unmodifiableMap(contents);
  }

  /** The files that the index did not have with this content. */
  public List<Found> changed() {
    return List.copyOf(changed);
  }

  /** The paths of the files that have no content here, since they kept changing or were locked. */
  public Set<String> unsteady() {
    return Collections.unmodifiableSet(unsteady);
  }

  /** The errors of the files that could not be read, by their paths. */
  public SortedMap<String, IOException> unreadable() {
    return Collections.unmodifiableSortedMap(unreadable);
  }

  /** The tree of the files and of further entries. With the same index, it has the same id. */
  public Tree tree(List<Tree.Entry> others) {
    List<Tree.Entry> entries = new ArrayList<>(others);
    contents.forEach((path, hashed) -> entries.add(hashed.entry(path)));
    return Tree.of(entries, index.secret());
  }

  /**
   * Puts a tree of these files into a store that was the sink. It skips each directory that the
   * store has whole, so an unchanged project costs one question. Files that the index has spared
   * are read after all if the store has lost them.
   *
   * @throws FileChangedException if such a file has another content by now
   */
  public BlobId store(Tree part, BlockStore store, Blocks.Sink sink, TransferProgress progress)
      throws IOException {
    Set<BlobId> lost = new HashSet<>();
    Deque<Node> open = new ArrayDeque<>(List.of(Node.tree(part.id())));
    Blocks directories = part.blocks();
    while (!open.isEmpty()) {
      Node node = open.pop();
      if (store.isWhole(node)) {
        continue;
      }
      if (node.isBlob()) {
        lost.add(node.blobId());
      } else {
        byte[] block = directories.read(node.block().digest());
        sink.write(block);
        open.addAll(node.children(block));
      }
    }
    if (!lost.isEmpty()) {
      readAgain(lost, sink, progress);
    }
    return part.id();
  }

  private void readAgain(Set<BlobId> lost, Blocks.Sink sink, TransferProgress progress)
      throws IOException {
    List<Found> chosen = files.stream().filter(file -> lost.remove(content(file))).toList();
    Set<Found> unread = Collections.synchronizedSet(new HashSet<>(chosen));
    read(
        chosen,
        sink,
        progress,
        (file, hashed, _) -> {
          if (hashed.content().equals(content(file))) {
            unread.remove(file);
          }
        });
    if (!unread.isEmpty()) {
      throw new FileChangedException(unread.iterator().next().path());
    }
  }

  private @Nullable BlobId content(Found file) {
    Hashed hashed = contents.get(file.path());
    return hashed == null ? null : hashed.content();
  }

  private interface Receiver {
    void accept(Found file, Hashed hashed, long startMillis);
  }

  private void read(
      List<Found> chosen, Blocks.Sink sink, TransferProgress progress, Receiver receiver)
      throws IOException {
    List<List<Found>> groups = new ArrayList<>();
    long bytes = 0;
    for (Found file : chosen) {
      progress.expect(file.size());
      bytes += file.size();
      if (groups.isEmpty() || bytes > Blobs.UNCUT_MAX || !fits(file, groups.getLast())) {
        groups.add(new ArrayList<>());
        bytes = file.size();
      }
      groups.getLast().add(file);
    }
    try {
      Parallel.forEach(groups, group -> readGroup(group, unchecked(sink), progress, receiver));
    } catch (UncheckedIOException notStored) {
      throw notStored.getCause();
    }
  }

  private static boolean fits(Found file, List<Found> group) {
    Found first = group.getFirst();
    return group.size() < GROUP_MAX
        && first.root().equals(file.root())
        && FileNames.parent(first.place()).equals(FileNames.parent(file.place()));
  }

  /** Keeps a failure of the sink apart from the failures of one file. */
  private static Blocks.Sink unchecked(Blocks.Sink sink) {
    return block -> {
      try {
        return sink.write(block);
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    };
  }

  private void readGroup(
      List<Found> group, Blocks.Sink sink, TransferProgress progress, Receiver receiver)
      throws IOException {
    Found first = group.getFirst();
    try (OpenFolder folder = OpenFolder.of(first.root(), FileNames.parent(first.place()))) {
      for (Found file : group) {
        String name = FileNames.name(file.place());
        long startMillis = System.currentTimeMillis();
        try {
          Hashed hashed = FileBlocks.hash(folder, name, BlobId.SIZE_MAX, sink, progress);
          if (hashed != null) {
            receiver.accept(file, hashed, startMillis);
          } else if (folder.stamp(name) != null) {
            unsteady.add(file.path());
          }
        } catch (IOException failed) {
          noteFailure(file, failed);
        }
      }
    } catch (IOException failed) {
      for (Found file : group) {
        noteFailure(file, failed);
      }
    }
  }

  private void noteFailure(Found file, IOException failure) throws IOException {
    Parallel.checkInterrupt();
    if (Disk.mayBeInUse(failure)) {
      unsteady.add(file.path());
    } else if (!(failure instanceof NoSuchFileException
        || failure instanceof NotDirectoryException)) {
      unreadable.put(file.path(), failure);
    }
  }
}
