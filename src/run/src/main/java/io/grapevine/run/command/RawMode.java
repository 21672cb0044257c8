package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.Terminal;
import io.grapevine.run.socket.Invocation;
import io.grapevine.run.socket.Session;
import io.grapevine.run.terminal.WindowSize;
import java.io.PrintStream;
import java.util.function.Consumer;

/**
 * The client's terminal while a remote program has it: raw, so that each key goes there at once.
 * The client sets the terminal itself, and restores it at any end but SIGKILL.
 */
final class RawMode implements AutoCloseable {
  private final Session session;
  private final ScreenModes modes = new ScreenModes();
  private volatile Runnable reset = () -> {};

  /** Whether a line feed alone would not return to the left. */
  private volatile boolean isRaw;

  /** Whether the remote program has left the cursor in the middle of a line. */
  private volatile boolean isLineOpen;

  RawMode(Session session) {
    this.session = session;
  }

  /** The same surroundings, in which Grapevine's own lines look right also while it is raw. */
  Terminal withLineEnds(Terminal terminal) {
    if (session.invocation().has(Invocation.Trait.STDOUT_TERMINAL)) {
      reset = () -> terminal.out().print(modes.reset());
    }
    return session.invocation().has(Invocation.Trait.STDERR_TERMINAL)
        ? terminal.withOutput(terminal.out(), new OwnLines(terminal.errors()))
        : terminal;
  }

  /** Makes the terminal raw. */
  void start(KeystrokeFilter keys, Consumer<WindowSize> resized) {
    isRaw = true;
    session.makeRaw(typed -> keys.accept(typed, typed.length), resized);
  }

  /** Notes what the remote program is about to show. */
  void observe(byte[] output) {
    modes.observe(output, 0, output.length);
    isLineOpen = output.length > 0 ? output[output.length - 1] != '\n' : isLineOpen;
  }

  /** Undoes what a program has done to the screen, since it will not do so itself. */
  void resetScreen() {
    reset.run();
  }

  /** Gives the terminal back. It may be repeated. */
  @Override
  public void close() {
    if (isRaw) {
      resetScreen();
      session.restoreTerminal();
      isRaw = false;
    }
  }

  /** Begins Grapevine's lines at the left, and ends them with a carriage return. */
  private final class OwnLines extends PrintStream {
    OwnLines(PrintStream errors) {
      super(errors, false, UTF_8);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      if (!isRaw) {
        super.write(bytes, offset, length);
        return;
      }
      String text = new String(bytes, offset, length, ISO_8859_1);
      text = (isLineOpen && text.startsWith("grapevine: ") ? "\n" : "") + text;
      isLineOpen = !text.endsWith("\n");
      byte[] lines = text.replace("\n", "\r\n").getBytes(ISO_8859_1);
      super.write(lines, 0, lines.length);
    }
  }
}
