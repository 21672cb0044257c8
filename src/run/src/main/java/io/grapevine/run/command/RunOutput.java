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
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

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
  private final CountDownLatch printed = new CountDownLatch(1);
  private final Semaphore news = new Semaphore(0);

  private volatile boolean hasPrinted;
  private volatile boolean isLineOpen;
  private volatile boolean isUnread;
  private volatile boolean isIncomplete;

  RunOutput(Terminal terminal, PeerClient peer, String job, StatusLine status) {
    this.terminal = terminal;
    this.status = status;
    console = new ConsoleClient(peer, job, news::release);
  }

  /** Prints what there is so far. */
  void print() throws IOException {
    console.copyOutput(new Sink(terminal.out()), new Sink(terminal.errors()), false);
  }

  /** Prints in the background, until the run is over. */
  void follow() {
    Sink out = new Sink(terminal.out());
    Sink errors = new Sink(terminal.errors());
    start("output", () -> console.copyOutput(out, errors, true), printed::countDown);
  }

  /**
   * Passes the input on in the background. A command need not read it.
   *
   * @param mayRepeat whether a new attempt may get the input that an earlier one has had
   */
  void passInput(BooleanSupplier mayRepeat) {
    boolean isTerminal = LocalTerminal.isTerminal(terminal, LocalTerminal.INPUT);
    InputSender input = new InputSender(terminal.in(), isTerminal, InputSender.KEPT_MAX, mayRepeat);
    start("input", () -> console.copyInput(input), () -> {});
  }

  private void start(String direction, Copy copy, Runnable atEnd) {
    Runnable repeated =
        () -> {
          try {
            while (!completes(copy)) {
              news.release();
              RunFollower.pause(RETRY_MILLIS);
            }
          } catch (IOException failed) {
            isIncomplete = true;
            status.say("the " + direction + " is not complete: " + failed.getMessage());
          } finally {
            atEnd.run();
            news.release();
          }
        };
    Thread.ofPlatform().daemon().name("run-" + direction).start(repeated);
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
      return printed.await(millis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException stopped) {
      throw new InterruptedIOException("The command was interrupted.");
    }
  }

  /**
   * Waits at most for this time until the console has a sign that the run has changed: a new
   * attempt, a lost connection, the end of the output, or a reader that has left.
   */
  void awaitNews(long millis) throws InterruptedIOException {
    try {
      boolean _ = news.tryAcquire(millis, TimeUnit.MILLISECONDS);
      news.drainPermits();
    } catch (InterruptedException stopped) {
      throw new InterruptedIOException("The command was interrupted.");
    }
  }

  boolean isOver() {
    return printed.getCount() == 0;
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
          if (!mayBePipe(target.equals(terminal.out()) ? "/dev/stdout" : "/dev/stderr")) {
            isIncomplete = true;
            status.say("the output cannot be written. Is its disk full, or is it closed?");
          }
          isUnread = true;
          news.release();
        }
      }
    }
  }
}
