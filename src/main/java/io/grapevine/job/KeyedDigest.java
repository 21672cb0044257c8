package io.grapevine.job;

import java.io.IOException;
import java.security.GeneralSecurityException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Digests content that comes in pieces, with a key (HMAC-SHA256, RFC 2104). Without the key, a
 * guess of the content cannot be checked. For one thread at a time.
 */
public final class KeyedDigest {
  private static final String ALGORITHM = "HmacSHA256";

  private final Mac mac;
  private long size;

  /** Begins without content. */
  public KeyedDigest(Bytes key) {
    try {
      mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(key.array(), ALGORITHM));
    } catch (GeneralSecurityException missing) {
      throw new IllegalStateException("every Java platform has HMAC-SHA256", missing);
    }
  }

  /** Adds the next piece. */
  public void add(Bytes piece) {
    mac.update(piece.array());
    size += piece.size();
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

  /** Number of bytes so far. */
  public long size() {
    return size;
  }

  /** The digest of all pieces. Called once, at the end. */
  public Digest finish() {
    return Digest.ofDigest(mac.doFinal());
  }
}
