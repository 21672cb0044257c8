package io.grapevine.run.console;

import io.grapevine.os.OperatingSystem;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports writes to the files of a folder, in their order. All folders of the process share one
 * inotify instance and one thread, since a user has only 128 instances by default.
 */
final class FolderEvents {
  private static final Logger LOG = LoggerFactory.getLogger(FolderEvents.class);

  /** Stands for any file, after events were lost. */
  static final String UNKNOWN = "";

  private static final long POLL_NANOS = 20_000_000;

  private static final Map<WatchKey, Consumer<String>> LISTENERS = new HashMap<>();
  private static @Nullable WatchService service;

  private FolderEvents() {}

  /**
   * Calls a listener with the name of each file that was written, until the result is closed. A
   * folder has one listener at a time. If the system has no inotify or no watch left, this polls
   * instead.
   */
  static synchronized Closeable watch(Path folder, Consumer<String> listener) {
    if (!OperatingSystem.LINUX.isCurrent()) {
      // Java's WatchService looks only every few seconds on macOS.
      return Thread.ofVirtual().start(() -> poll(listener))::interrupt;
    }
    try {
      if (service == null) {
        WatchService created = FileSystems.getDefault().newWatchService();
        Thread.ofPlatform().daemon().name("grapevine-console").start(() -> dispatch(created));
        service = created;
      }
      WatchKey key = folder.register(service, StandardWatchEventKinds.ENTRY_MODIFY);
      LISTENERS.put(key, listener);
      return () -> cancel(key, listener);
    } catch (IOException exhausted) {
      LOG.warn("The output of a run is polled, since inotify fails: {}", exhausted.getMessage());
      return Thread.ofVirtual().start(() -> poll(listener))::interrupt;
    }
  }

  private static synchronized void cancel(WatchKey key, Consumer<String> listener) {
    if (LISTENERS.remove(key, listener)) {
      key.cancel();
    }
  }

  private static synchronized Consumer<String> listenerOf(WatchKey key) {
    return LISTENERS.getOrDefault(key, _ -> {});
  }

  private static void dispatch(WatchService events) {
    try {
      while (true) {
        WatchKey key = events.take();
        Consumer<String> listener = listenerOf(key);
        for (WatchEvent<?> event : key.pollEvents()) {
          listener.accept(event.context() instanceof Path file ? file.toString() : UNKNOWN);
        }
        key.reset();
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  private static void poll(Consumer<String> listener) {
    while (!Thread.currentThread().isInterrupted()) {
      listener.accept(UNKNOWN);
      LockSupport.parkNanos(POLL_NANOS);
    }
  }
}
