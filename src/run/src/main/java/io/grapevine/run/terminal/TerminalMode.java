package io.grapevine.run.terminal;

/** How a command uses its terminal at the moment, which decides what Ctrl+C means. */
public enum TerminalMode {
  /** The terminal is in canonical mode and nothing reads it, as for a build or a training. */
  ORDINARY,
  /** The command reads keys or waits for a line, and Ctrl+C raises SIGINT, as in pdb. */
  INTERACTIVE,
  /** Ctrl+C is not meant for the command as a whole: it is an editor, or a shell with jobs. */
  KEYS
}
