package io.grapevine.run.terminal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A message on the channel of a shell inside a run: one byte for its kind, two bytes for the length
 * of its body in big-endian order, and the body.
 */
@SuppressWarnings("ArrayRecordComponent") // It is passed on, and never compared.
public record ShellMessage(Kind kind, byte[] body) {
  /** The longest body, in bytes. */
  public static final int BODY_MAX = 0xffff;

  /** A line for {@code sh} that becomes the best shell that the machine has. */
  public static final String START_SHELL = "exec \"$(command -v bash || echo /bin/sh)\"";

  /** The kinds of message. Their order gives their numbers. */
  public enum Kind {
    /** Keys for the shell, or its output. */
    DATA,
    /** The new {@link WindowSize}, as text. */
    RESIZE,
    /** The exit status of the shell, as text. It is the worker's last message. */
    EXIT
  }

  /** Whether a text can be the value of {@code TERM}. */
  public static boolean isTerminalType(String text) {
    return text.matches("[\\w.+-]{1,64}");
  }

  /** A message whose body is the text of a value. */
  public static ShellMessage of(Kind kind, Object value) {
    return new ShellMessage(kind, value.toString().getBytes(US_ASCII));
  }

  /** Reads the next message; empty at the end of the stream. */
  public static Optional<ShellMessage> read(InputStream from) throws IOException {
    int kind = from.read();
    if (kind < 0) {
      return Optional.empty();
    } else if (kind >= Kind.values().length) {
      throw new IOException("The channel of a shell has no message of the kind " + kind + ".");
    }
    DataInputStream data = new DataInputStream(from);
    byte[] body = new byte[data.readUnsignedShort()];
    data.readFully(body);
    return Optional.of(new ShellMessage(Kind.values()[kind], body));
  }

  /** Writes and flushes the message. Several threads may write to one stream. */
  @SuppressWarnings("EnumOrdinal")
  public void writeTo(OutputStream to) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(3 + body.length);
    bytes.put((byte) kind.ordinal()).putShort((short) body.length).put(body);
    synchronized (to) {
      to.write(bytes.array());
      to.flush();
    }
  }

  /** The body as text. */
  public String text() {
    return new String(body, US_ASCII);
  }
}
