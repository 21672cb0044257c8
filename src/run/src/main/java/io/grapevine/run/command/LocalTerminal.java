package io.grapevine.run.command;

import io.grapevine.cli.client.Terminal;
import io.grapevine.os.OperatingSystem;
import io.grapevine.run.terminal.WindowSize;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** The terminal at the standard input of this process: a tty on Unix, and a console on Windows. */
sealed interface LocalTerminal permits Stty, WindowsTerminal {
  // The standard streams, as bits.
  int INPUT = 1;
  int OUTPUT = 2;
  int ERRORS = 4;

  static LocalTerminal get() {
    return OperatingSystem.WINDOWS.isCurrent() ? WindowsTerminal.INSTANCE : Stty.INSTANCE;
  }

  /** Whether the input is a terminal, and this stream too. */
  static boolean isTerminal(Terminal terminal, int stream) {
    return terminal.in().equals(System.in) && (~get().streams() & (INPUT | stream)) == 0;
  }

  /** Whether the input is /dev/null, as under cron and in most CI systems. */
  static boolean isInputNull(Terminal terminal) {
    return terminal.in().equals(System.in) && get().isInputNull();
  }

  /** Whether the errors go to the terminal. */
  static boolean hasErrors() {
    return (get().streams() & ERRORS) != 0;
  }

  /** The bits of the streams that are terminals; 0 if the input is none. */
  int streams();

  boolean isInputNull();

  /** The size of the terminal; empty if the input is none, or does not tell it. */
  Optional<WindowSize> size();

  /** Runs an action when the size has changed, until the result is closed. */
  Closeable onResize(Runnable action);

  /** Whether this process may use the terminal. A background job of the shell must leave it. */
  boolean isInForeground();

  /** Stops the job of this process, as Ctrl+Z does, if the system has job control. */
  void suspend();

  /**
   * The settings in the form for {@link #restore}.
   *
   * @throws IOException if the terminal is gone
   */
  String settings() throws IOException;

  /** Makes the terminal raw. Keys that were typed ahead stay in it. */
  void makeRaw() throws IOException;

  /**
   * Reads the keys of a raw terminal as xterm would send them.
   *
   * @return the number of bytes; 0 or less after a tenth of a second without a key
   */
  int read(InputStream stdin, byte[] keys) throws IOException;

  /** Does nothing if the terminal is gone. */
  void restore(String settings);
}
