package io.grapevine.coordination.channel;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigInteger;
import java.security.MessageDigest;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;

/**
 * Proves that a forwarded call comes from this process. The socket alone does not: other programs
 * of the same user can open it. The secret is in memory only.
 */
public final class TunnelSecret {
  /** The header that has the secret. */
  public static final String HEADER = "Grapevine-Tunnel";

  private static final String SECRET = new BigInteger(128, new SecureRandom()).toString(32);

  private TunnelSecret() {}

  /** The complete header line with the secret, including CRLF. */
  public static String line() {
    return HEADER + ": " + SECRET + "\r\n";
  }

  /** Compares a text with the secret in constant time. */
  public static boolean matches(@Nullable String text) {
    return text != null && MessageDigest.isEqual(SECRET.getBytes(UTF_8), text.getBytes(UTF_8));
  }
}
