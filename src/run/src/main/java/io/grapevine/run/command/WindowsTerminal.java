package io.grapevine.run.command;

import static java.lang.foreign.ValueLayout.JAVA_CHAR;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.os.Kernel32;
import io.grapevine.os.WindowsConsole;
import io.grapevine.run.terminal.WindowSize;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/** A Windows console, which itself translates keys into escape sequences since Windows 10. */
final class WindowsTerminal implements LocalTerminal {
  static final WindowsTerminal INSTANCE = new WindowsTerminal();

  /** Echo, line editing, and Ctrl+C as a signal. */
  private static final int COOKED_MODES = 0x7;

  private static final int ENABLE_VIRTUAL_TERMINAL_INPUT = 0x200;
  private static final int WAIT_MILLIS = 100;

  // The layout of INPUT_RECORD, and the offset of srWindow in CONSOLE_SCREEN_BUFFER_INFO.
  private static final int RECORD_SIZE = 20;
  private static final int KEY_EVENT = 1;
  private static final int KEY_DOWN = 4;
  private static final int CHARACTER = 14;
  private static final int WINDOW = 10;

  private static final int VIRTUAL_KEY = 10;
  private static final int VK_ALT = 0x12;

  /** Ends with the first half of a surrogate pair if the second one has not come yet. */
  private final StringBuilder typed = new StringBuilder();

  private Runnable resized = () -> {};
  private Optional<WindowSize> lastSize = Optional.empty();

  private WindowsTerminal() {}

  @Override
  public int streams() {
    int bits = 0;
    for (int stream = 0; stream <= 2; stream++) {
      bits |= WindowsConsole.mode(stream).isPresent() ? 1 << stream : 0;
    }
    return (bits & INPUT) == 0 ? 0 : bits;
  }

  @Override
  public boolean isInputNull() {
    return WindowsConsole.isInputNull();
  }

  @Override
  public Optional<WindowSize> size() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment info = arena.allocate(JAVA_SHORT, 11);
      for (int stream = 1; stream <= 2; stream++) {
        if (Kernel32.call("GetConsoleScreenBufferInfo", WindowsConsole.handle(stream), info)
            .isTrue()) {
          short[] edges = info.asSlice(WINDOW, 4 * Short.BYTES).toArray(JAVA_SHORT);
          return WindowSize.parse((edges[2] - edges[0] + 1) + "x" + (edges[3] - edges[1] + 1));
        }
      }
      return Optional.empty();
    }
  }

  /** Windows has no such signal, so {@link #read} compares the size. */
  @Override
  public Closeable onResize(Runnable action) {
    resized = action;
    return () -> resized = () -> {};
  }

  @Override
  public boolean isInForeground() {
    return true;
  }

  @Override
  public void suspend() {
    // The caller takes the terminal again at once.
  }

  @Override
  public String settings() throws IOException {
    return Integer.toString(mode());
  }

  private static int mode() throws IOException {
    return WindowsConsole.mode(0).orElseThrow(() -> new IOException("The console is gone."));
  }

  @Override
  public void makeRaw() throws IOException {
    int raw = (mode() & ~COOKED_MODES) | ENABLE_VIRTUAL_TERMINAL_INPUT;
    Kernel32.require("SetConsoleMode", WindowsConsole.handle(0), raw);
  }

  /** It reads events, since a plain read would block after one that is no key. */
  @Override
  public int read(InputStream stdin, byte[] keys) throws IOException {
    Optional<WindowSize> size = size();
    if (!size.equals(lastSize)) {
      lastSize = size;
      resized.run();
    }
    long console = WindowsConsole.handle(0);
    if ((int) Kernel32.call("WaitForSingleObject", console, WAIT_MILLIS).value() != 0) {
      return 0;
    }
    // A character takes at most three bytes, and half a pair may be waiting.
    readEvents(console, keys.length / 3 - 1);
    int end = typed.length();
    end -= end > 0 && Character.isHighSurrogate(typed.charAt(end - 1)) ? 1 : 0;
    byte[] bytes = typed.substring(0, end).getBytes(UTF_8);
    typed.delete(0, end);
    System.arraycopy(bytes, 0, keys, 0, bytes.length);
    return bytes.length;
  }

  private void readEvents(long console, int countMax) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment records = arena.allocate((long) countMax * RECORD_SIZE, Integer.BYTES);
      MemorySegment count = arena.allocate(JAVA_INT);
      Kernel32.require("ReadConsoleInputW", console, records, countMax, count);
      for (long i = 0; i < count.get(JAVA_INT, 0); i++) {
        MemorySegment event = records.asSlice(i * RECORD_SIZE);
        char character = event.get(JAVA_CHAR, CHARACTER);
        // A character that the keyboard lacks is pasted as an Alt code, and comes as Alt goes up.
        boolean isTyped =
            event.get(JAVA_INT, KEY_DOWN) != 0 || event.get(JAVA_SHORT, VIRTUAL_KEY) == VK_ALT;
        if (event.get(JAVA_SHORT, 0) == KEY_EVENT && isTyped && character != 0) {
          typed.append(character);
        }
      }
    }
  }

  @Override
  public void restore(String settings) {
    var _ = Kernel32.call("SetConsoleMode", WindowsConsole.handle(0), Integer.valueOf(settings));
  }
}
