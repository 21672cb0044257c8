package io.grapevine.run.worker;

import io.grapevine.files.Blocks;
import io.grapevine.files.Tree;
import io.grapevine.job.BlobId;
import io.grapevine.job.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.folder.Folder;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The folders of runs, which stay for later runs of the same requester: working folders, read-only
 * trees that runs share, and a home for caches. A folder is named by its path below the root. Safe
 * for use by many threads.
 */
final class WorkFolders {
  private static final Logger LOG = LoggerFactory.getLogger(WorkFolders.class);
  private static final String HOME = "home";
  private static final Duration IDLE_MAX = Duration.ofDays(1);
  private static final Duration HOME_IDLE_MAX = Duration.ofDays(30);

  private final Path root;
  private final RunDisk disk;
  private final ReentrantLock trimming = new ReentrantLock();
  private final Map<String, Use> used = new HashMap<>();

  private static final class Use {
    final ReentrantLock writing = new ReentrantLock();
    int count;
  }

  WorkFolders(Path root, RunDisk disk) {
    this.root = root;
    this.disk = disk;
  }

  /** Short, since the path of a socket in {@code TMPDIR} has at most 107 bytes. */
  static String nameOf(PeerId requester) {
    return Digest.of(requester.toBytes()).hex().substring(0, 16);
  }

  /**
   * Takes the folders for a run.
   *
   * @return a working folder that no other run has, the home, and a folder for each tree
   */
  synchronized List<String> take(PeerId requester, List<BlobId> shared) {
    String prefix = nameOf(requester) + "/";
    int number = 1;
    while (used.containsKey(prefix + number)) {
      number++;
    }
    List<String> names = new ArrayList<>(List.of(prefix + number, prefix + HOME));
    shared.forEach(tree -> names.add(prefix + tree.digest().hex().substring(0, 32)));
    adopt(names);
    return names;
  }

  /** Takes those of a command that began before this process. */
  synchronized void adopt(List<String> names) {
    names.forEach(name -> used.computeIfAbsent(name, _ -> new Use()).count++);
  }

  synchronized void release(List<String> names) {
    for (String name : names) {
      boolean _ = root.resolve(name).toFile().setLastModified(System.currentTimeMillis());
      used.computeIfPresent(name, (_, use) -> --use.count == 0 ? null : use);
    }
  }

  /** What a command sees of a folder. It has no right to the level above, which has the index. */
  Path content(String name) {
    return root.resolve(name).resolve("files");
  }

  /** The temporary files beside a working folder. */
  Path temporary(String name) {
    return root.resolve(name).resolve("tmp");
  }

  Folder folder(String name) {
    return new Folder(content(name), root.resolve(name).resolve("index"));
  }

  /** Makes a folder that is taken equal to a tree. */
  void sync(String name, Tree tree, Blocks blocks) throws IOException, InterruptedException {
    ReentrantLock writing;
    synchronized (this) {
      writing = Objects.requireNonNull(used.get(name)).writing;
    }
    writing.lockInterruptibly();
    try {
      if (!disk.hasRoomFor(tree.size())) {
        trim(true);
      }
      Files.createDirectories(content(name));
      folder(name).sync(tree, blocks);
    } finally {
      writing.unlock();
    }
  }

  RunDisk disk() {
    return disk;
  }

  /**
   * Removes folders that no run has used for a day, and homes after 30 days. One thread does so at
   * a time, so that the room is free when this returns.
   *
   * @param isUrgent to remove all that are not in use
   * @return whether it has removed any
   */
  boolean trim(boolean isUrgent) {
    boolean hasRemoved = false;
    trimming.lock();
    try {
      for (File requester :
          list(root).stream().filter(it -> it.getName().matches("\\p{XDigit}+")).toList()) {
        for (File folder : list(requester.toPath())) {
          Duration idle = Duration.ofMillis(System.currentTimeMillis() - folder.lastModified());
          Duration most = folder.getName().equals(HOME) ? HOME_IDLE_MAX : IDLE_MAX;
          if (isUrgent || idle.compareTo(most) > 0) {
            hasRemoved |= remove(requester.getName(), folder);
          }
        }
      }
    } finally {
      trimming.unlock();
    }
    return hasRemoved;
  }

  /** Renames it first, so that the lock is not held while it is deleted. */
  private boolean remove(String requester, File folder) {
    File removed = new File(folder.getParentFile(), "removed-" + UUID.randomUUID());
    synchronized (this) {
      if (used.containsKey(requester + "/" + folder.getName())) {
        return false;
      }
      // A full disk may have no room even for the new name.
      if (!folder.renameTo(removed)) {
        delete(folder.toPath());
        return !folder.exists();
      }
    }
    delete(removed.toPath());
    return !removed.exists();
  }

  static List<File> list(Path folder) {
    return List.of(Objects.requireNonNullElse(folder.toFile().listFiles(), new File[0]));
  }

  /** Deletes a folder of any depth and with any permissions. */
  static void delete(Path folder) {
    try {
      try {
        new Folder(folder, null).delete();
      } catch (IOException changed) {
        // The count of a short command's input may be written just now.
        new Folder(folder, null).delete();
      }
    } catch (IOException stuck) {
      LOG.warn("{} cannot be removed. Delete it by hand.", folder);
    }
  }
}
