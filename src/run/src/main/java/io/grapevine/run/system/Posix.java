package io.grapevine.run.system;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.grapevine.files.FileNames;
import io.grapevine.os.OperatingSystem;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Calls of the C library that POSIX defines. None of them is variadic, since macOS on Arm passes
 * such arguments on the stack. The few constants that differ between macOS and Linux are here.
 */
@SuppressWarnings("restricted") // the manifest of the jar allows native access
public final class Posix {
  /** The error of a start whose arguments and variables are too long. */
  public static final int E2BIG = 7;

  private static final boolean IS_MAC = OperatingSystem.MACOS.isCurrent();

  private static final int O_RDONLY = 0;
  private static final int O_WRONLY = 1;
  private static final int O_RDWR = 2;
  private static final int O_NOCTTY = IS_MAC ? 0x20000 : 0x100;
  private static final int POLLOUT = 4;

  private static final int POSIX_SPAWN_SETSIGDEF = 0x4;
  private static final int POSIX_SPAWN_SETSIGMASK = 0x8;
  private static final int POSIX_SPAWN_SETSID = IS_MAC ? 0x400 : 0x80;

  /** POSIX has no way to keep the other files from a child. This is that of macOS. */
  private static final int POSIX_SPAWN_CLOEXEC_DEFAULT = IS_MAC ? 0x4000 : 0;

  /** This is that of glibc 2.34. */
  private static final String CLOSE_FROM = "posix_spawn_file_actions_addclosefrom_np";

  /** More than any opaque type of these calls takes. */
  private static final int OPAQUE_BYTES = 512;

  /** A FIFO that is ready for writing takes this much without blocking, on every system. */
  private static final int PIPE_BUF = 512;

  private static final int ARGUMENTS = 6;
  private static final SymbolLookup LIBRARY = Linker.nativeLinker().defaultLookup();
  private static final Map<String, MemorySegment> FUNCTIONS = new ConcurrentHashMap<>();

