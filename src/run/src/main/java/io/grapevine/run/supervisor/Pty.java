package io.grapevine.run.supervisor;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.grapevine.run.system.Linux;
import io.grapevine.run.terminal.TerminalMode;
import io.grapevine.run.terminal.WindowSize;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;

/**
 * One end of a pseudo-terminal, which never becomes the controlling terminal of the peer. Any
 * thread may close it; later calls then fail, and cannot reach a file that has got its descriptor.
 *
 * @see <a href="https://man7.org/linux/man-pages/man2/ioctl_tty.2.html">ioctl_tty(2)</a>
 */
final class Pty implements AutoCloseable {
  private static final int O_RDWR = 2;
  private static final int O_NOCTTY = 0x100;
  private static final int O_NONBLOCK = 0x800;

  private static final int TCGETS = 0x5401;
  private static final int TCSETS = 0x5402;
  private static final int TIOCSWINSZ = 0x5414;
  private static final long TIOCGPTN = 0x80045430L;
  private static final int TIOCSPTLCK = 0x40045431;

  // The size, offsets and flags of struct termios.
  private static final int TERMIOS_BYTES = 64;
  private static final int INPUT_FLAGS = 0;
  private static final int LOCAL_FLAGS = 12;
  private static final int IUTF8 = 0x4000;
  private static final int ISIG = 1;
  private static final int ICANON = 2;

  private volatile int file;

  private Pty(Path device) throws IOException {
    file = Linux.open(device, O_RDWR | O_NOCTTY | O_NONBLOCK);
    if (file < 0) {
      throw new IOException("the terminal " + device + " cannot be opened");
    }
  }

  /** Creates a pseudo-terminal for UTF-8, and returns its master. */
  static Pty create(WindowSize size) throws IOException {
    Pty master = new Pty(Path.of("/dev/ptmx"));
    try (Arena memory = Arena.ofConfined()) {
      master.control(TIOCSPTLCK, memory.allocate(JAVA_INT));
      MemorySegment settings = master.control(TCGETS, memory.allocate(TERMIOS_BYTES, 4));
      settings.set(JAVA_INT, INPUT_FLAGS, settings.get(JAVA_INT, INPUT_FLAGS) | IUTF8);
      master.control(TCSETS, settings);
      master.resize(size);
      return master;
    } catch (IOException refused) {
      master.close();
      throw refused;
    }
  }

  /** Opens the slave of a pseudo-terminal, through which its size and mode can be reached too. */
  static Pty open(Path slave) throws IOException {
    return new Pty(slave);
  }

  /** The slave of this master. */
  Path slave() throws IOException {
    try (Arena memory = Arena.ofConfined()) {
      return Path.of("/dev/pts/" + control(TIOCGPTN, memory.allocate(JAVA_INT)).get(JAVA_INT, 0));
    }
  }

  /** A new descriptor for another process. Reads and writes block from now on, also here. */
  synchronized int share() {
    Linux.call("fcntl", file, /* F_SETFL */ 4, 0);
    return Linux.call("fcntl", file, /* F_DUPFD_CLOEXEC */ 1030, 0);
  }

  /** Sets the size. If it is a new one, the processes in the foreground get SIGWINCH. */
  void resize(WindowSize size) throws IOException {
    try (Arena memory = Arena.ofConfined()) {
      short[] winsize = {(short) size.rows(), (short) size.columns(), 0, 0};
      control(TIOCSWINSZ, memory.allocateFrom(JAVA_SHORT, winsize));
    }
  }

  /** The mode as far as this slave tells it. */
  TerminalMode mode() throws IOException {
    try (Arena memory = Arena.ofConfined()) {
      int flags = control(TCGETS, memory.allocate(TERMIOS_BYTES, 4)).get(JAVA_INT, LOCAL_FLAGS);
      if ((flags & ISIG) == 0) {
        return TerminalMode.KEYS;
      }
      return (flags & ICANON) == 0 || hasReader()
          ? TerminalMode.INTERACTIVE
          : TerminalMode.ORDINARY;
    }
  }

  /** Linux serves one reader at a time, so even a read of no bytes fails while another waits. */
  private synchronized boolean hasReader() {
    return Linux.call("read", file, 0, 0) < 0;
  }

  private synchronized MemorySegment control(long request, MemorySegment argument)
      throws IOException {
    Linux.require("ioctl", file, request, argument.address());
    return argument;
  }

  /** Closing the last descriptor of a master sends SIGHUP to the session of its slave. */
  @Override
  public synchronized void close() {
    if (file >= 0) {
      Linux.call("close", file);
      file = -1;
    }
  }
}
