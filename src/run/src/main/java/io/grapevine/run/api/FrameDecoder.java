package io.grapevine.run.api;

import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;

/**
 * Decodes the frames that the client of a channel sends (RFC 6455, section 5). It passes the bytes
 * of binary messages on as they arrive, so a message may have any size. For one thread at a time.
 */
final class FrameDecoder {
  private static final int FINAL = 0x80;
  private static final int MASKED = 0x80;
  private static final int LENGTH_16 = 126;
  private static final int LENGTH_64 = 127;
  private static final int MASK_BYTES = 4;

  private static final int CONTINUATION = 0;
  private static final int BINARY = 2;
  private static final int CLOSE = 8;
  private static final int PING = 9;
  private static final int PONG = 10;

  /** Gets what the client has sent, in its order. */
  interface Listener {
    /** Some bytes of a binary message. The array is valid during the call only. */
    void onBytes(byte[] bytes, int offset, int length) throws IOException;

    /** A binary message without bytes. */
    void onEmptyMessage();

    void onPing(byte[] body);

    void onCloseFrame() throws IOException;
  }

  private final Listener listener;
  private final byte[] mask = new byte[MASK_BYTES];
  private int maskIndex;

  /** Bytes of the present data frame that have not arrived yet. */
  private long remaining;

  private boolean isInMessage;
  private boolean isMessageEmpty;

  FrameDecoder(Listener listener) {
    this.listener = listener;
  }

  /**
   * Consumes all of a buffer but an incomplete header or control frame, which has at most 130
   * bytes. The buffer must have an array, which is unmasked in place.
   *
   * @return false after a close frame
   * @throws ProtocolException if a frame is malformed, or part of a text message
   */
  boolean decode(ByteBuffer input) throws IOException {
    while (input.hasRemaining()) {
      if (remaining > 0) {
        int length = (int) Math.min(remaining, input.remaining());
        remaining -= length;
        int start = input.arrayOffset() + input.position();
        unmask(input.array(), start, length);
        listener.onBytes(input.array(), start, length);
        input.position(input.position() + length);
      } else if (!hasHeader(input)) {
        break;
      } else if (!beginFrame(input)) {
        return false;
      }
    }
    return true;
  }

  /** A control frame counts as a header, with its body. */
  private static boolean hasHeader(ByteBuffer input) throws ProtocolException {
    if (input.remaining() < 2) {
      return false;
    }
    boolean isControl = (input.get(input.position()) & CLOSE) != 0;
    int second = input.get(input.position() + 1);
    int length = second & (MASKED - 1);
    require((second & MASKED) != 0 && (!isControl || length < LENGTH_16));
    int further =
        switch (length) {
          case LENGTH_16 -> Short.BYTES;
          case LENGTH_64 -> Long.BYTES;
          default -> isControl ? length : 0;
        };
    return input.remaining() >= 2 + MASK_BYTES + further;
  }

  private boolean beginFrame(ByteBuffer input) throws IOException {
    int first = Byte.toUnsignedInt(input.get());
    int shortLength = input.get() & (MASKED - 1);
    long length =
        switch (shortLength) {
          case LENGTH_16 -> Short.toUnsignedInt(input.getShort());
          case LENGTH_64 -> input.getLong();
          default -> shortLength;
        };
    input.get(mask);
    maskIndex = 0;
    switch (first) {
      case FINAL | CLOSE -> listener.onCloseFrame();
      case FINAL | PING -> {
        byte[] body = new byte[shortLength];
        input.get(body);
        unmask(body, 0, body.length);
        listener.onPing(body);
      }
      case FINAL | PONG -> input.position(input.position() + shortLength);
      default -> beginData(first, length);
    }
    return first != (FINAL | CLOSE);
  }

  private void beginData(int first, long length) throws ProtocolException {
    require(length >= 0 && (first & ~FINAL) == (isInMessage ? CONTINUATION : BINARY));
    isMessageEmpty = length == 0 && (isMessageEmpty || !isInMessage);
    isInMessage = (first & FINAL) == 0;
    remaining = length;
    if (isMessageEmpty && !isInMessage) {
      listener.onEmptyMessage();
    }
  }

  private void unmask(byte[] bytes, int start, int length) {
    if ((mask[0] | mask[1] | mask[2] | mask[3]) != 0) {
      for (int i = 0; i < length; i++) {
        bytes[start + i] ^= mask[(maskIndex + i) & 3];
      }
    }
    maskIndex = (maskIndex + length) & 3;
  }

  private static void require(boolean isValid) throws ProtocolException {
    if (!isValid) {
      throw new ProtocolException("a WebSocket frame is malformed, or is not binary");
    }
  }
}
