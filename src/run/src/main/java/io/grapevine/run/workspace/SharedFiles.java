package io.grapevine.run.workspace;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.Blocks;
import io.grapevine.files.BulkSync;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.FileBlocks;
import io.grapevine.run.folder.FileStamp;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.OpenFolder;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;

/**
 * One read-only copy of each file that a client has sent by {@code --with}. Its workspaces have
 * hard links to them. So a data set is an ordinary directory in each workspace, at every level of
 * the sandbox, and takes its room once however many runs use it. Safe for use by many threads.
 *
 * <p>A command that makes such a file writable can change it for the runs of the same client that
 * are under way. Later runs see that by its change time, which no command can set, and get a new
 * copy. A removed link also sets that time, and it is not stored. So a file is read once more after
 * a workspace has dropped it, and after a restart.
 */
public final class SharedFiles {
  private static final String DRAFT = ".new";

  private final Path folder;
  private final ReentrantLock lock = new ReentrantLock();

  /** By the inode of each file, its change time when its content was last known to be right. */
  private final Map<Long, Long> verified = new ConcurrentHashMap<>();

  /**
   * @param folder is created when it is needed; no command may reach it
   */
  public SharedFiles(Path folder) {
    this.folder = folder;
  }

  static int readOnly(int mode) {
    return (mode & 0555) | 0400;
  }

  /** Whether a file has its mode, size and time. Its content can differ nevertheless. */
  static boolean looksIntact(FileStamp stamp, Entry entry) {
    return stamp.isFile()
        && (stamp.mode() & 07777) == readOnly(entry.mode())
        && stamp.size() == entry.size()
        && stamp.hasTime(entry.modifiedNanos());
  }

  /** Whether this is one of the shared files, and nothing has touched it since it was verified. */
  boolean isVerified(FileStamp stamp) {
    return Objects.equals(verified.get(stamp.inode()), stamp.changed());
  }

  private static String nameOf(Entry entry) {
    String key = "%s %o %s ".formatted(entry.content(), entry.mode(), entry.modifiedNanos());
    return Digest.of((key + entry.path()).getBytes(UTF_8)).hex().substring(0, 32);
  }

  /**
   * Creates the files below a root, which has their folders and in which no command runs. A file
   * that is there already stays if it is right.
   */
  void link(List<Entry> files, Path root, Blocks blocks, WorkingCopy.Room room) throws IOException {
    if (files.isEmpty()) {
      return;
    }
    try {
      lock.lockInterruptibly();
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The wait for the shared files was interrupted.");
    }
    try {
      Files.createDirectories(folder);
      // The files that are here get their links first, so that making room does not remove them.
      List<Entry> missing = new ArrayList<>();
      for (Entry file : files) {
        if (isIntact(file)) {
          link(file, root);
        } else {
          missing.add(file);
        }
      }
      FolderSync.requireRoom(folder, FolderSync.bytesOnDisk(missing, blocks), room);
      write(missing, blocks);
      for (Entry file : missing) {
        link(file, root);
      }
    } finally {
      lock.unlock();
    }
  }

  private boolean isIntact(Entry file) throws IOException {
    FileStamp stamp = FileStamp.of(folder.resolve(nameOf(file)));
    if (stamp == null || !looksIntact(stamp, file)) {
      return false;
    } else if (isVerified(stamp)) {
      return true;
    }
    try (OpenFolder open = OpenFolder.of(folder, "")) {
      Hashed hashed = FileBlocks.hash(open, nameOf(file), stamp.size(), Digest::of);
      return hashed != null && hashed.content().equals(file.content());
    }
  }

  /** For a shared file whose content is right. */
  private void link(Entry file, Path root) throws IOException {
    Path place = root.resolve(FileNames.toPath(file.path()));
    Path original = folder.resolve(nameOf(file));
    if (!Files.exists(place) || !Files.isSameFile(place, original)) {
      Files.deleteIfExists(place);
      Files.createLink(place, original);
    }
    FileStamp stamp = FileStamp.of(original);
    if (stamp != null) {
      verified.put(stamp.inode(), stamp.changed());
    }
  }

  /** A file gets its name only when it is durable. */
  private void write(List<Entry> files, Blocks blocks) throws IOException {
    try (OpenFolder open = OpenFolder.of(folder, "")) {
      FileBlocks.forEachFile(
          files,
          Entry::size,
          file -> {
            String draft = nameOf(file) + DRAFT;
            open.delete(draft);
            try (FileChannel channel = open.create(draft, false)) {
              FileBlocks.write(channel, null, Objects.requireNonNull(file.content()), blocks);
            }
            open.setModified(draft, file.modifiedNanos());
            open.setMode(draft, readOnly(file.mode()));
          });
      BulkSync.sync(files.stream().map(file -> folder.resolve(nameOf(file) + DRAFT)).toList());
      for (Entry file : files) {
        open.move(nameOf(file) + DRAFT, open, nameOf(file));
      }
    }
  }

  /**
   * Deletes the files that no workspace has. It does nothing while another thread adds files.
   *
   * @return the bytes that it has freed
   */
  public long prune() {
    long[] freed = {0};
    if (Files.isDirectory(folder) && lock.tryLock()) {
      try (OpenFolder open = OpenFolder.of(folder, "")) {
        open.forEachName(
            name -> {
              FileStamp stamp = open.stamp(name);
              if (stamp != null && stamp.links() == 1) {
                open.delete(name);
                verified.remove(stamp.inode());
                freed[0] += stamp.size();
              }
            });
      } catch (IOException stuck) {
        // The rest goes the next time.
      } finally {
        lock.unlock();
      }
    }
    return freed[0];
  }
}
