package io.grapevine.run.supervisor;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.OutputStream;

/**
 * What a terminal in canonical mode does with keys and output, for a command that has only pipes.
 * The user's own terminal is raw. Without this, typing would be invisible, Enter would end no line,
 * and each line of output would begin where the last one ended. For one thread.
 */
final class LineDiscipline {
  private static final int LINE_BYTES_MAX = 4096;
  private static final byte CTRL_C = 3;
  private static final byte CTRL_D = 4;
  private static final byte CTRL_U = 21;
  private static final byte BACKSPACE = 8;
  private static final byte DELETE = 127;
  private static final byte ESCAPE = 27;

  private final OutputStream command;
  private final OutputStream screen;
  private final Runnable interrupt;
  private final byte[] line = new byte[LINE_BYTES_MAX];
  private int length;

  /** Whether the bytes are those of a key such as an arrow, which is dropped. */
  private boolean isInEscape;

  /**
   * @param command gets whole lines, and is closed by Ctrl+D
   * @param screen gets the echo
   * @param interrupt is called for Ctrl+C
   */
  LineDiscipline(OutputStream command, OutputStream screen, Runnable interrupt) {
    this.command = command;
    this.screen = screen;
    this.interrupt = interrupt;
  }

  /** Output with a carriage return in front of each line feed that has none. */
  static byte[] forScreen(byte[] output) {
    return new String(output, ISO_8859_1).replaceAll("\r?\n", "\r\n").getBytes(ISO_8859_1);
  }

  void type(byte[] keys) throws IOException {
    for (byte key : keys) {
      if (isInEscape && key >= ' ') {
        isInEscape = key == '[' || key == 'O' || key < '@';
      } else {
        isInEscape = key == ESCAPE;
        type(key);
      }
    }
  }

  private void type(byte key) throws IOException {
    switch (key) {
      case '\r', '\n' -> {
        screen.write("\r\n".getBytes(US_ASCII));
        flush();
        command.write('\n');
      }
      case BACKSPACE, DELETE -> erase();
      case CTRL_U -> {
        while (length > 0) {
          erase();
        }
      }
      case CTRL_C -> {
        length = 0;
        interrupt.run();
      }
      case CTRL_D -> {
        if (length == 0) {
          command.close();
        }
        flush();
      }
      case ESCAPE -> {}
      default -> {
        if (length == line.length) {
          flush();
        }
        line[length++] = key;
        screen.write(key);
      }
    }
  }

  /** Passes on a line that has no end yet. */
  void flush() throws IOException {
    if (length > 0) {
      command.write(line, 0, length);
      length = 0;
    }
  }

  /** Removes the last character, which may have several bytes in UTF-8. */
  private void erase() throws IOException {
    if (length > 0) {
      do {
        length--;
      } while (length > 0 && (line[length] & 0xc0) == 0x80);
      screen.write("\b \b".getBytes(US_ASCII));
    }
  }
}
