package io.grapevine.libp2p.transport;

import io.grapevine.libp2p.noise.CipherState;
import io.grapevine.libp2p.noise.NoiseSession;
import io.grapevine.libp2p.pnet.PreSharedKey;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;

/**
 * A socket on which the Noise handshake has completed. Each message is a two-byte length followed
 * by ciphertext. One thread may receive while another sends. Both buffers start small, since most
 * connections are quiet, and grow to the maximum message size.
 *
 * <p>In a private network the underlying socket encrypts all bytes a second time, which costs seven
 * times as much as Noise does. If both peers support it, they can {@linkplain #encryptOnce turn
 * this off}.
 */
final class NoiseSocket {
  private static final int LENGTH_BYTES = 2;
  private static final int SMALL_BUFFER = 1024;
  private static final int LARGEST_MESSAGE = LENGTH_BYTES + CipherState.MAX_MESSAGE_BYTES;

  private final ProtectedSocket socket;
  private final NoiseSession noise;
  private OutputStream out;
  private InputStream in;
  private boolean isUpgrading = true;

  /** Whether the network key encrypts only the lengths of messages. */
  private boolean encryptsOnce;

  /** Whether the length prefix at the start of the buffer has already been decrypted. */
  private boolean isLengthDecrypted;

  private byte[] received = new byte[SMALL_BUFFER];
  private int receivedStart;
  private int receivedEnd;
  private byte[] sending = new byte[SMALL_BUFFER];

  /**
   * @param limited the socket's input with the upgrade deadline
   */
  NoiseSocket(ProtectedSocket socket, NoiseSession noise, DeadlineInput limited) {
    this.socket = socket;
    this.in = limited;
    this.out = socket.out();
    this.noise = noise;
  }

  /** Removes the upgrade deadline. */
  void handshakeOver() throws IOException {
    socket.socket().readTimeout(Duration.ZERO);
    in = encryptsOnce ? socket.socket().input() : socket.in();
    isUpgrading = false;
  }

  /**
   * Stops encrypting each message a second time with the network key, if there is one. Both sides
   * call it at the same point in the message sequence, directly before {@link #handshakeOver}.
   *
   * <p>The network key still provides the same two protections. It is mixed into the Noise keys, so
   * an attacker who breaks X25519 still needs it to decrypt recorded traffic. And its XSalsa20
   * streams continue to encrypt each two-byte length prefix, so all bytes on the wire still look
   * random.
   */
  void encryptOnce() throws IOException {
    Optional<PreSharedKey> key = socket.networkKey();
    if (key.isPresent()) {
      noise.sender().mixKey(key.get().toBytes());
      noise.receiver().mixKey(key.get().toBytes());
      out = socket.socket().output();
      encryptsOnce = true;
    }
  }

  RawConnection raw() {
    return socket.socket();
  }

  NoiseSession noise() {
    return noise;
  }

  /** The key of the private network that the connection belongs to. */
  Optional<PreSharedKey> networkKey() {
    return socket.networkKey();
  }

  /** Consumes the plaintext of one message from {@code buffer}. */
  @FunctionalInterface
  interface Receiver {
    void receive(byte[] buffer, int offset, int length);
  }

  /**
   * Waits for bytes and passes on the plaintext of every complete message.
   *
   * @return the number of bytes read from the socket, or -1 at the end of the stream
   */
  int receive(Receiver receiver) throws IOException {
    compactBuffer();
    // Do not read ahead during the upgrade, because later data may be encrypted differently.
    int end = isUpgrading ? LENGTH_BYTES + Math.max(0, messageLength()) : received.length;
    int count = in.read(received, receivedEnd, end - receivedEnd);
    if (count < 0) {
      if (receivedEnd > receivedStart) {
        throw new EOFException("connection ended within a message");
      }
      return -1;
    }
    receivedEnd += count;
    int length = messageLength();
    while (length >= 0 && receivedEnd - receivedStart >= LENGTH_BYTES + length) {
      int offset = receivedStart + LENGTH_BYTES;
      CipherWarmUp.SHARED.onMessage(noise.receiver().kind(), length);
      int plain = noise.receiver().decrypt(received, offset, length, received, offset);
      receivedStart = offset + length;
      isLengthDecrypted = false;
      receiver.receive(received, offset, plain);
      length = messageLength();
    }
    return count;
  }

  /**
   * Returns the length of the message at the start of the buffer, or -1 if its prefix has not
   * arrived yet.
   */
  private int messageLength() {
    if (receivedEnd - receivedStart < LENGTH_BYTES) {
      return -1;
    }
    if (encryptsOnce && !isLengthDecrypted) {
      socket.decrypt(received, receivedStart, LENGTH_BYTES);
      isLengthDecrypted = true;
    }
    return ((received[receivedStart] & 0xff) << 8) | (received[receivedStart + 1] & 0xff);
  }

  /** Moves the partial message to the front of the buffer, growing the buffer if necessary. */
  private void compactBuffer() {
    int kept = receivedEnd - receivedStart;
    int needed = LENGTH_BYTES + Math.max(0, messageLength());
    boolean full = kept == 0 && receivedEnd == received.length;
    int size = Math.max(received.length, needed);
    if (full || needed > received.length) {
      size = Math.min(LARGEST_MESSAGE, Math.max(needed, received.length * 2));
    }
    byte[] target = size > received.length ? new byte[size] : received;
    System.arraycopy(received, receivedStart, target, 0, kept);
    received = target;
    receivedStart = 0;
    receivedEnd = kept;
  }

  /**
   * Returns the buffer to write plaintext into, between {@link #plaintextStart} and {@link
   * #plaintextLimit}.
   */
  byte[] sendBuffer(int expected) {
    int wanted = LENGTH_BYTES + expected + CipherState.TAG_BYTES;
    if (wanted > sending.length) {
      int size = Math.min(LARGEST_MESSAGE, Math.max(wanted, sending.length * 2));
      sending = size > sending.length ? Arrays.copyOf(sending, size) : sending;
    }
    return sending;
  }

  int plaintextStart() {
    return LENGTH_BYTES;
  }

  int plaintextLimit() {
    return sending.length - CipherState.TAG_BYTES;
  }

  /**
   * Encrypts and sends the plaintext that ends at {@code end}; returns the bytes written to the
   * socket.
   */
  int send(int end) throws IOException {
    CipherWarmUp.SHARED.onMessage(noise.sender().kind(), end - LENGTH_BYTES);
    int length =
        noise.sender().encrypt(sending, LENGTH_BYTES, end - LENGTH_BYTES, sending, LENGTH_BYTES);
    sending[0] = (byte) (length >> 8);
    sending[1] = (byte) length;
    if (encryptsOnce) {
      socket.encrypt(sending, 0, LENGTH_BYTES);
    }
    out.write(sending, 0, LENGTH_BYTES + length);
    return LENGTH_BYTES + length;
  }

  /** Closes the write side. Receiving continues. */
  void endOutput() throws IOException {
    socket.socket().closeWrite();
  }

  /** Closes the socket, which unblocks any pending read or write. */
  void close() {
    Sockets.closeQuietly(socket.socket());
  }
}
