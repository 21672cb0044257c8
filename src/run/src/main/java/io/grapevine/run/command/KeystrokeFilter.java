package io.grapevine.run.command;

import io.grapevine.job.StopSignal;
import io.grapevine.run.terminal.TerminalMode;
import java.io.ByteArrayOutputStream;

/**
 * Decides which keys of a raw terminal go to the remote command, and which are meant for Grapevine.
 *
 * <p>For an {@linkplain TerminalMode#ORDINARY ordinary} command, Ctrl+C means what it does without
 * a terminal: the first is SIGINT, a second in a row SIGTERM, and a third SIGKILL. In a shell, a
 * debugger or an editor people press it all day, so there it is only a key. The escapes of SSH work
 * in every mode, at the beginning of a line: {@code ~.} leaves, {@code ~ Ctrl+Z} suspends, and
 * {@code ~~} is one tilde. In text that the terminal marks as pasted, no key is special. For one
 * thread.
 */
final class KeystrokeFilter {
  static final byte CTRL_C = 3;
  private static final byte CTRL_Z = 26;
  private static final byte ESCAPE = '~';
  private static final int PRESSES_UNTIL_HINT = 3;

  // The six bytes with which xterm's bracketed paste begins and ends: ESC [200~ and ESC [201~.
  private static final long PASTE_START = 0x1b5b3230307eL;
  private static final long PASTE_END = 0x1b5b3230317eL;

  /** What keys can do. */
  interface Target {
    /** Asks how the command uses its terminal now. */
    TerminalMode mode();

    /** Types into the command's terminal. */
    void send(byte[] keys);

    /** Ends the run with a signal, or asks it to end. */
    void stop(StopSignal signal);

    /** Returns to the local shell for good. */
    void leave();

    /** Returns to the local shell until {@code fg}. */
    void suspend();

    /** Tells the user of {@code ~.}, once. */
    void hint();
  }

  private final Target target;
  private final ByteArrayOutputStream pending = new ByteArrayOutputStream();
  private boolean isLineStart = true;
  private boolean isEscaped;
  private boolean isPasting;
  private long lastSixBytes;

  /** Presses of Ctrl+C since the last other key. */
  private int presses;

  /** Whether one of those presses has found a program that reads keys. */
  private boolean isKey;

  private boolean hasInterrupted;
  private boolean hasTerminated;
  private boolean hasHinted;

  KeystrokeFilter(Target target) {
    this.target = target;
  }

  void accept(byte[] keys, int length) {
    for (int i = 0; i < length; i++) {
      accept(keys[i]);
    }
    flush();
  }

  private void accept(byte key) {
    lastSixBytes = (lastSixBytes << 8 | (key & 0xff)) & 0xffff_ffff_ffffL;
    if (isPasting) {
      isPasting = lastSixBytes != PASTE_END;
      type(key);
      return;
    }
    isPasting = lastSixBytes == PASTE_START;
    boolean wasEscaped = isEscaped;
    isEscaped = isLineStart && key == ESCAPE;
    isLineStart = key == '\r' || key == '\n';
    if (wasEscaped && (key == '.' || key == CTRL_Z)) {
      flush();
      isLineStart = true;
      if (key == '.') {
        target.leave();
      } else {
        target.suspend();
      }
      return;
    } else if (wasEscaped && key != ESCAPE) {
      type(ESCAPE);
    }
    if (key == CTRL_C) {
      interrupt();
    } else if (key == CTRL_Z && mode() == TerminalMode.ORDINARY) {
      // No shell over there could take over, and the kernel would discard the signal.
      target.suspend();
    } else if (!isEscaped) {
      type(key);
    }
  }

  private void type(byte key) {
    presses = 0;
    isKey = false;
    pending.write(key);
  }

  private void interrupt() {
    presses++;
    // A prompt is in canonical mode for a moment after each press, so one answer holds for the row.
    isKey = !hasTerminated && (isKey || mode() != TerminalMode.ORDINARY);
    if (hasTerminated) {
      target.stop(StopSignal.KILL);
    } else if (!isKey && presses > 1) {
      hasTerminated = true;
      target.stop(StopSignal.TERMINATE);
    } else if (!isKey && !hasInterrupted) {
      // A job takes each signal once, so a later SIGINT has to come from the terminal.
      hasInterrupted = true;
      target.stop(StopSignal.INTERRUPT);
    } else {
      if (presses == PRESSES_UNTIL_HINT && !hasHinted) {
        hasHinted = true;
        target.hint();
      }
      pending.write(CTRL_C);
    }
  }

  private TerminalMode mode() {
    flush();
    return target.mode();
  }

  private void flush() {
    if (pending.size() > 0) {
      target.send(pending.toByteArray());
      pending.reset();
    }
  }
}
