package io.grapevine.libp2p.transport;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * A secure channel as a pair of plain streams, for a greeting, and for the negotiation of the
 * multiplexer with peers that do not name it in the Noise handshake. Written bytes are sent when a
 * read has to wait.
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

  /** Sends what was written. */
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

  /** What was received behind the negotiation. */
  byte[] unread() {
    return received.readAllBytes();
  }
}
