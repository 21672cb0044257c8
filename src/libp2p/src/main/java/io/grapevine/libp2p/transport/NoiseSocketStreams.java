package io.grapevine.libp2p.transport;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Adapts a secure channel to a pair of plain streams. They are used for the greeting, and to
 * negotiate the multiplexer with peers that do not list one in the Noise handshake. Output is
 * flushed before a read blocks.
 */
final class NoiseSocketStreams {
  private final NoiseSocket channel;
  private final ByteArrayOutputStream unsent = new ByteArrayOutputStream();
  private ByteArrayInputStream received = new ByteArrayInputStream(new byte[0]);

  NoiseSocketStreams(NoiseSocket channel) {
    this.channel = channel;
  }

  InputStream input() {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        receive();
        return received.read();
      }

      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) {
          return 0;
        }
        receive();
        return received.read(target, offset, length);
      }
    };
  }

  OutputStream output() {
    return unsent;
  }

  /** Waits until there is something to read, or the channel has ended. */
  private void receive() throws IOException {
    int count = 0;
    while (received.available() == 0 && count >= 0) {
      send();
      ByteArrayOutputStream plaintext = new ByteArrayOutputStream();
      count = channel.receive(plaintext::write);
      received = new ByteArrayInputStream(plaintext.toByteArray());
    }
  }

  /** Sends the buffered output. */
  void send() throws IOException {
    byte[] plaintext = unsent.toByteArray();
    unsent.reset();
    for (int done = 0; done < plaintext.length; ) {
      byte[] buffer = channel.sendBuffer(plaintext.length - done);
      int start = channel.plaintextStart();
      int count = Math.min(plaintext.length - done, channel.plaintextLimit() - start);
      System.arraycopy(plaintext, done, buffer, start, count);
      channel.send(start + count);
      done += count;
    }
  }

  /** Returns the bytes that were received but not consumed by the negotiation. */
  byte[] unread() {
    return received.readAllBytes();
  }
}
