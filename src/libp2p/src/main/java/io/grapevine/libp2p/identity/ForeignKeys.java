package io.grapevine.libp2p.identity;

import io.grapevine.libp2p.identity.PublicKey.Verifier;
import io.grapevine.libp2p.multiformats.MalformedException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.ECFieldFp;
import java.security.spec.ECPoint;
import java.security.spec.EllipticCurve;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Verifies signatures for key types that only other implementations use. Keys are DER-encoded
 * SubjectPublicKeyInfo structures, and signatures use SHA-256.
 */
final class ForeignKeys {
  private static final int MIN_RSA_BITS = 2048;

  /** Maximum RSA key size. Larger keys take too much CPU time to verify (CVE-2023-39533). */
  private static final int MAX_RSA_BITS = 8192;

  private static final int MAX_RSA_EXPONENT_BITS = 32;

  /** The DER prefix that precedes the two coordinates of an uncompressed P-256 point. */
  private static final byte[] P256_PREFIX =
      HexFormat.of().parseHex("3059301306072a8648ce3d020106082a8648ce3d03010703420004");

  private static final int P256_BYTES = P256_PREFIX.length + 64;

  private ForeignKeys() {}

  /** Returns a verifier for RSA PKCS#1 v1.5 signatures. */
  static Verifier rsa(byte[] der) throws MalformedException {
    RSAPublicKey key = (RSAPublicKey) parse("RSA", der);
    int bits = key.getModulus().bitLength();
    if (bits < MIN_RSA_BITS || bits > MAX_RSA_BITS) {
      throw new MalformedException(
          "RSA key has %s bits, expected %s to %s".formatted(bits, MIN_RSA_BITS, MAX_RSA_BITS));
    }
    if (key.getPublicExponent().bitLength() > MAX_RSA_EXPONENT_BITS) {
      throw new MalformedException(
          "RSA exponent is longer than " + MAX_RSA_EXPONENT_BITS + " bits");
    }
    if (!Arrays.equals(key.getEncoded(), der)) {
      throw new MalformedException("RSA key is not in its shortest encoding");
    }
    return Verifier.of(key, "SHA256withRSA");
  }

  /** ECDSA on P-256. */
  static Verifier ecdsa(byte[] der) throws MalformedException {
    int prefix = P256_PREFIX.length;
    if (der.length != P256_BYTES || !Arrays.equals(der, 0, prefix, P256_PREFIX, 0, prefix)) {
      throw new MalformedException("ECDSA key is not an uncompressed point on P-256");
    }
    ECPublicKey key = (ECPublicKey) parse("EC", der);
    if (!isOnCurve(key.getW(), key.getParams().getCurve())) {
      throw new MalformedException("ECDSA key is not a point on the curve");
    }
    return Verifier.of(key, "SHA256withECDSA");
  }

  private static java.security.PublicKey parse(String algorithm, byte[] der)
      throws MalformedException {
    try {
      return KeyFactory.getInstance(algorithm).generatePublic(new X509EncodedKeySpec(der));
    } catch (GeneralSecurityException e) {
      throw new MalformedException(algorithm + " key cannot be read", e);
    }
  }

  private static boolean isOnCurve(ECPoint point, EllipticCurve curve) {
    BigInteger p = ((ECFieldFp) curve.getField()).getP();
    BigInteger x = point.getAffineX();
    BigInteger y = point.getAffineY();
    BigInteger right = x.pow(2).add(curve.getA()).multiply(x).add(curve.getB());
    return x.compareTo(p) < 0
        && y.compareTo(p) < 0
        && y.pow(2).subtract(right).mod(p).signum() == 0;
  }
}
