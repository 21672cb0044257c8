package io.grapevine.run.supervisor;

import io.grapevine.run.console.RunInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;

/**
 * A supervisor that is a shell script. The peer reaches it through FIFOs in the folder: {@code
 * stdin} has the input, and {@code control} gets one line that starts the command and a second one
 * that ends its input. So it needs nothing of the peer's process, and a later peer can go on with
 * the same folder.
 */
public abstract class ShellSupervisor extends Supervisor {
  /** The name of a symlink in the folder, which leads to the terminal if the command has one. */
  public static final String TERMINAL = "terminal";

  private volatile boolean isInputOver;

  ShellSupervisor(Path folder, long mark) {
    super(folder, mark);
  }

  /** Writes to a FIFO without waiting, and returns the number of bytes that it took. */
  abstract int offer(String fifo, byte[] bytes, int offset, int length);

  /** Waits until a FIFO may have room, for a second at most. */
  abstract void awaitRoom(String fifo);

  @Override
  void createFiles() throws IOException {
    isInputOver = false;
    super.createFiles();
  }

  @Override
  public RunInput.Pipe stdin() {
    return new Input();
  }

  @Override
  public void release() {
    offer("control", new byte[] {'\n'}, 0, 1);
  }

  @Override
  public boolean hasTerminal() {
    return Files.isSymbolicLink(folder.resolve(TERMINAL));
  }

  @Override
  public void endInput() {
    isInputOver = true;
    release();
  }

  /**
   * Types Ctrl+D into a terminal whose input has ended. Call it every second: a terminal has no
   * lasting end of file, and loses a Ctrl+D that waits while a program changes the mode.
   */
  void repeatEndOfInput() {
    if (isInputOver && hasTerminal()) {
      offer("stdin", new byte[] {4}, 0, 1);
    }
  }

  /** It opens the FIFO for each call, since the command sees no end while any writer has it. */
  private final class Input implements RunInput.Pipe {
    @Override
    public int offer(byte[] bytes, int offset, int length) {
      return hasEnded() ? 0 : ShellSupervisor.this.offer("stdin", bytes, offset, length);
    }

    /** Without its shell the FIFO has no reader, and would swallow any amount. */
    private boolean hasEnded() {
      try {
        return status().isPresent();
      } catch (IOException gone) {
        return true;
      }
    }

    @Override
    public void awaitRoom() {
      if (hasEnded()) {
        LockSupport.parkNanos(20_000_000);
      } else {
        ShellSupervisor.this.awaitRoom("stdin");
      }
    }

    @Override
    public void end() {
      endInput();
    }
  }
}
