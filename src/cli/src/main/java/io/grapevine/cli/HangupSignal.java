package io.grapevine.cli;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import sun.misc.Signal;
import sun.misc.SignalHandler;

/**
 * Handles SIGHUP, even under {@code nohup}. That command makes a process ignore the signal, and the
 * JVM then silently declines to install a handler.
 */
final class HangupSignal {
  private static final MemorySegment SIG_DFL = MemorySegment.NULL;

  private HangupSignal() {}

  static void handle(Runnable action) throws IOException {
    Signal hangup = new Signal("HUP");
    if (SignalHandler.SIG_IGN.equals(Signal.handle(hangup, _ -> action.run()))) {
      stopIgnoring(hangup);
      Signal.handle(hangup, _ -> action.run());
    }
  }

  /** Restores the default action with signal(2). */
  @SuppressWarnings("restricted") // The jar's manifest enables native access.
  private static void stopIgnoring(Signal signal) throws IOException {
    try {
      Linker linker = Linker.nativeLinker();
      var _ =
          linker
              .downcallHandle(
                  linker.defaultLookup().findOrThrow("signal"),
                  FunctionDescriptor.of(ADDRESS, JAVA_INT, ADDRESS))
              .invoke(signal.getNumber(), SIG_DFL);
    } catch (Throwable failed) {
      throw new IOException(
          "This process ignores SIGHUP, so it could not reload. Start it without nohup.", failed);
    }
  }
}
