package io.grapevine.libp2p.pnet;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.IntBuffer;
import org.bouncycastle.crypto.engines.XSalsa20Engine;
import org.bouncycastle.crypto.params.KeyParameter;
import org.bouncycastle.crypto.params.ParametersWithIV;

/**
 * Applies XSalsa20 to one direction of a connection. Encryption and decryption are the same
 * operation. Not thread-safe.
 */
public final class NetworkCipher {
  /** Size in bytes of the nonce that precedes the encrypted data. */
  public static final int NONCE_BYTES = 24;

  private final KeyStream stream = new KeyStream();
  private final byte[] block = new byte[KeyStream.BLOCK_BYTES];

  /** Number of bytes already consumed from the current keystream block. */
  private int used = KeyStream.BLOCK_BYTES;

  /**
   * Creates the cipher for one direction of a connection.
   *
   * @param nonce {@value #NONCE_BYTES} bytes, chosen at random by the sender
   */
  public NetworkCipher(PreSharedKey key, byte[] nonce) {
    stream.init(true, new ParametersWithIV(new KeyParameter(key.toBytes()), nonce));
  }

  /** Encrypts or decrypts the next bytes. Source and target may be the same array. */
  public void apply(byte[] source, int offset, int length, byte[] target, int targetOffset) {
    for (int done = 0; done < length; ) {
      int blocks = Math.min((length - done) / block.length, KeyStream.MAX_BLOCKS);
      if (used < block.length) {
        target[targetOffset + done] = (byte) (source[offset + done] ^ block[used++]);
        done++;
      } else if (blocks > 0) {
        stream.apply(source, offset + done, blocks, target, targetOffset + done);
        done += blocks * block.length;
      } else {
        stream.next(block);
        used = 0;
      }
    }
  }

  /** Processes whole blocks, which is twice as fast as the engine's byte-by-byte implementation. */
  private static final class KeyStream extends XSalsa20Engine {
    static final int BLOCK_BYTES = 64;
    static final int MAX_BLOCKS = 32;
    private static final int BLOCK_WORDS = BLOCK_BYTES / Integer.BYTES;

    private final int[] keyWords = new int[BLOCK_WORDS];
    private final int[] words = new int[MAX_BLOCKS * BLOCK_WORDS];

    void next(byte[] target) {
      generateKeyStream(target);
      advanceCounter();
    }

    /**
     * Copies the data to an int array and back, because reading ints from a byte array is slow
     * under the C1 compiler.
     */
    void apply(byte[] source, int offset, int blocks, byte[] target, int targetOffset) {
      int count = blocks * BLOCK_WORDS;
      view(source, offset, blocks).get(words, 0, count);
      for (int start = 0; start < count; start += BLOCK_WORDS) {
        salsaCore(rounds, engineState, keyWords);
        advanceCounter();
        for (int i = 0; i < BLOCK_WORDS; i++) {
          words[start + i] ^= keyWords[i];
        }
      }
      view(target, targetOffset, blocks).put(words, 0, count);
    }

    private static IntBuffer view(byte[] bytes, int offset, int blocks) {
      return ByteBuffer.wrap(bytes, offset, blocks * BLOCK_BYTES)
          .order(ByteOrder.LITTLE_ENDIAN)
          .asIntBuffer();
    }
  }
}
