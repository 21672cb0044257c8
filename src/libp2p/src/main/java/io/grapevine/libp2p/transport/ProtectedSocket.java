package io.grapevine.libp2p.transport;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.libp2p.pnet.NetworkCipher;
import io.grapevine.libp2p.pnet.PreSharedKey;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A socket and its streams, which are encrypted with a network key if there is one. Each side sends
 * a nonce before its first byte.
 *
 * @param key the key that secures the connection; null if the host has no private network
 */
record ProtectedSocket(
    RawConnection socket, InputStream in, OutputStream out, @Nullable PreSharedKey key) {
  /**
   * The plaintext that starts every connection in both directions. It is used to recognise the
   * correct key.
   */
  private static final byte[] BEGINNING = "\u0013/multistream/1.0.0\n".getBytes(US_ASCII);

  private static final int CHUNK_BYTES = 16 << 10;

  /** Wraps a socket without encryption. */
  static ProtectedSocket plain(RawConnection socket) throws IOException {
    return new ProtectedSocket(socket, socket.input(), socket.output(), null);
  }

  /** Wraps an outbound connection. */
  static ProtectedSocket dialed(RawConnection socket, PreSharedKey key, RandomGenerator random)
      throws IOException {
    return new ProtectedSocket(
        socket,
        new Decrypting(socket.input(), key),
        new Encrypting(socket.output(), key, nonce(random), true),
        key);
  }

  /**
   * Wraps an inbound connection, and detects its key by trial decryption of the first bytes. Until
   * the key is known, we send nothing but our 24-byte nonce, which js-libp2p waits for. The nonce
   * is sent only after the remote's nonce has arrived.
   *
   * @param keys the accepted keys, most likely first
   * @param limited the input of the socket, with the deadline of the upgrade
   * @throws ForeignNetworkException if none of the keys matches
   */
  static ProtectedSocket accepted(
      RawConnection socket, List<PreSharedKey> keys, DeadlineInput limited, RandomGenerator random)
      throws IOException {
    byte[] theirs = read(limited, NetworkCipher.NONCE_BYTES);
    byte[] ours = nonce(random);
    socket.output().write(ours);
    byte[] first = read(limited, BEGINNING.length);
    for (PreSharedKey key : keys) {
      NetworkCipher cipher = new NetworkCipher(key, theirs);
      byte[] plain = new byte[first.length];
      cipher.apply(first, 0, first.length, plain, 0);
      if (Arrays.equals(plain, BEGINNING)) {
        return new ProtectedSocket(
            socket,
            new Decrypting(socket.input(), key, cipher, plain),
            new Encrypting(socket.output(), key, ours, false),
            key);
      }
    }
    throw new ForeignNetworkException("the remote does not have the key of this network", null);
  }

  Optional<PreSharedKey> networkKey() {
    return Optional.ofNullable(key);
  }

  /** Encrypts, in place, bytes that the caller writes to the raw socket itself. */
  void encrypt(byte[] bytes, int offset, int length) {
    if (out instanceof Encrypting encrypting) {
      encrypting.cipher.apply(bytes, offset, length, bytes, offset);
    }
  }

  /** Decrypts, in place, bytes that the caller has read from the raw socket after the handshake. */
  void decrypt(byte[] bytes, int offset, int length) {
    if (in instanceof Decrypting decrypting) {
      Objects.requireNonNull(decrypting.cipher).apply(bytes, offset, length, bytes, offset);
    }
  }

  private static byte[] nonce(RandomGenerator random) {
    byte[] nonce = new byte[NetworkCipher.NONCE_BYTES];
    random.nextBytes(nonce);
    return nonce;
  }

  private static byte[] read(InputStream in, int length) throws IOException {
    byte[] bytes = in.readNBytes(length);
    if (bytes.length < length) {
      throw new EOFException("connection closed during the network key exchange");
    }
    return bytes;
  }

  /** Decrypts the input. The remote's nonce is consumed by the first read. */
  private static final class Decrypting extends FilterInputStream {
    private final PreSharedKey key;
    private @Nullable NetworkCipher cipher;

    /** Bytes that were already read and decrypted during key detection. */
    private final byte[] ready;

    private int taken;

    Decrypting(InputStream in, PreSharedKey key) {
      this(in, key, null, new byte[0]);
    }

    Decrypting(InputStream in, PreSharedKey key, @Nullable NetworkCipher cipher, byte[] ready) {
      super(in);
      this.key = key;
      this.cipher = cipher;
      this.ready = ready;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      if (taken < ready.length) {
        int count = Math.min(length, ready.length - taken);
        System.arraycopy(ready, taken, target, offset, count);
        taken += count;
        return count;
      }
      NetworkCipher known = cipher;
      int count;
      if (known == null) {
        known = new NetworkCipher(key, ProtectedSocket.read(in, NetworkCipher.NONCE_BYTES));
        cipher = known;
        count = readFirst(target, offset, length);
      } else {
        count = in.read(target, offset, length);
      }
      if (count > 0) {
        known.apply(target, offset, count, target, offset);
      }
      return count;
    }

    /**
     * Performs the first read after the nonce. An EOF or reset here means that the remote has a
     * different key and could not decrypt our data.
     */
    private int readFirst(byte[] target, int offset, int length) throws IOException {
      try {
        int count = in.read(target, offset, length);
        if (count >= 0) {
          return count;
        }
      } catch (SocketException reset) {
        throw new ForeignNetworkException("the remote rejected our network key", reset);
      }
      throw new ForeignNetworkException("the remote rejected our network key", null);
    }
  }

  /** Encrypts into a separate buffer, because the caller's array must not be modified. */
  private static final class Encrypting extends OutputStream {
    private final OutputStream out;
    private final NetworkCipher cipher;

    /** The output buffer. It starts with the nonce if that has not been sent yet. */
    private byte[] buffer;

    private int waiting;

    Encrypting(OutputStream out, PreSharedKey key, byte[] nonce, boolean isUnsent) {
      this.out = out;
      this.cipher = new NetworkCipher(key, nonce);
      this.buffer = nonce;
      this.waiting = isUnsent ? nonce.length : 0;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        int count = Math.min(length - done, CHUNK_BYTES);
        if (waiting + count > buffer.length) {
          buffer = Arrays.copyOf(buffer, Math.max(waiting + count, 2 * buffer.length));
        }
        cipher.apply(source, offset + done, count, buffer, waiting);
        out.write(buffer, 0, waiting + count);
        waiting = 0;
        done += count;
      }
    }

    @Override
    public void flush() throws IOException {
      out.flush();
    }
  }
}
