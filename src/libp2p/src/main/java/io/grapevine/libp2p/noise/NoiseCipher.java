package io.grapevine.libp2p.noise;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;

/** The two ciphers of the Noise Protocol Framework, revision 34, sections 12.3 and 12.4. */
public enum NoiseCipher {
  /** ChaCha20-Poly1305, which every libp2p peer has. */
  CHACHA_POLY("/noise", "ChaChaPoly", "ChaCha20-Poly1305", "ChaCha20"),

  /**
   * AES-256-GCM, which is several times as fast on a processor with instructions for it. libp2p
   * does not define it, so it has a protocol id of its own.
   */
  AES_GCM("/grapevine/1/noise-aesgcm", "AESGCM", "AES/GCM/NoPadding", "AES");

  private static final int NONCE_BYTES = 12;

  private final String protocolId;
  final String protocolName;
  final String transformation;
  final String keyAlgorithm;

  NoiseCipher(String protocolId, String name, String transformation, String keyAlgorithm) {
    this.protocolId = protocolId;
    this.protocolName = "Noise_XX_25519_" + name + "_SHA256";
    this.transformation = transformation;
    this.keyAlgorithm = keyAlgorithm;
  }

  /** The id under which multistream-select negotiates a handshake with this cipher. */
  public String protocolId() {
    return protocolId;
  }

  /** A nonce is 32 zero bits and the counter. The two ciphers differ in its byte order. */
  AlgorithmParameterSpec nonce(long counter) {
    ByteBuffer nonce = ByteBuffer.allocate(NONCE_BYTES).putInt(0);
    return switch (this) {
      case CHACHA_POLY ->
          new IvParameterSpec(nonce.order(ByteOrder.LITTLE_ENDIAN).putLong(counter).array());
      case AES_GCM ->
          new GCMParameterSpec(Byte.SIZE * CipherState.TAG_BYTES, nonce.putLong(counter).array());
    };
  }
}
