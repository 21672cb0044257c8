package io.grapevine.cli.client;

/**
 * The lines of Grapevine while a run goes on. On a terminal, the state is one line that is
 * rewritten; in a log it appears twice a minute. A state that passes at once never appears.
 */
public final class StatusLine {
  private static final long TERMINAL_PAUSE_MILLIS = 500;
  private static final long LOG_PAUSE_MILLIS = 30_000;

  /** A line that wraps could not be erased. */
  private static final int WIDTH = 79;

  private final Terminal terminal;
  private long shownAt = System.nanoTime();
  private String shown = "";
  private String said = "";

  public StatusLine(Terminal terminal) {
    this.terminal = terminal;
  }

  public synchronized void show(String state) {
    long pause = terminal.isInteractive() ? TERMINAL_PAUSE_MILLIS : LOG_PAUSE_MILLIS;
    if (state.equals(shown) || System.nanoTime() - shownAt < pause * 1_000_000) {
      return;
    }
    shown = state;
    shownAt = System.nanoTime();
    if (terminal.isInteractive()) {
      String line = "grapevine: " + Terminal.printable(state).replace('\n', ' ');
      terminal.errors().print("\r" + line.substring(0, Math.min(WIDTH, line.length())) + "\033[K");
      terminal.errors().flush();
    } else {
      terminal.say(state);
    }
  }

  /** Prints lines that stay, unless they are the same as the last ones. */
  public synchronized void say(String lines) {
    if (!lines.equals(said)) {
      clear();
      said = lines;
      lines.lines().forEach(terminal::say);
    }
  }

  public synchronized void clear() {
    if (terminal.isInteractive() && !shown.isEmpty()) {
      terminal.errors().print("\r\033[K");
      terminal.errors().flush();
      shown = "";
    }
  }
}
