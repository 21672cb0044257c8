package io.grapevine.libp2p.transport;

import io.grapevine.libp2p.noise.CipherState;
import io.grapevine.libp2p.noise.NoiseCipher;
import io.grapevine.libp2p.noise.NoiseException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Gets AES-GCM compiled by C2 when the first large message passes. Only code from C2 uses the
 * processor's AES instructions, and the JVM compiles a method after a few thousand calls, whatever
 * their size. With large messages alone, the first 200 MB would be encrypted at a tenth of the
 * later speed or less. A burst of small messages makes these calls in a fraction of a second.
 * ChaCha20 makes many calls for each message, so it is soon fast without a warm-up.
 */
final class CipherWarmUp {
  /** The instance for all connections, because compiled code belongs to the JVM. */
  static final CipherWarmUp SHARED =
      new CipherWarmUp(task -> Thread.ofPlatform().daemon().name("cipher-warm-up").start(task));

  private static final int LARGE_MESSAGE_BYTES = CipherState.MAX_MESSAGE_BYTES / 2;
  private static final int MESSAGES = 20_000;

  /**
   * The JDK takes another branch for less than about a kilobyte. Code that was compiled for such
   * messages is discarded at the next large one, and is then slow for longer than without a
   * warm-up.
   */
  private static final int MESSAGE_BYTES = 2_048;

  private final Executor background;
  private final AtomicBoolean hasStarted = new AtomicBoolean();

  CipherWarmUp(Executor background) {
    this.background = background;
  }

  /** Starts the warm-up if this is the first large message with AES-GCM. */
  void onMessage(NoiseCipher cipher, int bytes) {
    if (cipher == NoiseCipher.AES_GCM
        && bytes > LARGE_MESSAGE_BYTES
        && hasStarted.compareAndSet(false, true)) {
      background.execute(CipherWarmUp::exercise);
    }
  }

  private static void exercise() {
    CipherState sender = CipherState.insecure(NoiseCipher.AES_GCM);
    CipherState receiver = CipherState.insecure(NoiseCipher.AES_GCM);
    byte[] message = new byte[MESSAGE_BYTES + CipherState.TAG_BYTES];
    try {
      for (int i = 0; i < MESSAGES; i++) {
        int length = sender.encrypt(message, 0, MESSAGE_BYTES, message, 0);
        var _ = receiver.decrypt(message, 0, length, message, 0);
      }
    } catch (NoiseException impossible) {
      throw new IllegalStateException("the cipher cannot decrypt its own message", impossible);
    }
  }
}
