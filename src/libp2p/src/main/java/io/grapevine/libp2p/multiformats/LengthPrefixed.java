package io.grapevine.libp2p.multiformats;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/** Reads and writes varint length-prefixed frames, as used by most libp2p protocols. */
public final class LengthPrefixed {

  private LengthPrefixed() {}

  /** Returns the message with its length prefix. */
  public static byte[] frame(byte[] message) {
    ByteBuffer out = ByteBuffer.allocate(UnsignedVarint.sizeOf(message.length) + message.length);
    UnsignedVarint.write(message.length, out);
    return out.put(message).array();
  }

  /** Writes one frame, and flushes. */
  public static void send(OutputStream out, byte[] message) throws IOException {
    out.write(frame(message));
    out.flush();
  }

  /**
   * Reads one frame. Memory is allocated as data arrives, rather than up front for the declared
   * length.
   *
   * @param limit the maximum message size in bytes, excluding the prefix
   * @return the message, possibly empty
   * @throws EOFException if the stream ends where a frame would begin
   * @throws MalformedException if the length is malformed or above the limit, or the stream ends
   *     inside the frame
   */
  public static byte[] read(InputStream in, int limit) throws IOException {
    int length = (int) UnsignedVarint.read(in, limit);
    byte[] message = in.readNBytes(length);
    if (message.length < length) {
      throw new MalformedException(
          "stream ended after " + message.length + " of " + length + " bytes of a frame");
    }
    return message;
  }
}
