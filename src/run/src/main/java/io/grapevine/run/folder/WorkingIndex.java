package io.grapevine.run.folder;

import io.grapevine.files.Disk;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link WorkingCopy} knows of its files: the tree of the last sync, and for each file the
 * entry that it stands for while it has a certain stamp.
 *
 * <p>It is saved now and then, and not after each run. A file that is old, damaged or missing is
 * harmless, because a stamp has the inode's change time: a file that has changed since matches no
 * stamp, and is read. Only files that are durable are saved, since a loss of power could otherwise
 * keep a stamp and lose the content.
 */
final class WorkingIndex {
  private static final int MAGIC = 0x47565701;

  /** Reading so much again after a crash would take longer than saving does. */
  private static final long UNSAVED_BYTES_MAX = 32 << 20;

  /** Opening a file costs about as much as reading so many bytes. */
  private static final long BYTES_PER_FILE = 16 << 10;

  /**
   * @param entry as the requester has it; its time differs from the stamp's if {@link SyncTimes}
   *     has moved it
   * @param isPlaced whether a sync has written or checked it, and not only a command
   */
  record Known(Entry entry, FileStamp stamp, boolean isPlaced) {}

  private final Path file;
  private final Map<String, Known> files = new ConcurrentHashMap<>();
  private final Map<String, FileStamp> secrets = new ConcurrentHashMap<>();

  /** The paths that were {@linkplain #found found} since the last sync. */
  private final Set<String> outputs = ConcurrentHashMap.newKeySet();

  /** The placed files that may not be on the disk yet. */
  private final Set<String> unsynced = new HashSet<>();

  private volatile Map<String, FileStamp> leftovers = Map.of();
  private volatile Tree tree = Tree.EMPTY;
  private long advancedFromNanos = Long.MAX_VALUE;
  private long unsavedBytes;
  private boolean isSaved = true;

  /** An empty index. */
  WorkingIndex(Path file) {
    this.file = file;
  }

  /** Returns an empty index if the file is missing or damaged. */
  static WorkingIndex load(Path file) {
    WorkingIndex index = new WorkingIndex(file);
    try {
      return index.read() ? index : new WorkingIndex(file);
    } catch (IOException | IllegalArgumentException unusable) {
      return new WorkingIndex(file);
    }
  }

  Tree tree() {
    return tree;
  }

  /** The earliest sent time that a file has had which got a later one here. */
  long advancedFromNanos() {
    return advancedFromNanos;
  }

  /** What the file was when it was last seen; compare the stamp before relying on it. */
  @Nullable Known get(String path) {
    return files.get(path);
  }

  /** Records a file that a command has written. Safe for use by many threads. */
  void found(Entry entry, FileStamp stamp) {
    put(new Known(entry, stamp, false));
    outputs.add(entry.path());
  }

  private void put(Known known) {
    files.put(known.entry().path(), known);
  }

  /**
   * Records a secret or a repository that stays although it was not sent, so that it goes back or
   * is named only once.
   */
  void keepSecret(String path, FileStamp stamp) {
    secrets.put(path, stamp);
  }

  void forgetSecrets() {
    secrets.clear();
  }

  boolean isKeptSecret(String path, FileStamp stamp) {
    return stamp.equals(secrets.get(path));
  }

  /** Records entries of caches that do not go back unless they change, until the next sync. */
  void noteLeftovers(Map<String, FileStamp> stamps) {
    leftovers = stamps;
  }

  boolean isLeftover(String path, FileStamp stamp) {
    return stamp.equals(leftovers.get(path));
  }

