package io.grapevine.run.socket;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * One message on the socket: a byte for its kind, the length of its body in four bytes
 * (big-endian), and the body.
 *
 * <p>A conversation begins with {@link Kind#KEY} in both directions and one {@link Kind#REQUEST},
 * and ends with {@link Kind#EXIT}. If the connection breaks before that, a client that has been
 * given a <em>bookmark</em> connects again and repeats its request together with the bookmark. So a
 * command outlasts a restart of the peer, although the client does not know what a bookmark means
 * beyond its first word, which is the number of a run or 0.
 */
@SuppressWarnings("ArrayRecordComponent") // Frames are passed on, and never compared.
record Frame(Kind kind, byte[] body) {
  /** Linux limits the arguments and the environment of a process to 6 MiB. */
  static final int BODY_MAX = 16 << 20;

  /** The most bytes of input or output in one frame. */
  static final int PIECE_MAX = 256 << 10;

  /** The kinds of frame, each with the ASCII letter that stands for it. */
  enum Kind {
    /** The client's key from the {@link CommandAddress}, and in reply the peer's proof. */
    KEY('K'),
    /** From the client: an {@link Invocation}. */
    REQUEST('Q'),
    /**
     * From the peer: a bookmark, NUL, and bytes for stdout. An empty bookmark leaves the last one
     * in force. A frame without bytes is sent every second as a heartbeat.
     */
    STDOUT('1'),
    /** As {@link #STDOUT}, for stderr. */
    STDERR('2'),
    /**
     * From the peer: two numbers of eight bytes. The first is the offset of the next input that it
     * wants, and the client may forget the input before the second.
     */
    READ('R'),
    /** From the client: the offset of a {@link #READ}, and input. No input means its end. */
    INPUT('I'),
    /** From the client: the offset of a {@link #READ}, and the error; none if it is forgotten. */
    INPUT_FAILED('E'),
    /** From the peer: a question for the person at the terminal. */
    QUESTION('?'),
    /** From the peer: asks for an empty answer once all earlier output is written. */
    FLUSH('F'),
    /** From the client: "yes", "no", or nothing. */
    ANSWER('A'),
    /** From the peer: "raw", "cooked", or "suspend", which stops the client as Ctrl+Z does. */
    MODE('M'),
    /** From the client: what was typed while its terminal is raw. */
    KEYS('Y'),
    /** From the client: the size of its terminal, such as "80x24". */
    WINDOW('W'),
    /** From the client: the name of a {@link ClientSignal}. */
    SIGNAL('S'),
    /** From the peer: "SECONDS CODE". The client exits then, even if the peer has fallen silent. */
    LIMIT('L'),
    /** From the peer: the exit code in decimal digits, or {@link Session#IN_JAVA}. */
    EXIT('X');

    private final char letter;

    Kind(char letter) {
      this.letter = letter;
    }

    private static Kind of(int letter) throws ProtocolException {
      for (Kind kind : values()) {
        if (kind.letter == letter) {
          return kind;
        }
      }
      throw new ProtocolException("a frame is of an unknown kind");
    }
  }

  static Frame of(Kind kind, Object text) {
    return new Frame(kind, text.toString().getBytes(UTF_8));
  }

  /** A frame whose body begins with an offset. */
  static Frame of(Kind kind, long offset, byte[] rest) {
    return new Frame(
        kind, ByteBuffer.allocate(Long.BYTES + rest.length).putLong(offset).put(rest).array());
  }

  /**
   * Reads the next frame.
   *
   * @throws EOFException at the end of the connection
   */
  static Frame read(DataInputStream in, int bodyMax) throws IOException {
    Kind kind = Kind.of(in.readUnsignedByte());
    int length = in.readInt();
    if (length < 0 || length > bodyMax) {
      throw new ProtocolException("a frame is too long");
    }
    byte[] body = new byte[length];
    in.readFully(body);
    return new Frame(kind, body);
  }

  /** Writes the frame in one piece. Several threads may write to one stream. */
  void writeTo(OutputStream out) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(1 + Integer.BYTES + body.length);
    bytes.put((byte) kind.letter).putInt(body.length).put(body);
    synchronized (out) {
      out.write(bytes.array());
    }
  }

  String text() {
    return new String(body, UTF_8);
  }

  long offset() {
    return ByteBuffer.wrap(body).getLong();
  }

  byte[] afterOffset() {
    return Arrays.copyOfRange(body, Long.BYTES, body.length);
  }
}
