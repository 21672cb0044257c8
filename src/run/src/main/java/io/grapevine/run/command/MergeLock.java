package io.grapevine.run.command;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the merges of one run apart, and none of its snapshots from following its result. It is not
 * the lock of the record, since a signal or the end of the run must not wait for a download.
 */
record MergeLock(RunRecord run) {
  /** Closing any descriptor of a file drops the lock that this process has on it. */
  private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

  /** Waits for the lock. Any thread may call it. */
  Closeable acquire() throws IOException {
    Path file = run.file("merge.lock");
    while (true) {
      if (HELD.add(file)) {
        Closeable lock = null;
        try {
          lock = RunRecord.tryLock(file);
        } finally {
          if (lock == null) {
            HELD.remove(file);
          }
        }
        if (lock != null) {
          return releasing(lock, file);
        }
      }
      RunFollower.pause(50);
    }
  }

  private static Closeable releasing(Closeable lock, Path file) {
    return () -> {
      try {
        lock.close();
      } finally {
        HELD.remove(file);
      }
    };
  }

  /**
   * Notes that files of a job come early. The caller has the lock.
   *
   * @return false if it is too late for that
   */
  boolean beginEarly(String job) throws IOException {
    if (!hasBegun(job) && Files.notExists(run.file("ended-" + job))) {
      Files.write(run.file("early-" + job), new byte[0]);
    }
    return isOngoing(job);
  }

  /** Notes that the result of a job is being merged. The caller has the lock. */
  void endEarly(String job) throws IOException {
    Files.write(run.file("ended-" + job), new byte[0]);
  }

  /** Whether files of the job may have come early. */
  boolean hasBegun(String job) {
    return Files.exists(run.file("early-" + job));
  }

  /** Whether files of the job may have come early, and its result has not followed. */
  boolean isOngoing(String job) {
    return hasBegun(job) && Files.notExists(run.file("ended-" + job));
  }
}
