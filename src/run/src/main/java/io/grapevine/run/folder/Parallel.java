package io.grapevine.run.folder;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Works on files with all processors. The caller only waits, so it can be interrupted even while a
 * system call hangs, as on a FIFO that a command put in the place of a file.
 */
public final class Parallel {
  /** A thread holds a block or two. */
  private static final long HEAP_PER_THREAD = 32 << 20;

  private static final Duration STOP_WAIT = Duration.ofSeconds(2);

  /** Work on one item. */
  @FunctionalInterface
  public interface Task<T> {
    /** Does the work. */
    void run(T item) throws IOException;
  }

  private Parallel() {}

  /**
   * Runs the task for each item, until one fails.
   *
   * @throws IOException the first failure, or an {@link InterruptedIOException}
   */
  public static <T> void forEach(List<T> items, Task<T> task) throws IOException {
    if (items.isEmpty()) {
      return;
    }
    AtomicInteger next = new AtomicInteger();
    AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    Runnable work =
        () -> {
          try {
            for (int i; failure.get() == null && (i = next.getAndIncrement()) < items.size(); ) {
              task.run(items.get(i));
            }
          } catch (IOException | RuntimeException | Error failed) {
            failure.compareAndSet(null, failed);
          }
        };
    Runtime runtime = Runtime.getRuntime();
    int count = Math.clamp(runtime.maxMemory() / HEAP_PER_THREAD, 1, runtime.availableProcessors());
    List<Thread> threads = new ArrayList<>();
    while (threads.size() < Math.min(count, items.size())) {
      threads.add(Thread.ofPlatform().daemon().name("grapevine-files").start(work));
    }
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException interrupted) {
        failure.set(new InterruptedIOException("The work on the files was interrupted."));
        stop(threads);
        break;
      }
    }
    // A switch over types would generate a class at the start of each command.
    Throwable failed = failure.get();
    if (failed instanceof IOException checked) {
      throw checked;
    } else if (failed instanceof RuntimeException unchecked) {
      throw unchecked;
    } else if (failed instanceof Error error) {
      throw error;
    }
  }

  /** Runs one task for all items together, unless there are none. It is as interruptible. */
  public static <T> void forAll(List<T> items, Task<List<T>> task) throws IOException {
    if (!items.isEmpty()) {
      forEach(List.of(items), task);
    }
  }

  private static void stop(List<Thread> threads) {
    threads.forEach(Thread::interrupt);
    try {
      for (Thread thread : threads) {
        if (!thread.join(STOP_WAIT)) {
          break;
        }
      }
    } catch (InterruptedException again) {
      // The caller is in a hurry. The threads end by themselves.
    }
    Thread.currentThread().interrupt();
  }

  /** Ends a loop that makes no call which an interrupt would end. */
  public static void checkInterrupt() throws InterruptedIOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException();
    }
  }
}
