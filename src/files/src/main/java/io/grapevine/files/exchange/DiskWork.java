package io.grapevine.files.exchange;

import io.grapevine.coordination.JobFiles.Listener;
import io.grapevine.files.IoAction;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Waits for the disk during a transfer. */
final class DiskWork {
  private DiskWork() {}

  /**
   * Runs disk work on another thread and keeps reporting progress, so that a slow disk does not
   * cause a lease to expire.
   */
  static void runWithProgress(Listener listener, long totalBytes, IoAction work)
      throws IOException, InterruptedException {
    FutureTask<@Nullable Void> task =
        new FutureTask<>(
            () -> {
              work.run();
              return null;
            });
    Thread.ofPlatform().daemon().name("grapevine-disk").start(task);
    while (true) {
      try {
        task.get(250, TimeUnit.MILLISECONDS);
        return;
      } catch (TimeoutException slow) {
        listener.progressed(totalBytes, totalBytes);
      } catch (ExecutionException failed) {
        throw failed.getCause() instanceof IOException cause ? cause : new IOException(failed);
      }
    }
  }
}
