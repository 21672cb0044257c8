package io.grapevine.run.channel.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.UnsignedVarint;
import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.JobChannel;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * One end of a channel, on any pair of byte streams. A frame is one byte for its type, the length
 * of its body as an unsigned varint, and the body. Frames add what a bare stream lacks: an end that
 * cannot be mistaken for a lost connection, and errors with a text. Flow control is left to the
 * streams, so this class holds no buffer.
 */
final class FramedJobChannel implements JobChannel {
  /** Most bytes in the body of a frame. */
  static final int BODY_MAX = 64 << 10;

  /** Bytes of the frame that ends a direction. */
  static final int END_SIZE = 2;

  private static final int MESSAGE_CHARACTERS_MAX = 1000;

  private static final int DATA = 0;
  private static final int END = 1;
  private static final int ACCEPT = 2;
  private static final int ERROR = 3;
  private static final int TEMPORARY_ERROR = 4;

  private final String name;
  private final InputStream in;
  private final OutputStream out;
  private final Runnable abort;
  private final Runnable finish;
  private final Input input = new Input();
  private final Output output = new Output();

  /** Prevents frames from interleaving, and guards writes to the next two fields. */
  private final Lock sending = new ReentrantLock();

  private volatile boolean owesAcceptance;
  private volatile boolean hasSentEnd;
  private volatile boolean hasReceivedEnd;

  /**
   * @param isWorker whether this end has to accept the channel
   * @param abort ends both streams without blocking
   * @param finish closes both streams gracefully after both directions have ended, so that bytes in
   *     transit still arrive
   */
  FramedJobChannel(
      String name,
      boolean isWorker,
      InputStream in,
      OutputStream out,
      Runnable abort,
      Runnable finish) {
    this.name = name;
    this.owesAcceptance = isWorker;
    this.in = in;
    this.out = out;
    this.abort = abort;
    this.finish = finish;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public InputStream input() throws IOException {
    accept();
    return input;
  }

  @Override
  public OutputStream output() throws IOException {
    accept();
    return output;
  }

  private void accept() throws IOException {
    if (owesAcceptance) {
      sending.lock();
      try {
        if (owesAcceptance) {
          send(ACCEPT, new byte[0], 0, 0);
          owesAcceptance = false;
        }
      } finally {
        sending.unlock();
      }
    }
  }

  /** The requester waits here for the worker's first frame. */
  void awaitAcceptance() throws IOException {
    if (readType() != ACCEPT || readLength() != 0) {
      throw new MalformedException("a channel must begin with its acceptance");
    }
  }

  @Override
  public void closeWrite() throws IOException {
    accept();
    send(END, new byte[0], 0, 0);
  }

  /** Ends this direction with an error, unless it is already closed. */
  void fail(ChannelException error) throws IOException {
    byte[] text = printable(String.valueOf(error.getMessage())).getBytes(UTF_8);
    send(error.isTemporary() ? TEMPORARY_ERROR : ERROR, text, 0, text.length);
  }

  private void send(int type, byte[] body, int offset, int length) throws IOException {
    sending.lock();
    try {
      if (!hasSentEnd) {
        hasSentEnd = type != DATA && type != ACCEPT;
        out.write(type);
        out.write(UnsignedVarint.encode(length));
        out.write(body, offset, length);
        out.flush();
      } else if (type == DATA) {
        throw new IOException("the output of the channel is closed");
      }
    } finally {
      sending.unlock();
    }
  }

  private int readType() throws IOException {
    int type = in.read();
    if (type < 0) {
      throw new EOFException("the other end has left the channel");
    } else if (type == ERROR || type == TEMPORARY_ERROR) {
      String text = printable(new String(in.readNBytes(readLength()), UTF_8));
      throw type == ERROR ? new ChannelException(text) : ChannelException.temporary(text);
    }
    return type;
  }

  private int readLength() throws IOException {
    return (int) UnsignedVarint.read(in, BODY_MAX);
  }

  /**
   * Truncates a text and blanks its control characters, because it comes from another machine and
   * may be printed to a terminal.
   */
  private static String printable(String text) {
    return text.substring(0, Math.min(text.length(), MESSAGE_CHARACTERS_MAX))
        .replaceAll("\\p{Cc}", " ");
  }

  @Override
  public void close() {
    // Close gracefully if both directions have ended, because a reset could discard the last bytes.
    (hasSentEnd && hasReceivedEnd ? finish : abort).run();
  }

  private final class Input extends InputStream {
    /** Unread bytes of the present frame; -1 after the end. */
    private int remaining;

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, bytes.length);
      if (length == 0) {
        return 0;
      }
      if (remaining == 0) {
        int type = readType();
        int size = readLength();
        if (type != (size == 0 ? END : DATA)) {
          throw new MalformedException("a channel has a frame of the wrong type or length");
        }
        hasReceivedEnd = type == END;
        remaining = type == END ? -1 : size;
      }
      if (remaining < 0) {
        return -1;
      }
      int count = in.read(bytes, offset, Math.min(length, remaining));
      if (count < 0) {
        throw new EOFException("the channel ends within a frame");
      }
      remaining -= count;
      return count;
    }
  }

  private final class Output extends OutputStream {
    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, bytes.length);
      for (int done = 0; done < length; done += BODY_MAX) {
        send(DATA, bytes, offset + done, Math.min(BODY_MAX, length - done));
      }
    }

    @Override
    public void close() throws IOException {
      closeWrite();
    }
  }
}