  /** Records a finished sync, and the files that it has placed. */
  void synced(Tree now, Collection<Known> placed) {
    isSaved &= placed.isEmpty() && now.id().equals(tree.id());
    for (Tree.Change change : Tree.diff(tree, now)) {
      if (change.after() == null || change.after().content() == null) {
        files.remove(change.path());
        unsynced.remove(change.path());
      }
    }
    outputs.stream().filter(path -> now.entry(path) == null).forEach(files::remove);
    outputs.clear();
    leftovers = Map.of();
    tree = now;
    for (Known known : placed) {
      put(known);
      unsynced.add(known.entry().path());
      unsavedBytes += BYTES_PER_FILE + known.entry().size();
      if (known.stamp().modified() > known.entry().modifiedNanos()) {
        advancedFromNanos = Math.min(advancedFromNanos, known.entry().modifiedNanos());
      }
    }
  }

  /**
   * Syncs the placed files, so that their stamps can be saved. If the disk fails, they are
   * forgotten, and the next look at them reads them. No command may run meanwhile.
   *
   * @return whether it has succeeded
   */
  boolean makeDurable(Path root) {
    try {
      List<Path> unchanged = new ArrayList<>();
      for (String path : unsynced) {
        Known known = files.get(path);
        Path place = OpenFolder.resolve(root, List.of(path)).getFirst();
        // A command may have put anything there, such as a pipe that would block the sync.
        if (known != null && known.stamp().equals(FileStamp.of(place))) {
          unchanged.add(place);
        }
      }
      if (!unchanged.isEmpty()) {
        Disk.sync(unchanged);
        isSaved = false;
      }
      return true;
    } catch (IOException failed) {
      unsynced.forEach(files::remove);
      return false;
    } finally {
      unsynced.clear();
    }
  }

  void saveIfDue() {
    if (unsavedBytes > Math.max(UNSAVED_BYTES_MAX, tree.count() * BYTES_PER_FILE / 4)) {
      save();
    }
  }

  /** A failure is ignored, as it only costs the time to read files again. */
  void save() {
    if (isSaved) {
      return;
    }
    Path draft = file.resolveSibling(file.getFileName() + ".new");
    try {
      write(draft);
      Disk.rename(draft, file);
      isSaved = true;
      unsavedBytes = 0;
    } catch (IOException unwritable) {
      boolean _ = draft.toFile().delete();
    }
  }

  private void write(Path to) throws IOException {
    CRC32 sum = new CRC32();
    try (DataOutputStream out =
        new DataOutputStream(
            new CheckedOutputStream(new BufferedOutputStream(Files.newOutputStream(to)), sum))) {
      byte[] encoded = tree.toBytes();
      out.writeInt(MAGIC);
      out.writeLong(advancedFromNanos);
      out.writeInt(encoded.length);
      out.write(encoded);
      for (Entry entry : tree.entries()) {
        Known known = files.get(entry.path());
        if (known == null
            || !known.isPlaced()
            || unsynced.contains(entry.path())
            || !known.entry().equals(entry)) {
          out.writeBoolean(false);
          continue;
        }
        out.writeBoolean(true);
        out.writeInt(known.stamp().mode());
        out.writeLong(known.stamp().modified());
        out.writeLong(known.stamp().changed());
        out.writeLong(known.stamp().inode());
        out.writeInt(known.stamp().links());
      }
      out.writeLong(sum.getValue());
    }
  }

  private boolean read() throws IOException {
    CRC32 sum = new CRC32();
    try (DataInputStream in =
        new DataInputStream(
            new CheckedInputStream(new BufferedInputStream(Files.newInputStream(file)), sum))) {
      if (in.readInt() != MAGIC) {
        return false;
      }
      advancedFromNanos = in.readLong();
      tree = Tree.parse(in.readNBytes(in.readInt()));
      for (Entry entry : tree.entries()) {
        if (in.readBoolean()) {
          FileStamp stamp =
              new FileStamp(
                  in.readInt(),
                  entry.size(),
                  in.readLong(),
                  in.readLong(),
                  in.readLong(),
                  in.readInt());
          put(new Known(entry, stamp, true));
        }
      }
      return sum.getValue() == in.readLong();
    }
  }
}
