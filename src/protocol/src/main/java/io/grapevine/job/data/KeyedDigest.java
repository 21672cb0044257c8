package io.grapevine.job.data;

import java.io.IOException;
import java.security.GeneralSecurityException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Digests content that comes in pieces, with a key (HMAC-SHA256, RFC 2104). Without the key, a
 * guess of the content cannot be checked. Not thread-safe.
 */
public final class KeyedDigest {
  private static final String ALGORITHM = "HmacSHA256";

  private final Mac mac;

  public KeyedDigest(Bytes key) {
    // The JDK refuses an empty key. HMAC pads keys with zeros, so one zero is the same key.
    byte[] bytes = key.size() == 0 ? new byte[1] : key.array();
    try {
      mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(bytes, ALGORITHM));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has " + ALGORITHM, e);
    }
  }

  /** Adds the next piece. */
  public void add(Bytes piece) {
    mac.update(piece.array());
  }

  /**
   * Adds bytes of any size.
   *
   * @param onProgress runs after each piece
   */
  public void add(Bytes bytes, Runnable onProgress) throws IOException {
    bytes.forEachPiece(
        piece -> {
          add(Bytes.wrap(piece));
          onProgress.run();
        });
  }

  /** Returns what {@link #finish} would return after this piece, without adding the piece. */
  public Digest peek(Bytes piece) {
    try {
      return Digest.ofDigest(((Mac) mac.clone()).doFinal(piece.array()));
    } catch (CloneNotSupportedException e) {
      throw new IllegalStateException("the security provider cannot clone " + ALGORITHM, e);
    }
  }

  /** The digest of all pieces. Called once, at the end. */
  public Digest finish() {
    return Digest.ofDigest(mac.doFinal());
  }
}
