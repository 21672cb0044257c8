package io.grapevine.cli.client;

import io.grapevine.coordination.channel.JobChannel;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import tools.jackson.databind.JsonNode;

/**
 * The client's end of a channel: the frames of RFC 6455 after the handshake. A binary message
 * carries bytes, an empty one ends its direction, and a text message reports an error.
 */
final class WebSocketJobChannel implements JobChannel {
  /** The longest body whose length fits into two bytes. */
  private static final int BODY_MAX = 0xffff;

  private static final int FINAL = 0x80;
  private static final int MASKED = 0x80;
  private static final int LENGTH_16 = 126;
  private static final int LENGTH_64 = 127;

  private static final int CONTINUATION = 0;
  private static final int TEXT = 1;
  private static final int BINARY = 2;
  private static final int CLOSE = 8;
  private static final int PING = 9;
  private static final int PONG = 10;

  private final String name;
  private final String service;
  private final Closeable socket;
  private final DataInputStream in;
  private final OutputStream out;
  private final Input input = new Input();
  private final Output output = new Output();

  /**
   * @param service the URL of the peer, for messages
   */
  WebSocketJobChannel(
      String name, String service, Closeable socket, InputStream in, OutputStream out) {
    this.name = name;
    this.service = service;
    this.socket = socket;
    this.in = new DataInputStream(in);
    this.out = out;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public InputStream input() {
    return input;
  }

  @Override
  public OutputStream output() {
    return output;
  }

  @Override
  public void closeWrite() throws IOException {
    output.close();
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException closed) {
      // The connection is gone either way.
    }
  }

  private final class Input extends InputStream {
    /** Unread bytes of the present frame; -1 after the end. */
    private long remaining;

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, bytes.length);
      try {
        while (remaining == 0 && length > 0) {
          readFrame();
        }
        if (remaining < 0) {
          return -1;
        }
        int count = in.read(bytes, offset, (int) Math.min(length, remaining));
        if (count < 0) {
          throw new EOFException();
        }
        remaining -= count;
        return count;
      } catch (PeerException reported) {
        throw reported;
      } catch (EOFException closed) {
        throw PeerClient.silent(service, new EOFException("it has closed the connection"));
      } catch (IOException broken) {
        throw PeerClient.silent(service, broken);
      }
    }

    private void readFrame() throws IOException {
      int first = in.readUnsignedByte();
      int second = in.readUnsignedByte();
      long length =
          switch (second) {
            case LENGTH_16 -> in.readUnsignedShort();
            case LENGTH_64 -> in.readLong();
            default -> second;
          };
      int opcode = first & ~FINAL;
      if (second >= MASKED || length < 0 || (opcode >= CLOSE && length >= LENGTH_16)) {
        throw new IOException("it has sent a malformed WebSocket frame");
      }
      switch (opcode) {
        case BINARY, CONTINUATION ->
            remaining = length == 0 && first == (FINAL | BINARY) ? -1 : length;
        case TEXT -> {
          JsonNode error = Json.read(in.readNBytes((int) Math.min(length, BODY_MAX)));
          throw new PeerException(error.path("status").asInt(0), error.path("detail").asString(""));
        }
        case PING -> output.send(PONG, in.readNBytes((int) length), 0, (int) length);
        case PONG -> in.skipNBytes(length);
        case CLOSE -> throw new EOFException();
        default -> throw new IOException("it has sent an unknown WebSocket frame");
      }
    }
  }

  private final class Output extends OutputStream {
    private boolean isClosed;

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, bytes.length);
      if (isClosed) {
        throw new IOException("the output of the channel is closed");
      }
      for (int done = 0; done < length; done += BODY_MAX) {
        send(BINARY, bytes, offset + done, Math.min(BODY_MAX, length - done));
      }
    }

    @Override
    public synchronized void close() throws IOException {
      if (!isClosed) {
        isClosed = true;
        send(BINARY, new byte[0], 0, 0);
      }
    }

    synchronized void send(int opcode, byte[] body, int offset, int length) throws IOException {
      ByteBuffer frame = ByteBuffer.allocate(length + 8).put((byte) (FINAL | opcode));
      if (length < LENGTH_16) {
        frame.put((byte) (MASKED | length));
      } else {
        frame.put((byte) (MASKED | LENGTH_16)).putShort((short) length);
      }
      byte[] mask = new byte[4];
      ThreadLocalRandom.current().nextBytes(mask);
      int start = frame.put(mask).position();
      byte[] bytes = frame.array();
      for (int i = 0; i < length; i++) {
        bytes[start + i] = (byte) (body[offset + i] ^ mask[i & 3]);
      }
      try {
        out.write(bytes, 0, start + length);
      } catch (IOException broken) {
        throw PeerClient.silent(service, broken);
      }
    }
  }
}
