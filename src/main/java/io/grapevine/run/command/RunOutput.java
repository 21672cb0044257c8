package io.grapevine.run.command;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Copies the output of a run to the terminal, and the terminal's input to the run. */
final class RunOutput {
  private static final long RETRY_MILLIS = 500;

  private interface Copy {
    void run() throws IOException;
  }

  private final Terminal terminal;
  private final ConsoleClient console;
  private final StatusLine status;
  private final boolean hadTerminal = Terminal.isOpen();
  private final List<Thread> copies = new ArrayList<>();

  private volatile boolean hasPrinted;
  private volatile boolean isLineOpen;
  private volatile boolean isUnread;
  private volatile boolean isIncomplete;

  RunOutput(Terminal terminal, PeerClient peer, String job, StatusLine status) {
    this.terminal = terminal;
    this.status = status;
    console = new ConsoleClient(peer, job);
  }

  /** Prints what there is so far. */
  void print() throws IOException {
    console.output("stdout", new Sink(terminal.out())).copy(false);
    console.output("stderr", new Sink(terminal.errors())).copy(false);
  }

  /** Prints in the background, until the run is over. */
  void follow() {
    var out = console.output("stdout", new Sink(terminal.out()));
    var errors = console.output("stderr", new Sink(terminal.errors()));
    copies.add(start(() -> out.copy(true), true));
    copies.add(start(() -> errors.copy(true), true));
  }

  /** Passes the input on in the background. A command need not read it. */
  void passInput() {
    var input = console.input(terminal.in());
    start(input::copy, false);
  }

  private Thread start(Copy copy, boolean isNeeded) {
    Runnable repeated =
        () -> {
          try {
            while (!completes(copy)) {
              RunFollower.pause(RETRY_MILLIS);
            }
          } catch (IOException failed) {
            if (isNeeded) {
              isIncomplete = true;
              status.say("the output is not complete: " + failed.getMessage());
            }
          }
        };
    return Thread.ofPlatform().daemon().name("run-console").start(repeated);
  }

  private static boolean completes(Copy copy) throws IOException {
    try {
      copy.run();
      return true;
    } catch (PeerException lost) {
      if (lost.isTemporary()) {
        return false;
      }
      throw lost;
    }
  }

  /**
   * Waits until all output is printed, at most for this time.
   *
   * @return whether it is
   */
  boolean await(long millis) throws InterruptedIOException {
    try {
      for (Thread copy : copies) {
        if (!copy.join(Duration.ofMillis(millis))) {
          return false;
        }
      }
      return true;
    } catch (InterruptedException stopped) {
      throw new InterruptedIOException("The command was interrupted.");
    }
  }

  boolean hasPrinted() {
    return hasPrinted;
  }

  /** Whether the reader of the output has ended, as head does. A closed terminal does not count. */
  boolean isUnread() {
    return isUnread;
  }

  boolean isIncomplete() {
    return isIncomplete;
  }

  /** Lets the next line of Grapevine begin at the left. */
  void endLine() {
    if (isLineOpen && terminal.isInteractive()) {
      terminal.errors().println();
    }
    isLineOpen = false;
  }

  /** A reader that ends early, as head does, is no error. */
  private static boolean mayBePipe(String device) {
    try {
      int type = (int) Files.getAttribute(Path.of(device), "unix:mode") & 0170000;
      return type == 0010000 || type == 0140000;
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
      return true;
    }
  }

  private final class Sink extends OutputStream {
    private final PrintStream target;

    Sink(PrintStream target) {
      this.target = target;
    }

    @Override
    public void write(int value) {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      if (length > 0) {
        hasPrinted = true;
        isLineOpen = bytes[offset + length - 1] != '\n';
        status.clear();
        target.write(bytes, offset, length);
        if (target.checkError() && !isUnread && (!hadTerminal || Terminal.isOpen())) {
          isUnread = true;
          if (target.equals(terminal.out()) && !mayBePipe("/dev/stdout")) {
            status.say("the output cannot be written, so the run is ended. Is its disk full?");
          }
        }
      }
    }
  }
}
