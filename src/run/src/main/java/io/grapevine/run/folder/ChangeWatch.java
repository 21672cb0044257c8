package io.grapevine.run.folder;

import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/** Port: tells which entries of a folder may have changed, without a look at the others. */
public interface ChangeWatch extends AutoCloseable {
  /** Opens watches. */
  @FunctionalInterface
  interface Source {
    /** For a system without change notification. */
    Source NONE = (_, _) -> Optional.empty();

    /** Returns a watch for a folder with so many entries; empty if a walk has to do. */
    Optional<ChangeWatch> open(Path root, int entries);
  }

  /**
   * Watches a file until it first changes, or the names in a folder. A file counts as changed by
   * whichever name it is reached, and also when it is written through a memory mapping.
   *
   * @param path relative to the root, which is the empty path
   * @return false if that is not possible; the watch is of no use then
   */
  boolean add(String path, boolean isFolder);

  /**
   * Returns the paths at or below which something has happened since the last call. It is complete
   * for all processes that have ended. If events were lost, it has the empty path.
   */
  Set<String> drain();

  @Override
  void close();
}
