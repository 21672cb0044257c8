package io.grapevine.os;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.Optional;
import java.util.Set;

/** The functions of the C library that make commands cheaper to run, and that the JDK lacks. */
final class Libc {
  private final MethodHandle pipe = function("pipe", ADDRESS);
  private final MethodHandle close = function("close", JAVA_INT);
  private final MethodHandle getsid = function("getsid", JAVA_INT);

  /** The two file descriptors of a pipe, which {@link #close(Pipe)} closes. */
  record Pipe(int readEnd, int writeEnd) {}

  private Libc() {}

  /** Returns empty if native access is not enabled, or if the functions cannot be linked. */
  static Optional<Libc> link() {
    try {
      return Libc.class.getModule().isNativeAccessEnabled()
          ? Optional.of(new Libc())
          : Optional.empty();
    } catch (RuntimeException | LinkageError _) {
      return Optional.empty();
    }
  }

  /** Creates a pipe, as pipe(2) does. The JDK does not let its child processes inherit it. */
  Pipe pipe() throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment ends = arena.allocate(JAVA_INT, 2);
      if (call(pipe, ends) != 0) {
        throw new IOException("a pipe cannot be created. Check the limit on open files");
      }
      return new Pipe(ends.getAtIndex(JAVA_INT, 0), ends.getAtIndex(JAVA_INT, 1));
    }
  }

  void close(Pipe ends) {
    var _ = call(close, ends.readEnd());
    var _ = call(close, ends.writeEnd());
  }

  /** Whether getsid(2) reports another session for a process. This is false if the call fails. */
  boolean isInOtherSession(int pid, Set<Long> sessions) {
    int found = call(getsid, pid);
    return found >= 0 && !sessions.contains((long) found);
  }

  @SuppressWarnings("restricted") // link() checks that native access is enabled
  private static MethodHandle function(String name, MemoryLayout parameter) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(JAVA_INT, parameter));
  }

  private static int call(MethodHandle function, Object argument) {
    try {
      return (int) function.invoke(argument);
    } catch (Throwable failed) {
      throw new IllegalStateException("a call of the C library failed", failed);
    }
  }
}
