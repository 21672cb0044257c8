package io.grapevine.os;

import static java.lang.foreign.ValueLayout.JAVA_CHAR;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Calls functions of kernel32.dll by name, as Go's {@code syscall.SyscallN} does. Use it only on
 * Windows.
 *
 * <p>64-bit Windows passes each integer, handle and pointer in a slot of 64 bits, so all functions
 * with the same number of parameters share one downcall handle. A function with a parameter that is
 * a floating-point number or a structure cannot be called this way.
 *
 * <p>An argument is a {@link Number}, a {@link MemorySegment} that the caller keeps alive, or a
 * {@link String}, which is passed as a wide string. The first call starts the foreign linker, which
 * takes about a tenth of a second.
 */
@SuppressWarnings("restricted") // The manifest of the jar allows native access.
public final class Kernel32 {
  private static final SymbolLookup LIBRARY =
      SymbolLookup.libraryLookup("kernel32", Arena.global());
  private static final MemoryLayout CALL_STATE = Linker.Option.captureStateLayout();
  private static final long LAST_ERROR =
      CALL_STATE.byteOffset(MemoryLayout.PathElement.groupElement("GetLastError"));
  private static final Map<Integer, MethodHandle> BY_ARITY = new ConcurrentHashMap<>();

  /**
   * What a function has returned.
   *
   * @param value a handle or a pointer; cast it to {@code int} for a BOOL or a DWORD, whose upper
   *     half is undefined
   * @param lastError the code of {@code GetLastError}, which has a meaning only after a failure
   */
  public record Result(long value, int lastError) {
    /** Whether a function that returns a BOOL has succeeded. */
    public boolean isTrue() {
      return (int) value != 0;
    }
  }

  private Kernel32() {}

  /** Calls a function, and leaves it to the caller to find out whether it has failed. */
  public static Result call(String function, Object... arguments) {
    MemorySegment address = LIBRARY.findOrThrow(function);
    MethodHandle handle = BY_ARITY.computeIfAbsent(arguments.length, Kernel32::link);
    try (Arena arena = Arena.ofConfined()) {
      long[] slots = new long[arguments.length];
      Arrays.setAll(slots, i -> slot(arguments[i], arena));
      MemorySegment state = arena.allocate(CALL_STATE);
      long value = (long) handle.invokeExact(address, state, slots);
      return new Result(value, state.get(JAVA_INT, LAST_ERROR));
    } catch (RuntimeException | Error unchecked) {
      throw unchecked;
    } catch (Throwable impossible) {
      throw new LinkageError("a native function has thrown a checked exception", impossible);
    }
  }

  /**
   * Calls a function that returns a BOOL.
   *
   * @throws IOException with the name of the function and its error code, if it returns FALSE
   */
  public static void require(String function, Object... arguments) throws IOException {
    Result result = call(function, arguments);
    if (!result.isTrue()) {
      throw new IOException(function + " failed with Windows error " + result.lastError());
    }
  }

  /** Reads the wide string at an address that a function has returned. */
  public static String string(long address) {
    MemorySegment text = MemorySegment.ofAddress(address).reinterpret(Long.MAX_VALUE);
    StringBuilder characters = new StringBuilder();
    for (long i = 0; text.getAtIndex(JAVA_CHAR, i) != 0; i++) {
      characters.append(text.getAtIndex(JAVA_CHAR, i));
    }
    return characters.toString();
  }

  private static long slot(Object argument, Arena arena) {
    return switch (argument) {
      case Number number -> number.longValue();
      case MemorySegment memory -> memory.address();
      case String text -> arena.allocateFrom(JAVA_CHAR, (text + '\0').toCharArray()).address();
      default -> throw new IllegalArgumentException("Windows takes no " + argument.getClass());
    };
  }

  private static MethodHandle link(int arity) {
    MemoryLayout[] parameters = new MemoryLayout[arity];
    Arrays.fill(parameters, JAVA_LONG);
    return Linker.nativeLinker()
        .downcallHandle(
            FunctionDescriptor.of(JAVA_LONG, parameters),
            Linker.Option.captureCallState("GetLastError"))
        .asSpreader(long[].class, arity);
  }
}
