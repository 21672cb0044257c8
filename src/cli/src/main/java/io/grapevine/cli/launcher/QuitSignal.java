package io.grapevine.cli.launcher;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.grapevine.cli.client.Terminal;
import java.io.Closeable;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/**
 * Takes SIGQUIT (Ctrl+\) away from the JVM, which answers it with a thread dump and lets no Java
 * code handle it. The signal then ends this process, unless a command {@linkplain #handle handles}
 * it.
 *
 * <p>It is not safe to call Java from a native signal handler. So the handler is {@code getpid},
 * which has no effect, and it is installed with {@code sysv_signal}, after which the kernel resets
 * it to the default on delivery. A thread installs it again and again: if the call returns the
 * default as the previous handler, a signal has come. Only glibc has that function, and elsewhere
 * the thread dump stays.
 *
 * <p>The first native call starts the foreign linker, which takes a tenth of a second of processor
 * time. So it is made only where a person can press the key: in a process that has a controlling
 * terminal, and has lasted for a second. Until then the signal gives a thread dump on stderr.
 */
public final class QuitSignal {
  private static final int SIGQUIT = 3;
  private static final long SIG_DFL = 0;

  private static final long DELAY_MILLIS = 1000;

  private static final long POLL_MILLIS = 50;

  private static final AtomicReference<Runnable> ACTION =
      new AtomicReference<>(() -> System.exit(128 + SIGQUIT));

  private QuitSignal() {}

  /** Begins to watch for the signal. It is not for a peer, whose operator wants the thread dump. */
  public static void watch() {
    watch(Terminal::isOpen);
  }

  static void watch(BooleanSupplier hasTerminal) {
    if (QuitSignal.class.getModule().isNativeAccessEnabled()) {
      Thread.ofPlatform().daemon().name("quit-signal").start(() -> poll(hasTerminal));
    }
  }

  /**
   * Runs an action for each signal, in place of the exit.
   *
   * @return restores the earlier action
   */
  public static Closeable handle(Runnable action) {
    Runnable earlier = ACTION.getAndSet(action);
    return () -> ACTION.set(earlier);
  }

  @SuppressWarnings("restricted") // the manifest of the jar allows native access
  private static void poll(BooleanSupplier hasTerminal) {
    try {
      Thread.sleep(DELAY_MILLIS);
      if (!hasTerminal.getAsBoolean()) {
        return;
      }
      Linker linker = Linker.nativeLinker();
      Optional<MemorySegment> function = linker.defaultLookup().find("sysv_signal");
      if (function.isEmpty()) {
        return;
      }
      MethodHandle install =
          linker.downcallHandle(
              function.get(), FunctionDescriptor.of(JAVA_LONG, JAVA_INT, JAVA_LONG));
      long handler = linker.defaultLookup().findOrThrow("getpid").address();
      long _ = (long) install.invokeExact(SIGQUIT, handler);
      while (true) {
        Thread.sleep(POLL_MILLIS);
        if ((long) install.invokeExact(SIGQUIT, handler) == SIG_DFL) {
          Thread.ofPlatform().daemon().name("quit").start(ACTION.get());
        }
      }
    } catch (Throwable unsupported) {
      // The JVM keeps the signal on a system without a native linker.
    }
  }
}
