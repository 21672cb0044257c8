package io.grapevine.libp2p.noise;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;

/** The two ciphers of the Noise Protocol Framework, revision 34, sections 12.3 and 12.4. */
public enum NoiseCipher {
  /** ChaCha20-Poly1305, which every libp2p peer supports. */
  CHACHA_POLY("/noise", "ChaChaPoly", "ChaCha20-Poly1305", "ChaCha20"),

  /**
   * AES-256-GCM, which is several times faster on CPUs with AES instructions. It is not part of the
   * libp2p specification, so it uses a custom protocol id.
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

  /**
   * Builds the nonce from 32 zero bits and the counter, which is little-endian for ChaCha20 and
   * big-endian for AES-GCM.
   */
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
