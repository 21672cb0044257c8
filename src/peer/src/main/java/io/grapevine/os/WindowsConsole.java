package io.grapevine.os;

import static java.lang.foreign.ValueLayout.JAVA_CHAR;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.OptionalInt;

/** The console of this process, which is to Windows what {@code /dev/tty} is to Unix. */
public final class WindowsConsole {
  private static final int CP_UTF8 = 65001;
  private static final int ENABLE_PROCESSED_OUTPUT = 1;
  private static final int ENABLE_VIRTUAL_TERMINAL_PROCESSING = 4;
  private static final int FILE_TYPE_CHAR = 2;
  private static final long GENERIC_READ_WRITE = 0xc0000000L;
  private static final int FILE_SHARE_READ_WRITE = 3;
  private static final int OPEN_EXISTING = 3;
  private static final int LINE_LENGTH_MAX = 4096;

  private WindowsConsole() {}

  /**
   * Makes {@link System#out} and {@link System#err} write UTF-8, which is what remote commands
   * print too. It also switches the console to the UTF-8 code page until this process ends, and
   * enables ANSI escape sequences.
   */
  public static void useUtf8() {
    System.setOut(utf8(FileDescriptor.out));
    System.setErr(utf8(FileDescriptor.err));
    boolean isShown = false;
    for (int stream = 1; stream <= 2; stream++) {
      OptionalInt mode = mode(stream);
      if (mode.isPresent()) {
        int wanted = mode.getAsInt() | ENABLE_PROCESSED_OUTPUT | ENABLE_VIRTUAL_TERMINAL_PROCESSING;
        var _ = Kernel32.call("SetConsoleMode", handle(stream), wanted);
        isShown = true;
      }
    }
    int before = isShown ? (int) Kernel32.call("GetConsoleOutputCP").value() : CP_UTF8;
    if (before != CP_UTF8 && Kernel32.call("SetConsoleOutputCP", CP_UTF8).isTrue()) {
      Runtime.getRuntime()
          .addShutdownHook(new Thread(() -> Kernel32.call("SetConsoleOutputCP", before)));
    }
  }

  private static PrintStream utf8(FileDescriptor stream) {
    return new PrintStream(new BufferedOutputStream(new FileOutputStream(stream)), true, UTF_8);
  }

  /**
   * The handle of a standard stream.
   *
   * @param stream 0 for stdin, 1 for stdout and 2 for stderr
   */
  public static long handle(int stream) {
    return Kernel32.call("GetStdHandle", -10 - stream).value();
  }

  /** The console mode of a standard stream; empty if it is a file, a pipe or NUL. */
  public static OptionalInt mode(int stream) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment mode = arena.allocate(JAVA_INT);
      return Kernel32.call("GetConsoleMode", handle(stream), mode).isTrue()
          ? OptionalInt.of(mode.get(JAVA_INT, 0))
          : OptionalInt.empty();
    }
  }

  /** Whether stdin is NUL. */
  public static boolean isInputNull() {
    return (int) Kernel32.call("GetFileType", handle(0)).value() == FILE_TYPE_CHAR
        && mode(0).isEmpty();
  }

  /** Whether this process has a console, which may be a hidden one. */
  public static boolean exists() {
    return Kernel32.call("GetConsoleCP").isTrue();
  }

  /**
   * Reads a line from the console, also if stdin is a pipe.
   *
   * @return the line without its end; empty after Ctrl+C or Ctrl+Z
   * @throws IOException if there is no console
   */
  public static Optional<String> readLine() throws IOException {
    long console =
        Kernel32.call(
                "CreateFileW",
                "CONIN$",
                GENERIC_READ_WRITE,
                FILE_SHARE_READ_WRITE,
                0,
                OPEN_EXISTING,
                0,
                0)
            .value();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment text = arena.allocate(JAVA_CHAR, LINE_LENGTH_MAX);
      MemorySegment count = arena.allocate(JAVA_INT);
      Kernel32.require("ReadConsoleW", console, text, LINE_LENGTH_MAX, count, 0);
      String line = new String(text.toArray(JAVA_CHAR), 0, count.get(JAVA_INT, 0));
      return line.lines().findFirst().filter(first -> !first.startsWith("\u001a"));
    } finally {
      var _ = Kernel32.call("CloseHandle", console);
    }
  }
}
