package io.grapevine.run.system;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.os.OperatingSystem;
import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Calls of the C library for which Java has no API. The constants are those of x86-64 and Arm. */
@SuppressWarnings("restricted") // the manifest of the jar allows native access
public final class Linux {
  public static final boolean IS_X86 = "amd64".equals(System.getProperty("os.arch"));

  /** Whether this machine is one that the class knows. */
  public static final boolean IS_HERE =
      OperatingSystem.LINUX.isCurrent()
          && List.of("amd64", "aarch64").contains(System.getProperty("os.arch"))
          && !"posix".equals(System.getProperty("runner"));

  public static final int RLIMIT_LOCKS = 10;

  private static final int ARGUMENTS = 6;
  private static final int O_CLOEXEC = 0x80000;
  private static final Map<String, MemorySegment> FUNCTIONS = new ConcurrentHashMap<>();

  private Linux() {}

  /** Both processors pass integers and pointers in registers, so one signature fits all calls. */
  private static final class Call {
    static final MethodHandle HANDLE =
        Linker.nativeLinker()
            .downcallHandle(
                FunctionDescriptor.of(
                    JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
                Linker.Option.firstVariadicArg(ARGUMENTS))
            .asSpreader(long[].class, ARGUMENTS);
  }

  /** Calls a function that returns an integer. */
  public static int call(String function, long... arguments) {
    MemorySegment address =
        FUNCTIONS.computeIfAbsent(function, Linker.nativeLinker().defaultLookup()::findOrThrow);
    try {
      return (int) Call.HANDLE.invokeExact(address, Arrays.copyOf(arguments, ARGUMENTS));
    } catch (Throwable impossible) {
      throw new IllegalStateException(function + " cannot be called", impossible);
    }
  }

  /** Calls a function that returns 0 if it succeeds. */
  public static void require(String function, long... arguments) throws IOException {
    if (call(function, arguments) != 0) {
      throw new IOException("the system refused the call " + function);
    }
  }

  /** Returns a file descriptor, or a negative number. */
  public static int open(Path file, int flags) {
    try (Arena memory = Arena.ofConfined()) {
      return call("open", memory.allocateFrom(file.toString()).address(), flags | O_CLOEXEC);
    }
  }

  /** The number that tells the uses of a folder's inode apart; 0 if its file system has none. */
  public static int generation(Path folder) {
    int file = IS_HERE ? open(folder, /* O_NONBLOCK */ 0x800) : -1;
    if (file < 0) {
      return 0;
    }
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment number = memory.allocate(JAVA_LONG);
      call("ioctl", file, /* FS_IOC_GETVERSION */ 0x80087601L, number.address());
      return number.get(JAVA_INT, 0);
    } finally {
      call("close", file);
    }
  }

  /** The user of this process. */
  public static int user() {
    return call("geteuid");
  }

  /** The primary group of this process. */
  public static int group() {
    return call("getegid");
  }

  /** Reads a file of the kernel, also in a thread that is interrupted; empty if it is missing. */
  public static String read(Path file) {
    try (InputStream in = new FileInputStream(file.toFile())) {
      // The kernel's files have no size, and readAllBytes would ask for it in five system calls.
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      byte[] piece = new byte[2048];
      for (int count; (count = in.read(piece)) >= 0; ) {
        all.write(piece, 0, count);
      }
      return all.toString(UTF_8);
    } catch (IOException missing) {
      return "";
    }
  }

  /** Writes to a file of the kernel, and returns whether it has accepted the text. */
  public static boolean write(Path file, String text) {
    try (OutputStream out = new FileOutputStream(file.toFile())) {
      out.write(text.getBytes(UTF_8));
      return true;
    } catch (IOException refused) {
      return false;
    }
  }
}
