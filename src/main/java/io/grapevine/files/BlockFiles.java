package io.grapevine.files;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import io.grapevine.job.BlobId;
import io.grapevine.job.Digest;
import io.grapevine.limits.BoundedMap;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The files of a {@link BlockStore}, and which of them can be trusted. Safe for use by many
 * threads.
 *
 * <p>A block is written as {@code ab/abcd….new}, and is renamed to {@code ab/abcd…} when it has
 * been synced. So a loss of power can damage only a new file. Such a file counts if this process
 * has written it, or once its digest has been checked. The renaming needs no sync of its own: if it
 * is lost, the block is found under its first name.
 */
final class BlockFiles {
  private static final System.Logger LOG = System.getLogger(BlockStore.class.getName());

  /** A new block that was forgotten is only checked once more. */
  private static final int TRUSTED_MAX = 16_384;

  private final Path folder;
  private final InstantSource clock;
  private final Map<Digest, Boolean> trusted =
      Collections.synchronizedMap(new BoundedMap<>(TRUSTED_MAX));

  BlockFiles(Path folder, InstantSource clock) {
    this.folder = folder;
    this.clock = clock;
  }

  /** The name of a block that has been synced. */
  File synced(Digest digest) {
    return new File(new File(folder.toFile(), digest.hex().substring(0, 2)), digest.hex());
  }

  private File unsynced(Digest digest) {
    return new File(synced(digest) + ".new");
  }

  /** Sets the time of a block's last use, and returns whether it has a file. */
  boolean touch(Digest digest, long millis) {
    // The file may be renamed between the first two calls.
    return synced(digest).setLastModified(millis)
        || unsynced(digest).setLastModified(millis)
        || synced(digest).setLastModified(millis);
  }

  /** Whether a block is here. It reads only a file that a loss of power may have damaged. */
  boolean has(BlobId block) {
    Digest digest = block.digest();
    File file = trusted.containsKey(digest) ? unsynced(digest) : synced(digest);
    return (file.setLastModified(clock.millis()) && file.length() == block.size())
        || isIntact(block);
  }

  /** Whether a block is here and has its digest. A damaged one is removed. */
  boolean isIntact(BlobId block) {
    try (FileInputStream in = open(block.digest())) {
      MessageDigest hash = Digest.sha256(block.size());
      long size = 0;
      try {
        byte[] buffer = new byte[Math.clamp(block.size(), 512, 64 << 10)];
        for (int count = in.read(buffer); count > 0; count = in.read(buffer)) {
          hash.update(buffer, 0, count);
          size += count;
        }
      } catch (IOException unreadable) {
        throw removeDamaged(block.digest(), String.valueOf(unreadable.getMessage()));
      }
      require(block.digest(), Digest.ofDigest(hash.digest()));
      return size == block.size();
    } catch (IOException absent) {
      return false;
    }
  }

  /**
   * Reads and checks a block.
   *
   * @throws NoSuchFileException if it is not here, or if it was damaged and has been removed
   */
  byte[] read(Digest digest) throws IOException {
    byte[] block;
    try (FileInputStream in = open(digest)) {
      try {
        block = in.readAllBytes();
      } catch (IOException unreadable) {
        throw removeDamaged(digest, String.valueOf(unreadable.getMessage()));
      }
    }
    require(digest, Digest.of(block));
    return block;
  }

  private void require(Digest expected, Digest found) throws NoSuchFileException {
    if (!found.equals(expected)) {
      throw removeDamaged(expected, "its content has changed");
    }
    if (!synced(expected).exists()) {
      trusted.put(expected, true);
    }
  }

  private NoSuchFileException removeDamaged(Digest digest, String reason) {
    LOG.log(
        System.Logger.Level.WARNING,
        "The block {0} is damaged on the disk ({1}). It is removed, so that it is fetched again.",
        synced(digest),
        reason);
    var _ = synced(digest).delete();
    removeUnsynced(digest);
    return new NoSuchFileException(digest.hex(), null, "the block was damaged on the disk");
  }

  private void removeUnsynced(Digest digest) {
    trusted.remove(digest);
    var _ = unsynced(digest).delete();
  }

  /**
   * Opens a block without a check.
   *
   * @throws NoSuchFileException if it is not here
   */
  FileInputStream open(Digest digest) throws IOException {
    for (File file : List.of(synced(digest), unsynced(digest), synced(digest))) {
      try {
        if (file.setLastModified(clock.millis())) {
          return new FileInputStream(file);
        }
      } catch (FileNotFoundException failed) {
        if (file.exists()) {
          throw DiskException.of(folder, failed);
        }
      }
    }
    throw new NoSuchFileException(digest.hex(), null, "this peer does not have the block");
  }

  /**
   * Makes a file the block with its digest, unless there is an intact one. That is never replaced,
   * since it may have been synced.
   *
   * @param isCached whether the block is never synced, and is checked before each use
   * @return whether the file was moved
   */
  boolean add(BlobId block, File file, boolean isCached) throws IOException {
    Digest digest = block.digest();
    if (isIntact(block)) {
      return false;
    }
    File target = isCached ? synced(digest) : unsynced(digest);
    var _ = target.getParentFile().mkdir();
    var _ = file.setLastModified(clock.millis());
    synchronized (this) {
      if (target.exists() && trusted.containsKey(digest)) {
        return false;
      }
      Files.move(file.toPath(), target.toPath(), ATOMIC_MOVE);
      if (!isCached) {
        trusted.put(digest, true);
      }
    }
    return true;
  }

  /**
   * Syncs those of the blocks that are new, together with other files. If the disk fails, the new
   * blocks are removed, since nothing tells which of them it has.
   */
  void sync(Stream<BlobId> blocks, Collection<Path> others) throws IOException {
    List<BlobId> fresh = blocks.filter(this::isNew).toList();
    while (true) {
      try {
        Disk.sync(paths(fresh, others));
        break;
      } catch (InterruptedIOException interrupted) {
        throw interrupted;
      } catch (IOException failed) {
        List<BlobId> rest = fresh.stream().filter(this::isNew).toList();
        // A file that is gone has been synced and renamed by another thread.
        if (!(failed instanceof NoSuchFileException) || rest.size() == fresh.size()) {
          fresh.forEach(block -> removeUnsynced(block.digest()));
          throw DiskException.of(folder, failed);
        }
        fresh = rest;
      }
    }
    for (BlobId block : fresh) {
      var _ = unsynced(block.digest()).renameTo(synced(block.digest()));
      trusted.remove(block.digest());
    }
  }

  private boolean isNew(BlobId block) {
    Digest digest = block.digest();
    if (!unsynced(digest).exists()) {
      return false;
    }
    if (synced(digest).exists()) {
      // Two threads wrote the block at once.
      removeUnsynced(digest);
      return false;
    }
    return has(block);
  }

  private List<Path> paths(List<BlobId> blocks, Collection<Path> others) {
    List<Path> paths = new ArrayList<>(others);
    for (BlobId block : blocks) {
      Path file = unsynced(block.digest()).toPath();
      paths.add(file);
      paths.add(Disk.parent(file));
    }
    if (!paths.isEmpty()) {
      paths.add(folder);
      paths.add(Disk.parent(folder));
    }
    return paths;
  }
}
