package io.grapevine.run.supervisor;

import io.grapevine.run.system.Signal;
import io.grapevine.run.terminal.TerminalMode;
import io.grapevine.run.terminal.WindowSize;
import java.io.IOException;

/** The terminal of a command that runs. Any thread may use it. */
public interface CommandTerminal {
  /**
   * Sets the size.
   *
   * @throws IOException if the command has no terminal, or has ended
   */
  void resize(WindowSize size) throws IOException;

  /** How the command uses its terminal now. */
  TerminalMode mode() throws IOException;

  /**
   * Sends a signal to the foreground of the terminal. Waits for a command that is about to start.
   *
   * @return false if the command does not run
   */
  boolean signal(Signal signal);
}
