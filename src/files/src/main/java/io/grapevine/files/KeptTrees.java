package io.grapevine.files;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.peer.PeerId;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The trees that a store keeps across a restart. Each has a marker file, its mark, whose mtime is
 * the expiry time. The file lists the peers that may read the tree, and the peer that it came from.
 * Safe for use by many threads.
 */
final class KeptTrees {
  private static final String SOURCE = "from ";

  private final Path folder;
  private final InstantSource clock;

  /**
   * Writers of marks take the shared lock. A sweep takes the exclusive one, because it deletes
   * temporary files and expired marks.
   */
  private final ReadWriteLock writing = new ReentrantReadWriteLock();

  KeptTrees(Path folder, InstantSource clock) {
    this.folder = folder;
    this.clock = clock;
  }

  /** Writes the marks of trees, and fsyncs them unless they have already expired. */
  void mark(Collection<BlobId> trees, Instant until, List<String> readers, @Nullable PeerId source)
      throws IOException {
    boolean isKept = until.isAfter(clock.instant());
    List<String> lines = new ArrayList<>(readers);
    if (source != null) {
      lines.add(SOURCE + source);
    }
    Disk.createDirectories(folder);
    List<Path> written = new ArrayList<>(List.of(folder));
    writing.readLock().lock();
    try {
      for (BlobId tree : trees) {
        Path draft = Files.write(folder.resolve("draft-" + UUID.randomUUID()), lines);
        Files.setLastModifiedTime(draft, FileTime.from(until));
        if (isKept && isKept(tree)) {
          Disk.sync(draft); // One of the two marks must survive a power loss.
        }
        Disk.rename(draft, mark(tree));
        written.add(mark(tree));
      }
    } finally {
      writing.readLock().unlock();
    }
    if (isKept) {
      BulkSync.sync(written);
    }
  }

  boolean isKept(BlobId tree) {
    return mark(tree).toFile().lastModified() >= clock.millis();
  }

  boolean mayRead(BlobId tree, String reader) {
    return lines(tree).contains(reader);
  }

  Optional<PeerId> source(BlobId tree) {
    return lines(tree).stream()
        .filter(line -> line.startsWith(SOURCE) && isKept(tree))
        .findFirst()
        .flatMap(line -> PeerId.ofText(line.substring(SOURCE.length())));
  }

  /** Lists the kept trees, and deletes the expired marks of trees that have left the store. */
  List<BlobId> sweep(Predicate<BlobId> isStored) throws IOException {
    List<BlobId> kept = new ArrayList<>();
    writing.writeLock().lock();
    try {
      for (File mark : Objects.requireNonNullElse(folder.toFile().listFiles(), new File[0])) {
        BlobId tree = BlobId.ofText(mark.getName()).orElse(null);
        if (tree != null && isKept(tree)) {
          kept.add(tree);
        } else if (tree == null || !isStored.test(tree)) {
          Files.deleteIfExists(mark.toPath());
        }
      }
    } finally {
      writing.writeLock().unlock();
    }
    return kept;
  }

  private Path mark(BlobId tree) {
    return folder.resolve(tree.toString());
  }

  private List<String> lines(BlobId tree) {
    try {
      return Files.readAllLines(mark(tree));
    } catch (IOException removed) {
      return List.of();
    }
  }
}
