package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.Terminal;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;

/**
 * Turns the output of a run into lines of the type {@code output}, for {@code logs --json}. A line
 * has whatever has arrived, but never a part of a character. Bytes that are not UTF-8 become
 * U+FFFD.
 */
final class JsonOutput implements Closeable {
  private final Terminal terminal;
  private final Stream out = new Stream("stdout");
  private final Stream errors = new Stream("stderr");

  JsonOutput(Terminal terminal) {
    this.terminal = terminal;
  }

  /** The terminal to which the output is to be copied; without {@code --json}, the given one. */
  Terminal terminal() {
    return terminal.json().isOn()
        ? terminal.withOutput(
            new PrintStream(out, false, UTF_8), new PrintStream(errors, false, UTF_8))
        : terminal;
  }

  @Override
  public void close() throws IOException {
    out.print(ByteBuffer.allocate(0), true);
    errors.print(ByteBuffer.allocate(0), true);
  }

  private final class Stream extends OutputStream {
    private final String name;
    private final CharsetDecoder decoder =
        UTF_8.newDecoder().onMalformedInput(CodingErrorAction.REPLACE);

    /** The first bytes of a character whose others have not arrived. */
    private ByteBuffer rest = ByteBuffer.allocate(0);

    Stream(String name) {
      this.name = name;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      print(ByteBuffer.wrap(bytes, offset, length), false);
    }

    synchronized void print(ByteBuffer bytes, boolean isLast) {
      rest = ByteBuffer.allocate(rest.remaining() + bytes.remaining()).put(rest).put(bytes).flip();
      CharBuffer text = CharBuffer.allocate(rest.remaining());
      decoder.reset().decode(rest, text, isLast);
      if (text.flip().hasRemaining()) {
        terminal.json().line("output").with("stream", name).with("text", text).print();
      }
    }
  }
}
