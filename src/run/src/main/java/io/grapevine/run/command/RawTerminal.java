package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.launcher.Signals;
import io.grapevine.run.terminal.WindowSize;
import java.io.IOException;
import java.io.PrintStream;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The terminal of this process while a remote program has it: raw, so that each key goes there at
 * once. Closing restores it, and so does any end of the process but SIGKILL.
 *
 * <p>A background job of the shell neither reads nor changes the terminal. It takes the terminal
 * when {@code fg} brings it to the foreground.
 */
final class RawTerminal implements AutoCloseable {
  private static final long BACKGROUND_PAUSE_NANOS = 200_000_000;

  /** A read without a key takes twice as long, unless the terminal is gone. */
  private static final long HANG_UP_NANOS = 50_000_000;

  /** Whether a line feed alone would not return to the left. A process has one terminal. */
  private static volatile boolean isRaw;

  /** Whether the remote program has left the cursor in the middle of a line. */
  private static volatile boolean isLineOpen;

  /** What a raw terminal reports to. All calls come from one thread. */
  record Listener(KeystrokeFilter keys, Consumer<WindowSize> resized, Runnable hungUp) {}

  private final Terminal terminal;
  private final LocalTerminal local = LocalTerminal.get();
  private final ScreenModes modes = new ScreenModes();
  private final AtomicBoolean wasStopped = new AtomicBoolean();
  private final AtomicBoolean isResized = new AtomicBoolean();

  /** The settings to restore; empty unless the terminal is raw. Guarded by this. */
  private String saved = "";

  private volatile boolean isClosed;

  RawTerminal(Terminal terminal) {
    this.terminal = terminal;
  }

  /** The same surroundings, in which Grapevine's own lines look right also while it is raw. */
  static Terminal withLineEnds(Terminal terminal) {
    return terminal.withOutput(terminal.out(), new OwnLines(terminal.errors()));
  }

  /** The stream for the output of the remote program. */
  PrintStream screen() {
    return new PrintStream(terminal.out()) {
      @Override
      public void write(byte[] bytes, int offset, int length) {
        if (length > 0) {
          modes.observe(bytes, offset, length);
          isLineOpen = bytes[offset + length - 1] != '\n';
        }
        super.write(bytes, offset, length);
        flush();
      }
    };
  }

  /**
   * Makes the terminal raw, and reads keys on another thread until this is closed or the program is
   * over. Keys after that are left for the local shell.
   */
  void start(Listener listener, BooleanSupplier isOver) {
    try {
      Runtime.getRuntime().addShutdownHook(new Thread(this::close, "restore-terminal"));
      boolean _ = take();
    } catch (IllegalStateException endsAlready) {
      return;
    } catch (IOException gone) {
      listener.hungUp().run();
      return;
    }
    Thread.ofPlatform().daemon().name("run-keys").start(() -> read(listener, isOver));
  }

  private void read(Listener listener, BooleanSupplier isOver) {
    try (var _ = this;
        var _ = Signals.handle("CONT", () -> wasStopped.set(true));
        var _ = local.onResize(() -> isResized.set(true))) {
      byte[] keys = new byte[4096];
      while (!isClosed && !isOver.getAsBoolean()) {
        if ((wasStopped.getAndSet(false) || !isRaw) && !take()) {
          LockSupport.parkNanos(BACKGROUND_PAUSE_NANOS);
          continue;
        }
        if (isResized.getAndSet(false)) {
          local.size().ifPresent(listener.resized());
        }
        listener.keys().accept(keys, readKeys(keys));
      }
    } catch (IOException gone) {
      listener.hungUp().run();
    }
  }

  private int readKeys(byte[] keys) throws IOException {
    long begun = System.nanoTime();
    int count;
    try {
      count = local.read(terminal.in(), keys);
    } catch (IOException inBackground) {
      wasStopped.set(true);
      count = 0;
    }
    if (count <= 0 && System.nanoTime() - begun < HANG_UP_NANOS) {
      // This fails after a hang-up.
      String _ = local.settings();
    }
    return Math.max(0, count);
  }

  /** Makes the terminal raw, unless this process is in the background. */
  private synchronized boolean take() throws IOException {
    if (isClosed || !local.isInForeground()) {
      isRaw = false;
      return false;
    }
    saved = saved.isEmpty() ? local.settings() : saved;
    isRaw = true;
    local.makeRaw();
    isResized.set(true);
    return true;
  }

  private synchronized void restore() {
    if (isRaw && local.isInForeground()) {
      local.restore(saved);
    }
    saved = "";
    isRaw = false;
  }

  /** Gives the terminal back to the shell, and stops this process until {@code fg} or bg. */
  void suspend() {
    restore();
    local.suspend();
  }

  /** Undoes what a program has done to the screen, since it will not do so itself. */
  void resetScreen() {
    if (LocalTerminal.isTerminal(terminal, LocalTerminal.OUTPUT)) {
      terminal.out().print(modes.reset());
      terminal.out().flush();
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    resetScreen();
    restore();
  }

  /** Begins Grapevine's lines at the left, and ends them with a carriage return. */
  private static final class OwnLines extends PrintStream {
    OwnLines(PrintStream errors) {
      super(errors, true, errors.charset());
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      if (!isRaw || !LocalTerminal.hasErrors()) {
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
