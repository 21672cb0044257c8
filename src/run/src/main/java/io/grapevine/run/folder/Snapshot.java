package io.grapevine.run.folder;

import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Blocks;
import io.grapevine.files.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.files.Node;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.Listing.Found;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The files of a {@link Listing} as a {@link Tree}. Only the files that the index does not know are
 * read, and their blocks go to a sink as they are read, so each byte is read and hashed once.
 *
 * <p>Each file is as it was at some moment. One that has vanished since it was listed is not in the
 * tree. One that is rewritten without a pause, or that a program on Windows has locked, is left out
 * and named.
 */
public final class Snapshot {
  /** Small files of one folder that a thread reads in a row, with the folder opened once. */
  private static final int GROUP_MAX = 64;

  private final List<Found> files;
  private final Tree tree;

  // All guarded by this while files are read.
  private final List<Tree.Entry> entries = new ArrayList<>();
  private final Map<String, Hashed> settled;
  private final Set<String> unsteady = new TreeSet<>();

  Snapshot(Listing listing, FolderIndex index, Blocks.Sink sink, TransferProgress progress)
      throws IOException {
    files = listing.files();
    settled = HashMap.newHashMap(files.size());
    List<Found> changed = new ArrayList<>();
    for (Found file : files) {
      Hashed known = index.find(file.path(), file.stamp());
      if (known == null) {
        changed.add(file);
      } else {
        settled.put(file.path(), known);
        entries.add(known.entry(file.path()));
      }
    }
    read(changed, sink, progress, this::add);
    entries.addAll(listing.others());
    tree = Tree.of(entries, index.secret());
    index.replace(settled);
  }

  private synchronized void add(Found file, @Nullable Hashed hashed, long startMillis) {
    if (hashed == null) {
      unsteady.add(file.path());
      return;
    }
    entries.add(hashed.entry(file.path()));
    if (hashed.stamp().isSettledAt(startMillis)) {
      settled.put(file.path(), hashed);
    }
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
    List<BlobId> lost = new ArrayList<>();
    Deque<Node> open = new ArrayDeque<>(List.of(Node.tree(part.id())));
    Blocks directories = part.blocks();
    while (!open.isEmpty()) {
      Node node = open.pop();
      if (store.isWhole(node)) {
        continue;
      } else if (node.isBlob()) {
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

  /** The same files give the same tree, with the same id. */
  public Tree tree() {
    return tree;
  }

  /** The paths of the files that are not in the tree, since they kept changing or were locked. */
  public Set<String> unsteady() {
    return Collections.unmodifiableSet(unsteady);
  }

  /**
   * Reads the files with these contents, for a receiver that lacks them although they are
   * unchanged. Contents that no file of this snapshot has are ignored.
   *
   * @throws FileChangedException if a file has another content by now
   */
  public void readAgain(Collection<BlobId> contents, Blocks.Sink sink, TransferProgress progress)
      throws IOException {
    Set<BlobId> wanted = new HashSet<>(contents);
    List<Found> chosen = new ArrayList<>();
    for (Found file : files) {
      if (wanted.remove(content(file))) {
        chosen.add(file);
      }
    }
    Set<Found> unread = Collections.synchronizedSet(new HashSet<>(chosen));
    read(
        chosen,
        sink,
        progress,
        (file, hashed, _) -> {
          if (hashed != null && hashed.content().equals(content(file))) {
            unread.remove(file);
          }
        });
    if (!unread.isEmpty()) {
      throw new FileChangedException(unread.iterator().next().path());
    }
  }

  private @Nullable BlobId content(Found file) {
    Tree.Entry entry = tree.entry(file.path());
    return entry == null ? null : entry.content();
  }

  /** Is not called for a file that has vanished. */
  private interface Receiver {
    void accept(Found file, @Nullable Hashed hashed, long startMillis);
  }

  private static void read(
      List<Found> files, Blocks.Sink sink, TransferProgress progress, Receiver receiver)
      throws IOException {
    List<List<Found>> groups = new ArrayList<>();
    long bytes = 0;
    for (Found file : files) {
      progress.expect(file.stamp().size());
      bytes += file.stamp().size();
      if (groups.isEmpty() || bytes > Blobs.UNCUT_MAX || !fits(file, groups.getLast())) {
        groups.add(new ArrayList<>());
        bytes = file.stamp().size();
      }
      groups.getLast().add(file);
    }
    Parallel.forEach(groups, group -> readGroup(group, sink, progress, receiver));
  }

  private static boolean fits(Found file, List<Found> group) {
    Found first = group.getFirst();
    return group.size() < GROUP_MAX
        && first.root().equals(file.root())
        && FileNames.parent(first.place()).equals(FileNames.parent(file.place()));
  }

  private static void readGroup(
      List<Found> group, Blocks.Sink sink, TransferProgress progress, Receiver receiver)
      throws IOException {
    Found current = group.getFirst();
    try (OpenFolder folder = OpenFolder.of(current.root(), FileNames.parent(current.place()))) {
      for (Found file : group) {
        current = file;
        String name = FileNames.name(file.place());
        long startMillis = System.currentTimeMillis();
        try {
          Hashed hashed = FileBlocks.hash(folder, name, BlobId.SIZE_MAX, sink, progress);
          if (hashed != null || folder.stamp(name) != null) {
            receiver.accept(file, hashed, startMillis);
          }
        } catch (NoSuchFileException _) {
          // The file has vanished, and the tree is as if that had happened a moment earlier.
        } catch (FileSystemException unreadable) {
          if (!Disk.mayBeInUse(unreadable)) {
            throw unreadable;
          }
          receiver.accept(file, null, startMillis);
        }
      }
    } catch (NoSuchFileException | NotDirectoryException _) {
      // Likewise for its folder.
    } catch (AccessDeniedException denied) {
      throw new IOException(
          "You may not read %s. Name it in %s."
              .formatted(FileNames.printable(current.path()), FileRules.IGNORE_FILE),
          denied);
    }
  }
}
