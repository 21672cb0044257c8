package io.grapevine.work.runner;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.grapevine.os.OperatingSystem;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Platform threads for work that may compute for long. Everything else runs on virtual threads,
 * which share one platform thread per processor: a few of them that compute would stop the peer.
 * These threads have a lower priority where the operating system allows it.
 */
final class HandlerThreads {
  private static final Logger LOG = LoggerFactory.getLogger(HandlerThreads.class);

  /** A thread with this nice value gets a tenth of the time of a normal one. */
  private static final int NICE = 10;

  private static final int PRIO_PROCESS = 0;

  private HandlerThreads() {}

  /** One thread per task. The caller limits the number of tasks. */
  static Executor unbounded(String name) {
    return Executors.newCachedThreadPool(factory(name));
  }

  /** One thread per processor; further tasks wait. */
  static ThreadPoolExecutor perProcessor(String name) {
    int processors = Runtime.getRuntime().availableProcessors();
    var pool = (ThreadPoolExecutor) Executors.newFixedThreadPool(processors, factory(name));
    pool.setKeepAliveTime(1, TimeUnit.MINUTES);
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  private static ThreadFactory factory(String name) {
    return task ->
        Thread.ofPlatform()
            .daemon()
            .name(name)
            .inheritInheritableThreadLocals(false)
            .unstarted(
                () -> {
                  lowerPriority();
                  task.run();
                });
  }

  /**
   * Sets the nice value of the current thread on Linux, where the JVM ignores Java thread
   * priorities.
   */
  @SuppressWarnings("restricted") // the manifest allows native access
  private static void lowerPriority() {
    if (!OperatingSystem.LINUX.isCurrent()) {
      return;
    }
    try {
      Linker linker = Linker.nativeLinker();
      MethodHandle setPriority =
          linker.downcallHandle(
              linker.defaultLookup().findOrThrow("setpriority"),
              FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT));
      int ignored = (int) setPriority.invokeExact(PRIO_PROCESS, 0, NICE);
    } catch (Throwable unsupported) {
      LOG.debug("Threads that compute keep their usual priority", unsupported);
    }
  }
}
