package io.grapevine.libp2p.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.testing.Randomised;
import io.grapevine.testing.Vectors;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.Signature;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Signatures match the vectors of RFC 8032 and the JDK. */
class Ed25519Test {

  /** Order of the group, RFC 8032 section 5.1. */
  private static final BigInteger ORDER =
      BigInteger.TWO.pow(252).add(new BigInteger("27742317777372353535851937790883648493"));

  private static final int S_OFFSET = 32;

  @Test
  void libraryMatchesTheRfc() throws Exception {
    for (String[] row : Vectors.rows(Ed25519Test.class, "ed25519.txt")) {
      byte[] seed = HexFormat.of().parseHex(row[0]);
      byte[] publicKey = HexFormat.of().parseHex(row[1]);
      byte[] message = row[2].equals("-") ? new byte[0] : HexFormat.of().parseHex(row[2]);
      byte[] signature = HexFormat.of().parseHex(row[3]);
      assertThat(Ed25519.publicKey(seed)).isEqualTo(publicKey);
      assertThat(Ed25519.sign(seed, publicKey, message)).isEqualTo(signature);
      assertThat(Ed25519.verifier(publicKey).verify(message, signature)).isTrue();
    }
  }

  @Test
  void libraryAgreesWithTheJdkOnRandomInput() {
    Randomised.runs(40)
        .check(
            random -> {
              byte[] seed = Randomised.bytes(random, 32, 32);
              byte[] message = Randomised.bytes(random, 0, 500);
              byte[] publicKey = Ed25519.publicKey(seed);
              byte[] signature = Ed25519.sign(seed, publicKey, message);
              byte[] changed = signature.clone();
              changed[random.nextInt(64)] ^= (byte) (1 << random.nextInt(8));
              PublicKey.Verifier verifier = Ed25519.verifier(publicKey);
              assertThat(verifier.verify(message, signature)).isTrue();
              assertThat(verifier.verify(message, changed)).isFalse();
              assertThat(verifiedByTheJdk(publicKey, message, signature)).isTrue();
            });
  }

  private static boolean verifiedByTheJdk(byte[] publicKey, byte[] message, byte[] signature)
      throws GeneralSecurityException {
    byte[] der =
        HexFormat.of().parseHex("302a300506032b6570032100" + HexFormat.of().formatHex(publicKey));
    Signature jdk = Signature.getInstance("Ed25519");
    jdk.initVerify(KeyFactory.getInstance("Ed25519").generatePublic(new X509EncodedKeySpec(der)));
    jdk.update(message);
    return jdk.verify(signature);
  }

  @Test
  void libraryRefusesAnSThatIsNotBelowTheOrder() {
    Randomised.runs(20)
        .check(
            random -> {
              byte[] seed = Randomised.bytes(random, 32, 32);
              byte[] publicKey = Ed25519.publicKey(seed);
              byte[] signature = Ed25519.sign(seed, publicKey, seed);
              byte[] malleable = signature.clone();
              writeS(malleable, readS(signature).add(ORDER));
              assertThat(Ed25519.verifier(publicKey).verify(seed, malleable)).isFalse();
            });
  }

  @Test
  void libraryRefusesSignaturesOfOtherLengthsWithoutThrowing() throws Exception {
    byte[] seed = new byte[32];
    byte[] publicKey = Ed25519.publicKey(seed);
    byte[] signature = Ed25519.sign(seed, publicKey, seed);
    for (int length : new int[] {0, 1, 32, 63, 65, 128}) {
      byte[] changed = Arrays.copyOf(signature, length);
      assertThat(Ed25519.verifier(publicKey).verify(seed, changed)).isFalse();
    }
  }

  @Test
  void libraryRefusesAKeyThatIsNoPoint() {
    // y = 2 has no x on the curve.
    byte[] noPoint = new byte[32];
    noPoint[0] = 2;
    assertThatThrownBy(() -> Ed25519.verifier(noPoint)).isInstanceOf(MalformedException.class);
  }

  @Test
  void libraryRefusesKeysOfSmallOrderAndThoseThatAreNotCanonical() {
    BigInteger prime = BigInteger.TWO.pow(255).subtract(BigInteger.valueOf(19));
    BigInteger eighth = ofOrderEight(prime);
    List<BigInteger> ys =
        List.of(
            BigInteger.ZERO,
            BigInteger.ONE,
            prime.subtract(BigInteger.ONE),
            eighth,
            prime.subtract(eighth),
            prime,
            prime.add(BigInteger.ONE),
            // 9 is the y of a point.
            prime.add(BigInteger.valueOf(9)));
    for (BigInteger y : ys) {
      for (int sign : new int[] {0, 0x80}) {
        byte[] key = new byte[32];
        for (int i = 0; i < key.length; i++) {
          key[i] = y.shiftRight(8 * i).byteValue();
        }
        key[31] |= (byte) sign;
        assertThatThrownBy(() -> Ed25519.verifier(key))
            .as("y = %s", y)
            .isInstanceOf(MalformedException.class);
      }
    }
  }

  /** The smaller root of d y^4 + 2 y^2 = 1, which holds for the four points of order 8. */
  private static BigInteger ofOrderEight(BigInteger prime) {
    BigInteger d =
        BigInteger.valueOf(-121665)
            .multiply(BigInteger.valueOf(121666).modInverse(prime))
            .mod(prime);
    BigInteger root = squareRoot(d.add(BigInteger.ONE).mod(prime), prime);
    BigInteger y = BigInteger.ZERO;
    for (BigInteger each : List.of(root, root.negate())) {
      BigInteger square = each.subtract(BigInteger.ONE).multiply(d.modInverse(prime)).mod(prime);
      if (square
          .modPow(prime.subtract(BigInteger.ONE).shiftRight(1), prime)
          .equals(BigInteger.ONE)) {
        y = squareRoot(square, prime);
      }
    }
    assertThat(y).isNotZero();
    return y.min(prime.subtract(y));
  }

  /** RFC 8032, section 5.1.3, for a number that has a root. */
  private static BigInteger squareRoot(BigInteger square, BigInteger prime) {
    BigInteger root = square.modPow(prime.add(BigInteger.valueOf(3)).shiftRight(3), prime);
    BigInteger other = BigInteger.TWO.modPow(prime.subtract(BigInteger.ONE).shiftRight(2), prime);
    return root.multiply(root).mod(prime).equals(square) ? root : root.multiply(other).mod(prime);
  }

  private static BigInteger readS(byte[] signature) {
    byte[] bigEndian = new byte[S_OFFSET];
    for (int i = 0; i < S_OFFSET; i++) {
      bigEndian[i] = signature[signature.length - 1 - i];
    }
    return new BigInteger(1, bigEndian);
  }

  /** The sum of an S and the order has at most 254 bits. */
  private static void writeS(byte[] signature, BigInteger s) {
    for (int i = 0; i < S_OFFSET; i++) {
      signature[S_OFFSET + i] = s.shiftRight(8 * i).byteValue();
    }
  }
}