  /** Processors of 64 bits pass integers and pointers in registers, so one signature fits all. */
  private static final MethodHandle HANDLE =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.of(
                  JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG))
          .asSpreader(long[].class, ARGUMENTS);

  /** The master of a pseudo-terminal, which the caller must close, and the path of its slave. */
  public record Master(int descriptor, Path slave) {}

  private Posix() {}

  /** Calls a function that returns an integer. */
  public static int call(String function, long... arguments) {
    return (int) callForPointer(function, arguments);
  }

  private static long callForPointer(String function, long... arguments) {
    MemorySegment address = FUNCTIONS.computeIfAbsent(function, LIBRARY::findOrThrow);
    try {
      return (long) HANDLE.invokeExact(address, Arrays.copyOf(arguments, ARGUMENTS));
    } catch (Throwable impossible) {
      throw new IllegalStateException(function + " cannot be called", impossible);
    }
  }

  private static void require(String function, long... arguments) throws IOException {
    if (call(function, arguments) != 0) {
      throw new IOException("the system refused the call " + function);
    }
  }

  /** Creates a FIFO in place of any file of that name. */
  public static Path createFifo(Path fifo) throws IOException {
    Files.deleteIfExists(fifo);
    try (Arena memory = Arena.ofConfined()) {
      require("mkfifo", text(fifo, memory), 0600);
    }
    return fifo;
  }

  /**
   * Writes as much to a FIFO as it takes without blocking. One thread may do so at a time.
   *
   * @param millis how long to wait for room at first
   * @return the number of bytes that it took
   */
  public static int offer(Path fifo, byte[] bytes, int offset, int length, int millis) {
    try (Arena memory = Arena.ofConfined()) {
      // Unlike open, fopen is not variadic. It does not wait for a reader, since it is one itself.
      long stream = callForPointer("fopen", text(fifo, memory), text("r+", memory));
      if (stream == 0) {
        return 0;
      }
      int file = call("fileno", stream);
      MemorySegment request = memory.allocate(8, 4);
      request.set(JAVA_INT, 0, file);
      request.set(JAVA_SHORT, 4, (short) POLLOUT);
      long data =
          memory
              .allocateFrom(JAVA_BYTE, Arrays.copyOfRange(bytes, offset, offset + length))
              .address();
      int done = 0;
      for (int wait = millis;
          call("poll", request.address(), 1, wait) > 0 && done < length;
          wait = 0) {
        int count = call("write", file, data + done, Math.min(PIPE_BUF, length - done));
        if (count <= 0) {
          break;
        }
        done += count;
      }
      call("fclose", stream);
      return done;
    }
  }

  /** Creates a pseudo-terminal. It is synchronized, since {@code ptsname} has one buffer. */
  public static synchronized Master createTerminal() throws IOException {
    int master = call("posix_openpt", O_RDWR | O_NOCTTY);
    boolean isOpen = master >= 0 && call("grantpt", master) == 0 && call("unlockpt", master) == 0;
    long slave = isOpen ? callForPointer("ptsname", master) : 0;
    if (slave == 0) {
      call("close", master);
      throw new IOException("the system has no pseudo-terminal left");
    }
    return new Master(
        master, Path.of(MemorySegment.ofAddress(slave).reinterpret(1024).getString(0)));
  }

  /**
   * Starts a program in a new session, with no signal blocked or ignored, and with no file of this
   * process. Its outputs are {@code /dev/null}.
   *
   * @param command the first word is an absolute path
   * @param input the descriptor that becomes its stdin; negative for {@code /dev/null}
   * @param fifos by the descriptors that they get, open for reading and writing
   * @return the id of the process, or the negated number of the error
   */
  public static int spawn(
      List<String> command, Map<String, String> variables, int input, Map<Integer, Path> fifos)
      throws IOException {
    if (!IS_MAC && LIBRARY.find(CLOSE_FROM).isEmpty()) {
      throw new IOException("this system is neither macOS nor Linux with glibc 2.34");
    }
    try (Arena memory = Arena.ofConfined()) {
      long attributes = memory.allocate(OPAQUE_BYTES, 8).address();
      long actions = memory.allocate(OPAQUE_BYTES, 8).address();
      require("posix_spawnattr_init", attributes);
      require("posix_spawn_file_actions_init", actions);
      try {
        setAttributes(attributes, memory);
        addFiles(actions, input, fifos, memory);
        MemorySegment process = memory.allocate(JAVA_INT);
        long program = text(command.getFirst(), memory);
        long argv = texts(command, memory);
        long envp = texts(variables.entrySet().stream().map(Object::toString).toList(), memory);
        int error =
            call("posix_spawn", process.address(), program, actions, attributes, argv, envp);
        return error == 0 ? process.get(JAVA_INT, 0) : -error;
      } finally {
        call("posix_spawn_file_actions_destroy", actions);
        call("posix_spawnattr_destroy", attributes);
      }
    }
  }

  private static void setAttributes(long attributes, Arena memory) throws IOException {
    long signals = memory.allocate(OPAQUE_BYTES, 8).address();
    require("sigemptyset", signals);
    require("posix_spawnattr_setsigmask", attributes, signals);
    require("sigfillset", signals);
    require("posix_spawnattr_setsigdefault", attributes, signals);
    int flags = POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK;
    require("posix_spawnattr_setflags", attributes, flags | POSIX_SPAWN_CLOEXEC_DEFAULT);
  }

  private static void addFiles(long actions, int input, Map<Integer, Path> fifos, Arena memory)
      throws IOException {
    String open = "posix_spawn_file_actions_addopen";
    long nothing = text("/dev/null", memory);
    if (input < 0) {
      require(open, actions, 0, nothing, O_RDONLY, 0);
    } else {
      require("posix_spawn_file_actions_adddup2", actions, input, 0);
    }
    if (!IS_MAC) {
      require(CLOSE_FROM, actions, 3);
    }
    require(open, actions, 1, nothing, O_WRONLY, 0);
    require(open, actions, 2, nothing, O_WRONLY, 0);
    for (Map.Entry<Integer, Path> fifo : fifos.entrySet()) {
      require(open, actions, fifo.getKey(), text(fifo.getValue(), memory), O_RDWR, 0);
    }
  }

  private static long text(Object value, Arena memory) {
    return memory.allocateFrom(JAVA_BYTE, FileNames.toBytes(value + "\0")).address();
  }

  /** An array of C strings that ends with a null pointer, such as {@code argv}. */
  private static long texts(List<String> texts, Arena memory) {
    MemorySegment pointers = memory.allocate(JAVA_LONG, texts.size() + 1L);
    for (int i = 0; i < texts.size(); i++) {
      pointers.setAtIndex(JAVA_LONG, i, text(texts.get(i), memory));
    }
    return pointers.address();
  }
}
