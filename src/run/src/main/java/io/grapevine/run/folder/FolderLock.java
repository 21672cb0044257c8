package io.grapevine.run.folder;

import java.io.Closeable;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/** Lets one merge or undo of this process at a time write into a folder. It is not reentrant. */
public final class FolderLock {
  private static final Set<Path> LOCKED = new HashSet<>();

  private FolderLock() {}

  /** Waits until no folder at, above or below this real path is locked, and locks it. */
  public static synchronized Closeable acquire(Path root) throws InterruptedIOException {
    try {
      while (LOCKED.stream().anyMatch(it -> it.startsWith(root) || root.startsWith(it))) {
        FolderLock.class.wait();
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The peer is stopping.");
    }
    LOCKED.add(root);
    return () -> release(root);
  }

  private static synchronized void release(Path root) {
    LOCKED.remove(root);
    FolderLock.class.notifyAll();
  }
}
